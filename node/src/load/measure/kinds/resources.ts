import type { Features } from '../../result/schema/report.ts';
import type { ExtrasReader } from './kind.ts';

const counters = [
  // The pages whose resources were loaded.
  'resourcePages',
  // Resources that needed no request, because they were fresh in the user's cache.
  'cachedResources',
  // Resources on hosts that the plan does not list.
  'skippedResources',
] as const;

function features({ count }: ExtrasReader<(typeof counters)[number]>): Features {
  const pages = count('resourcePages');
  if (pages === 0) return {};
  return { resources: { pages, cached: count('cachedResources'), skipped: count('skippedResources') } };
}

export const resources = { counters, features };
