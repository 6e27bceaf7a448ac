import { type Document, isAlias, isSeq, type Node, parseDocument, type YAMLMap } from 'yaml';
import type { Progress } from '../../lib/progress.ts';
import { formatCounted } from '../../lib/text/format-number.ts';
import { doubtAbout } from '../judge/index.ts';
import { describeActual } from '../figures/thresholds.ts';
import { doubtText, responsesTagOf } from '../judge/responses/index.ts';
import {
  baselineTag,
  limitFrom,
  originTagOf,
  shortTestWarning,
  splitByPlan,
  splitByRegion,
  typicalValue,
} from '../judge/thresholds/index.ts';
import { describeLoad } from '../plan/describe-load.ts';
import { planLimits } from '../plan/limits.ts';
import { isMeasured } from '../plan/metrics.ts';
import type { Plan } from '../plan/plan.ts';
import { type BaselineThreshold, describeLimit, describeThreshold, unitOf } from '../plan/thresholds.ts';
import { withoutLookAlikes } from '../syntax/look-alikes.ts';
import type { RunReport } from '../result/schema/report.ts';
import { checkPlanHere } from '../validate/check-plan.ts';
import { withWarnings } from '../validate/warnings/plan-warnings.ts';
import { withValue } from './apply-overrides.ts';
import { type LoadedPlan, textToEdit } from './loaded-plan.ts';

/** Enough for 500 steps with a few sizes each. The plan must stay within its limit, and quoting lengthens a tag. */
const responsesTag = { maxLength: 200_000, shareOfRoom: 0.25 };

/**
 * Turns the thresholds that refer to the baseline into numbers, in the text of the plan, so that nodes and reports see
 * ordinary thresholds. Adds the baseline's responses too. Prints each limit, and warns about the thresholds that it has
 * to skip. With `older` results, each limit follows from the median of them all.
 */
export async function applyBaseline(
  loaded: LoadedPlan,
  baseline: RunReport,
  say: Progress,
  older: readonly RunReport[] = [],
): Promise<LoadedPlan> {
  const { baselineThresholds = [], durationMs, largeFiles, fileName } = loaded.plan;
  const baselines = [baseline, ...older];
  for (const doubt of doubtsAbout(baseline, loaded.plan)) say(`the baseline ${doubt}`, 'warning');
  const parts = baselineThresholds
    .flatMap((written) => splitByPlan(written, loaded.plan))
    .flatMap((part) => splitByRegion(part, baseline.regions))
    .map((part) => ({ ...part, condition: conditionOf(part, baselines, say) }));
  const tooShort = shortTestWarning(parts, baselines, durationMs);
  if (tooShort !== null) say(tooShort, 'warning');
  const hasEach = baselineThresholds.some(({ each }) => each !== undefined);
  let text = (hasEach ? withParts : withConditions)(textToEdit(loaded), parts);
  const limited = parts.filter(({ condition }) => condition !== null);
  const room = (planLimits.textBytes - Buffer.byteLength(text)) * responsesTag.shareOfRoom;
  const responses = responsesTagOf(baseline, loaded.plan, Math.min(responsesTag.maxLength, room)) ?? [];
  const added = [responses, limited.length > 0 ? tagOf(baseline, older.length) : []].flat();
  if (added.length === 0 && baselineThresholds.length === 0) return loaded;
  if (added.length > 0) {
    const origin = originTagOf(loaded.plan, await checkPlanHere(text, loaded.displayName, loaded.files), limited);
    const tags = [...loaded.plan.metadata.tags, origin, ...added].slice(-planLimits.itemsPerList);
    text = withValue(text, ['metadata', 'tags'], tags);
  }
  const plan = await checkPlanHere(text, loaded.displayName, loaded.files);
  const located = largeFiles === undefined ? plan : withWarnings({ ...plan, largeFiles });
  return { ...loaded, text, plan: { ...located, ...(fileName !== undefined && { fileName }) } };
}

