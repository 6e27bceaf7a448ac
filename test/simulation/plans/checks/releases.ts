import { flatten, mapValues, Plain, stepsOf, type Plan, type Step } from '../plan.ts';
import { describe, type Exchange } from '../target.ts';

interface Correction {
  readonly reason: string;
  /** Removes what the correction concerns. The rest of the plan must still send the same. */
  readonly avoid: (plan: Plan) => Plan;
}

/**
 * The only reasons for which this build may send something else than the previous release. Plans that this build
 * refuses on purpose are not generated.
 */
export const corrections: readonly Correction[] = [
  { reason: 'a code keeps its zeros and its plus', avoid: withoutCodes },
  {
    reason: 'further origins can get credentials',
    avoid: ({ config: { credentialOrigins: _origins, ...config }, ...plan }) => ({ ...plan, config }),
  },
  {
    reason: 'a value in a query is encoded',
    avoid: (plan) => withSteps(plan, ({ request }) => request && (request.path = withoutRawQuery(request.path))),
  },
  {
    reason: 'an extraction that misses leaves no earlier value, and several matches fail the step',
    avoid: (plan) =>
      withSteps(plan, ({ extract = [] }) => {
        for (const each of extract) {
          if (each.jsonPath?.includes('[')) each.pick ??= 'first';
          each.default ??= each.pick === 'all' ? [] : '7';
          delete each.keep;
        }
      }),
  },
  {
    reason: 'the teardown has the cookies of the setup, and undoes a failed one',
    avoid: ({ teardown, ...plan }) => (teardown && !plan.setup ? { ...plan, teardown } : plan),
  },
  {
    reason: 'a header with a secret stays with its origin',
    avoid: (plan) => withSteps(plan, ({ request }) => request && (request.path = request.path.replace('-away', ''))),
  },
  {
    reason: 'null takes the default of an extraction',
    avoid: (plan) =>
      withSteps(plan, ({ extract: [first] = [] }) => first?.jsonPath === '$.none' && (first.jsonPath = '$.token')),
  },
];

/** A value from `with` must stay in use, or the plan is refused. */
const withoutRawQuery = (path: string): string =>
  path.replace(/\?q=(?:\$\{(w\d+)\}$|.*)/, (_, name?: string) => (name ? `?q=\${urlEncode(string(${name}))}` : ''));

function withoutCodes<Part>(part: Part): Part {
  if (part instanceof Plain) return new Plain(part.text.replace(/^(?:00|\+|0x)(\d+)F?$/, '$1')) as Part;
  if (typeof part !== 'object' || part === null) return part;
  return (
    Array.isArray(part) ? part.map(withoutCodes) : mapValues(part as Record<string, unknown>, withoutCodes)
  ) as Part;
}

/** Returns a copy of the plan in which `change` has been applied to each step. */
function withSteps(plan: Plan, change: (step: Step) => unknown): Plan {
  const copy = copyOf(plan);
  [...flatten(copy.setup), ...copy.scenarios.flatMap(stepsOf), ...flatten(copy.teardown)].forEach(change);
  return copy;
}

function copyOf<Part>(part: Part): Part {
  if (typeof part !== 'object' || part === null || part instanceof Plain) return part;
  return (Array.isArray(part) ? part.map(copyOf) : mapValues(part as Record<string, unknown>, copyOf)) as Part;
}

const linesOf = (exchanges: readonly Exchange[]): string[] =>
  exchanges.map(
    ({ marks, message }) => `iteration ${marks['iteration']!} of user ${marks['user']!}: ${describe(message)}`,
  );

/** Returns the first request that only one of two runs has sent, for each of them. */
export function differenceOf(one: readonly Exchange[], other: readonly Exchange[]): string | null {
  const unmatched = linesOf(other);
  const [surplus] = linesOf(one).filter(
    (line) => !unmatched.includes(line) || unmatched.splice(unmatched.indexOf(line), 1).length === 0,
  );
  return (surplus ?? unmatched[0]) === undefined
    ? null
    : `\n  expected ${surplus ?? 'no more'}\n  received ${unmatched[0] ?? 'no more'}`;
}
