import { rulesOf, type RulesVersion } from './counting-rules.ts';

/** The stored names of the measurements that came with the traits `hasDetails` and `hasLoadRates`. */
const ofDetails = [
  'notBuilt',
  'answers',
  'stragglers',
  'unanswered',
  'longWaits',
  'broken',
  'givenUp',
  'failedIterations',
  'overdue',
  'phases',
  'failedPhases',
  'brokenPhases',
  'examples',
  'slowest',
];
const ofLoadRates = ['duringLoad', 'cutShort'];

/**
 * Returns encoded measurements without the fields that a run's rules do not count. In a cluster of several releases, a
 * newer node saved them all, but the run must not gain them for its last seconds alone.
 */
export function countedBy<Encoded>(run: { readonly rules?: RulesVersion }, measurements: Encoded): Encoded {
  const { hasDetails, hasLoadRates } = rulesOf(run);
  if (hasLoadRates) return measurements;
  const later = hasDetails ? ofLoadRates : [...ofDetails, ...ofLoadRates];
  return JSON.parse(
    JSON.stringify(measurements, (key, value: unknown) => (later.includes(key) ? undefined : value)),
  ) as Encoded;
}
