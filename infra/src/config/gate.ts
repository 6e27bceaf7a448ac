// What the short keys of a gate stand for (docs/guides/gate.md).
import type { StackConfig } from './schema.ts';

/** Results keep this much of a label. */
export const labelLength = 200;

/** `revision` comes first, so that moving the first trigger into it leaves the test as it is. */
export const triggersOf = ({ revision, triggers = [] }: StackConfig): readonly string[] =>
  revision === undefined ? triggers : [revision, ...triggers];

/** A long image loses its beginning, because its tag or digest tells the revisions apart. */
export const labelOf = ({ label, revision = '' }: StackConfig): string | undefined =>
  label ?? (revision.length > labelLength ? `...${revision.slice(3 - labelLength)}` : revision || undefined);

/** Returns tutti:baseline, which is `recent` by default if the plan has thresholds on a baseline. */
export const baselineOf = (
  { baseline }: StackConfig,
  plan: { readonly baselineThresholds?: unknown },
): string | undefined => baseline ?? (plan.baselineThresholds === undefined ? undefined : 'recent');
