import { groupBy } from '../../../lib/collections.ts';
import { sumBy } from '../../../lib/sum.ts';
import { clockTime, formatBytes, formatCounted, formatMs, formatShare } from '../../../lib/text/format-number.ts';
import type { FindingCodes } from '../../result/findings.ts';
import { type Finding, otherAddresses, type ResponseChange } from '../../result/schema/report.ts';
import { addressWords, type Scenarios } from '../../figures/names.ts';
import { stepsWords } from './names.ts';
import { type Difference, saving, slowerFactor } from './suspects.ts';

const common = ['steps', 'share', 'bytes', 'timeMs', 'spoiledRequests'] as const;
const usual = ['usualBytes', 'usualTimeMs'] as const;

/** How the responses of a step can be found to have become something else. */
export const responseCodes = {
  response_address_changed: {
    meaning: 'Redirects ended at another address than in the rest of the run, or in the baseline.',
    figures: [...common, ...usual],
  },
  response_size_changed: {
    meaning: 'Responses were far smaller, or far larger and quicker, than in the rest of the run, or in the baseline.',
    figures: [...common, ...usual],
  },
  steps_end_at_one_page: {
    meaning: 'Steps that ask for different pages were all redirected to the same one.',
    figures: common,
  },
} as const satisfies FindingCodes;

export type StepDifference = Difference & Pick<ResponseChange, 'scenario' | 'step'>;

/** More sentences would push the figures off the first screen. The table of changed responses has the rest. */
const maxFindings = 3;

/** Groups the steps that got the same page. The page that took the largest share comes first, and so does that step. */
function byPage<Change extends StepDifference>(changes: readonly Change[]): readonly (readonly Change[])[] {
  const sorted = changes.toSorted((one, other) => other.share - one.share);
  return [...groupBy(sorted, (each) => `${each.code} ${each.assertion} ${'otherAssertion' in each}`).values()];
}

/** Says how some steps' responses differed, with the figures of the first. `reference` names an earlier run. */
function differenceText(group: readonly StepDifference[], run: Scenarios, reference = 'the baseline'): string {
  const [first] = group as readonly [StepDifference];
  const { code, share, address, usualAddress, bytes, usualBytes = 0, timeMs, usualTimeMs = 0 } = first;
  const steps = stepsWords(group, run);
  const isAll = group.every((each) => each.share === 1);
  const amount = isAll ? 'all' : `${group.length > 1 ? 'up to ' : ''}${formatShare(share, 1)} of the`;
  const earlier = first.isAgainstBaseline ? ` in ${reference}` : '';
  const [size, usualSize] = [formatBytes(bytes), formatBytes(usualBytes)];
  if (code === 'steps_end_at_one_page')
    return `${amount} requests of ${steps} were redirected to the same page, ${addressWords(address)}`;
  if (code === 'response_address_changed') {
    const places = `${addressWords(address)} (${size}) instead of ${addressWords(usualAddress)} (${usualSize}${earlier})`;
    return `${amount} requests of ${steps} ended at ${places}`;
  }
  const figures = `${size} in ${formatMs(timeMs)} instead of ${usualSize} in ${formatMs(usualTimeMs)}`;
  const pace =
    usualTimeMs - timeMs >= saving.ms ? ' and quicker' : timeMs >= slowerFactor * usualTimeMs ? ' and slower' : '';
  const how = `far ${bytes < usualBytes ? 'smaller' : 'larger'}${pace}${earlier && ` than${earlier}`}`;
  return `${amount} responses of ${steps} were ${how}: ${figures}`;
}

/** Says what settles the doubt. Unless tutti knows the right page, the reader chooses it. */
function remedyText(group: readonly StepDifference[], run: Scenarios): string {
  const { code, assertion, otherAssertion, address, usualAddress, bytes, usualBytes = 0 } = group[0]!;
  const give = `give ${group.length > 1 ? 'each of these steps' : 'the step'} the assertion ${assertion}`;
  if (otherAssertion === undefined) return `to fail such responses, ${give}`;
  if (code === 'steps_end_at_one_page')
    return `give a step that must not end there the assertion ${assertion}, and one that must, ${otherAssertion}`;
  const [usual, odd] =
    code === 'response_size_changed'
      ? [`the page of ${formatBytes(usualBytes)}`, `that of ${formatBytes(bytes)}`]
      : [usualAddress === otherAddresses ? 'any other address' : addressWords(usualAddress), addressWords(address)];
  // Steps that got one wrong page may each have another right one.
  const isShared = group.every((each) => each.otherAssertion === otherAssertion);
  const other = `${isShared ? '' : `give ${stepsWords(group.slice(0, 1), run)} `}${otherAssertion}`;
  return `if ${usual} is right, ${give}; if ${odd} is, ${other}; if both are, assert what they have in common`;
}

/** Returns a sentence without a time for each of the pages that replaced most responses. */
export const doubtTexts = (changes: readonly StepDifference[], run: Scenarios, reference?: string): readonly string[] =>
  byPage(changes)
    .slice(0, maxFindings)
    .map((group) => `${differenceText(group, run, reference)}; ${remedyText(group, run)}`);

/**
 * Returns a finding for each of the pages that replaced most responses. `endMs` is the end of the load, or the present,
 * and `countOf` says how many responses a change concerns.
 */
export function responseFindings(
  changes: readonly ResponseChange[],
  run: Scenarios,
  endMs: number,
  countOf: (change: ResponseChange) => number,
): readonly Finding[] {
  const groups = byPage(changes);
  return groups.slice(0, maxFindings).map((group, at) => {
    const { code, scenario, step, share, bytes, timeMs, usualBytes = NaN, usualTimeMs = NaN, times } = group[0]!;
    const fromMs = Math.min(...group.map((each) => each.fromMs));
    const toMs = Math.max(...group.map((each) => each.toMs));
    const spoiledRequests = Math.round(sumBy(group, countOf));
    const until = toMs + 1_000 >= endMs ? '' : ` to ${clockTime(toMs)}`;
    const when = `from ${fromMs === 0 ? 'the start' : clockTime(fromMs)}${until}${times ? ', at times' : ''}`;
    const left = at === maxFindings - 1 ? groups.slice(maxFindings).flat().length : 0;
    const more = left > 0 ? ` (the table "Changed responses" has ${formatCounted(left, 'more change')})` : '';
    return {
      code,
      subject: group.length > 1 ? 'run' : `step:${scenario}/${step}`,
      effect: 'note',
      text: `${when}, ${differenceText(group, run)}${more}; ${remedyText(group, run)}`,
      figures: { steps: group.length, share, bytes, timeMs, usualBytes, usualTimeMs, spoiledRequests },
      fromMs,
      toMs,
    };
  });
}
