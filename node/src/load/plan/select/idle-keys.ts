import { clip } from '../../../lib/text/clip.ts';
import { sequencesOf } from '../flow.ts';
import { requestOf } from '../kinds/kinds.ts';
import type { Mistake } from '../mistake.ts';
import { writtenOrigin } from '../origins.ts';
import type { Plan } from '../plan.ts';
import { generalHeaders } from '../template/general-headers.ts';
import { mayHaveValue } from '../template/split-values.ts';
import { variablesReadBy } from '../template/used-variables.ts';

/**
 * Finds the general keys that no step of a plan is affected by. The whole plan is refused for them, while a choice of its
 * scenarios leaves them out.
 */
export const idleKeys = (plan: Plan): readonly Mistake[] => [
  ...unsentHeaders(plan),
  ...unusedAddress(plan),
  ...hiddenByColumns(plan),
  ...emptySplits(plan),
];

function unsentHeaders(plan: Plan): readonly Mistake[] {
  const unsent = new Set(plan.headers.filter(({ value }) => value.includes('${')).map(({ name }) => name));
  // The last steps have the most variables, so the search usually ends at once.
  for (const step of sequencesOf(plan).flatMap(({ steps }) => steps.toReversed())) {
    if (unsent.size === 0) break;
    if (requestOf(step) !== null) for (const { name } of generalHeaders(plan, step)) unsent.delete(name);
  }
  return [...unsent].map((name) => ({
    keys: ['config', 'customHeaders', name],
    message: `no step sends ${clip(name)} of customHeaders, because each replaces it or runs before its variables are set; remove it, or, to use a value of the previous iteration, give the variable a value in "onStart"`,
  }));
}

function unusedAddress(plan: Plan): readonly Mistake[] {
  const { baseUrl, resolve, scenarios } = plan;
  if (resolve === null) return [];
  const paths = sequencesOf(plan).flatMap(({ steps }) => steps.flatMap((step) => requestOf(step)?.path ?? []));
  const tokenUrls = [plan, ...scenarios].flatMap(({ auth }) => (auth?.type === 'oauth2' ? auth.tokenUrl : []));
  const origins = [...paths, ...tokenUrls].map((url) => writtenOrigin(/^(?:\w+:\/\/|\$\{)/.test(url) ? url : baseUrl));
  if (origins.some((each) => each === null || new URL(each).hostname === resolve.host.toLowerCase())) return [];
  const message =
    'no step goes to the host of resolveTargetAddr, so no request would reach that address; name the host of baseUrl there, or remove the key';
  // Another profile may choose that host.
  return [{ keys: ['config', 'resolveTargetAddr'], unlessWritten: ['profiles'], message }];
}

/** A variable that some scenario does see is a default for the scenarios without data. */
function hiddenByColumns(plan: Plan): readonly Mistake[] {
  const { tables = [], variables = [] } = plan;
  const suspects = variables.filter(({ name }) => tables.some(({ columns }) => columns.includes(name)));
  if (suspects.length === 0) return [];
  const readers = sequencesOf(plan).map((each) => ({
    table: each.data && tables[each.data.table],
    reads: variablesReadBy(plan, each),
  }));
  return suspects.flatMap(({ name }) => {
    const hiding = readers.filter(({ reads }) => reads.has(name)).map(({ table }) => table);
    if (hiding.length === 0 || !hiding.every((table) => table?.columns.includes(name))) return [];
    return {
      keys: ['variables', name],
      message: `a column of ${clip(hiding[0]!.name, 200)} hides the variable ${clip(name)}, so its value in "variables", a profile or --var would not be sent; rename or remove one of the two`,
    };
  });
}

function emptySplits(plan: Plan): readonly Mistake[] {
  return (plan.splits ?? [])
    .filter((split) => !mayHaveValue(plan, split))
    .map(({ name }) => ({
      keys: ['config', 'splitBy', name],
      message: `no request would have a value of ${name}, because a split draws no row and is read before each step; use its data set in a step, set its variables in an earlier step of one scenario, or write { header: NAME } for a header of the response`,
    }));
}