function tagOf({ run: { id, label, startedAt, target, incomplete } }: RunReport, older: number): string {
  const started = startedAt && `${startedAt.slice(0, 16).replace('T', ' ')} UTC`;
  const others = older > 0 && `and ${formatCounted(older, 'earlier run')}, by their median`;
  return (
    baselineTag + [incomplete ? `${id} (incomplete)` : id, label, started, target, others].filter(Boolean).join(', ')
  );
}

function doubtsAbout(baseline: RunReport, plan: Plan): readonly string[] {
  const load = describeLoad(plan);
  const earlier = baseline.run.load ?? load;
  const turnedOff = baseline.scenarios.filter((each) => isMeasured(each) && plan.turnedOff?.includes(each.name));
  const wrongPages = doubtText(baseline);
  return [
    doubtAbout(baseline) ?? [],
    wrongPages === null ? [] : `may be too quick, because ${wrongPages}; its report says why`,
    earlier === load ? [] : `had another load: ${earlier}, and not ${load}`,
    turnedOff.map(
      ({ name }) => `includes the scenario "${name}", which is turned off in this run; use a baseline without it`,
    ),
  ].flat();
}

/** Returns the condition with its limit as a number, or null if the baseline lacks the figure. */
function conditionOf(threshold: BaselineThreshold, baselines: readonly RunReport[], say: Progress): string | null {
  const { statistic, operator, position, metric } = threshold;
  const found = typicalValue(threshold, baselines);
  if (typeof found === 'string') {
    const names = [threshold.scenario, threshold.step, threshold.region].filter((name) => name !== undefined);
    const where = names.length === 0 ? '' : ` of ${[...new Set(names)].join(' / ')}`;
    say(`skipping threshold ${position + 1} (${metric} ${statistic}${where}): ${found}`, 'warning');
    return null;
  }
  const resolved = { ...threshold, limit: limitFrom(threshold, found.value) };
  const unit = unitOf(threshold);
  const atLeast = found.isLowerBound && { atLeast: true as const };
  const earlier = describeActual({ actual: found.value, unit, passed: true, ...atLeast });
  say(
    `threshold ${describeThreshold(resolved)}, from a baseline of ${earlier}`,
    found.isLowerBound ? 'warning' : undefined,
  );
  return `${statistic} ${operator} ${describeLimit(resolved)}`;
}

type Part = BaselineThreshold & { readonly condition: string | null };

/** A plan may have been copied from a web page. Repairing it moves no character. */
const documentOf = (text: string): Document =>
  parseDocument(withoutLookAlikes(text), { uniqueKeys: false, stringKeys: true });

/** Rewrites the list of thresholds, because every part of a threshold with `each` has a limit of its own. */
function withParts(text: string, parts: readonly Part[]): string {
  const { thresholds } = documentOf(text).toJS({ maxAliasCount: -1 }) as { thresholds: readonly object[] };
  const list = thresholds.flatMap((written, at) => {
    const own = parts.filter(({ position, condition }) => position === at && condition !== null);
    if (own.length === 0) return [written];
    return own.map(({ scenario, step, region, condition }) => ({
      ...written,
      expect: condition,
      each: undefined,
      scenario,
      step,
      region,
    }));
  });
  return withValue(text, ['thresholds'], list);
}

/** Replaces `expect` of these thresholds. All other text stays as it is. */
function withConditions(text: string, parts: readonly Part[]): string {
  const document = documentOf(text);
  const resolved = (node: unknown): unknown => (isAlias(node) ? node.resolve(document) : node);
  const list = resolved(document.get('thresholds', true));
  const edits = new Map<Node, string>();
  for (const { position, condition } of parts) {
    const node = (resolved(isSeq(list) && list.items[position]) as YAMLMap).get('expect', true) as Node;
    // If the threshold is skipped and its condition is a YAML alias, write the condition out: the anchored condition
    // may be replaced by the limit of another step.
    edits.set(node, JSON.stringify(condition ?? String(resolved(node))));
  }
  return [...edits]
    .sort(([one], [other]) => other.range![0] - one.range![0])
    .reduce((edited, [{ range }, written]) => {
      // The range of a block includes the line break after it.
      const end = edited.slice(0, range![1]).trimEnd().length;
      return edited.slice(0, range![0]) + written + edited.slice(end);
    }, text);
}
