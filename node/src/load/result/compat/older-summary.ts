import { shortName } from '../../plan/limits.ts';
import type { KeptRun } from '../schema/kept-run-shape.ts';

/**
 * Converts a summary of 0.9.0 or earlier, which lists an unnamed plan by its target, and has a change of the load only in its
 * headline. Building it anew from the result would block a node. Throws if its series is damaged.
 */
export function fromOlderSummary(run: KeptRun): KeptRun {
  const [outline] = JSON.parse(run.series ?? '[]') as readonly unknown[];
  // The outline of an unnamed plan begins with its file, if it has one, and only the steps after it have a slash.
  const [file = '/'] = Array.isArray(outline) ? (outline as readonly string[]) : [];
  const target = shortName(run.target);
  const isListedByTarget = !file.includes('/') && target !== null && run.plan.startsWith(target);
  const change = /the load was (changed(?: \d+ times, first)? at [\d:]+)/.exec(run.headline.reason)?.[1];
  return {
    ...run,
    ...(isListedByTarget && { plan: file + run.plan.slice(target.length) }),
    ...(change && !run.isLoadChanged && { load: [run.load, change].filter(Boolean).join(', '), isLoadChanged: true }),
  };
}
