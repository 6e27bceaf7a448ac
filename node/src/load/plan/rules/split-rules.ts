import { clipWord } from '../../../lib/text/clip.ts';
import { keysIn, type PlanDraft, type ThresholdDraft } from '../draft/draft.ts';
import { atKey, didYouMean, type Path, type Violation } from '../problems.ts';
import { addressSplit, kindOfSplit, type Split, splitLimits } from '../splits.ts';
import { isThresholdPart, thresholdParts } from '../thresholds.ts';

const splitsIn = ({ config }: PlanDraft): readonly Split[] =>
  Object.entries(config?.splitBy ?? {}).map(([name, by]) => {
    const header = typeof by === 'object' ? by?.header?.toLowerCase() : undefined;
    return { name, ...(header !== undefined && { header }) };
  });

/** Checks the names under `config.splitBy`. validate/mistakes/splits.ts checks their values. */
export function splitViolations(plan: PlanDraft): readonly Violation[] {
  const [splits, path] = [splitsIn(plan), ['config', 'splitBy']];
  if (splits.length > splitLimits.names) return [atKey(path, `has more than ${splitLimits.names} names; remove some`)];
  return splits.flatMap((split) => {
    const problem = nameProblem(split, splits);
    return problem === null ? [] : atKey([...path, split.name], problem);
  });
}

function nameProblem({ name, header }: Split, all: readonly Split[]): string | null {
  if (name.length > splitLimits.nameLength) return `is longer than ${splitLimits.nameLength} characters; shorten it`;
  if (!/^[A-Za-z]\w*$/.test(name))
    return 'is not a valid name for a split; use a letter followed by letters, digits and _, as in "instance: { header: X-Served-By }"';
  if (isThresholdPart(name)) return `every run is split by ${name} already; choose another name`;
  const first = all.find((each) => header !== undefined && each.header === header)?.name ?? name;
  return first === name ? null : `has the same header as "${clipWord(first)}"; remove one of them`;
}

const metricsOfSplits = ['responseTime', 'failedRequests', 'requests'];

/** Checks a threshold whose `each` is not step, scenario or region. */
export function splitThresholdViolations(threshold: ThresholdDraft, path: Path, plan: PlanDraft): readonly Violation[] {
  const { each, metric, expect } = threshold;
  if (each == null || isThresholdPart(each) || plan.config?.splitBy === null) return [];
  const splits = splitsIn(plan);
  if (!splits.some(({ name }) => name === each))
    return [{ path: [...path, 'each'], message: unknownSplit(each, splits) }];
  const written = `"each: ${clipWord(each)}"`;
  if (metric != null && !metricsOfSplits.includes(metric))
    return [{ path: [...path, 'each'], message: `a split has only ${metricsOfSplits.join(', ')}; remove ${written}` }];
  const ofExpect = [
    /^\s*perSecond/.test(expect ?? '') && `a split has no perSecond; use count, or remove ${written}`,
    metric !== 'responseTime' &&
      expect?.includes('baseline') === true &&
      `with ${written}, only responseTime can refer to the baseline; write a fixed limit`,
  ];
  const refuse = (keys: readonly (keyof ThresholdDraft)[], why: string): readonly Violation[] =>
    keysIn(threshold, keys).map((key) =>
      atKey([...path, key], `cannot be combined with ${written}, because ${why}; remove one of them`),
    );
  return [
    ...ofExpect.filter((message) => message !== false).map((message) => ({ path: [...path, 'expect'], message })),
    ...refuse(['status', 'outcome', 'error'], 'a split counts only all requests and the failed ones'),
    ...refuse(['from', 'to'], 'a split covers the whole run'),
  ];
}

function unknownSplit(name: string, splits: readonly Split[]): string {
  const [shown, header] = [clipWord(name), name.toLowerCase()];
  const known = [...thresholdParts, ...splits.slice(0, splitLimits.names).map((each) => clipWord(each.name))];
  const near = didYouMean(splits.find((each) => each.header === header)?.name ?? name, known);
  if (near !== null) return `no split is named "${shown}"; ${near}`;
  const kind = kindOfSplit({ name, header });
  if (kind === undefined)
    return `no split is named "${shown}"; write one of ${known.join(', ')}, or add the name to config, as in "splitBy: { instance: { header: X-Served-By } }"`;
  const [own, by] = name === addressSplit ? ['instance', 'X-Served-By'] : [kind, name];
  return `a default split cannot decide a threshold; add "splitBy: { ${own}: { header: ${by} } }" to config, and write "each: ${own}"`;
}
