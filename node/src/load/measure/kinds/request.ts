import type { Features } from '../../result/schema/report.ts';
import type { ExtrasReader } from './kind.ts';

const counters = [
  // Requests that repeated a failed attempt.
  'retries',
  // How often the step needed at least one retry.
  'retriedSteps',
  // Responses, with the major version of HTTP as the key. Counted only for plans with `httpVersion`.
  'httpVersions',
] as const;

function features({ count, countsByKey }: ExtrasReader<(typeof counters)[number]>): Features {
  const retries = { requests: count('retries'), steps: count('retriedSteps') };
  const versions = countsByKey('httpVersions').map(([major, each]) => [major === 1 ? '1.1' : major, each] as const);
  return {
    ...(retries.requests > 0 && { retries }),
    ...(versions.length > 0 && { httpVersions: Object.fromEntries(versions) }),
  };
}

export const request = { counters, features };
