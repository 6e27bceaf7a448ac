import { isDeepStrictEqual } from 'node:util';
import type { Context } from './resource-kind.ts';
import { textOf, type Values, valuesAt } from './values.ts';

const toLatest = { type: 'TRAFFIC_TARGET_ALLOCATION_TYPE_LATEST', revision: '', percent: 100 };

/** The outputs that say how the last rollout of a service or a worker pool went. */
export const rolloutOutputs = ['latestCreatedRevision', 'latestReadyRevision', 'terminalConditions', 'trafficStatuses'];

/**
 * Returns those outputs after a change, as the field `reconciling` of Cloud Run's API describes them. `before` is empty for
 * a new resource, and `failure` says why a new revision would not become ready.
 */
export function rollOut(
  { id, inputs }: Pick<Context, 'id' | 'inputs'>,
  before: Values,
  failure: string | null,
): Values {
  // A program that names no traffic leaves it as it is.
  const named = valuesAt(inputs, 'traffics').map((target) => ({ revision: '', ...(target as Values) }));
  const traffic = id.includes('/services/') && {
    trafficStatuses: named.length > 0 && failure === null ? named : (before.trafficStatuses ?? [toLatest]),
  };
  if (isDeepStrictEqual(before.template, inputs.template)) return { ...traffic };
  const count = 'latestCreatedRevision' in before ? Number(textOf(before, 'latestCreatedRevision').slice(-5)) : 0;
  const revision = `${id}/revisions/${textOf(inputs, 'name')}-${String(count + 1).padStart(5, '0')}`;
  return {
    ...traffic,
    latestCreatedRevision: revision,
    latestReadyRevision: failure === null ? revision : (before.latestReadyRevision ?? ''),
    terminalConditions: [
      { state: failure === null ? 'CONDITION_SUCCEEDED' : 'CONDITION_FAILED', message: failure ?? '' },
    ],
  };
}
