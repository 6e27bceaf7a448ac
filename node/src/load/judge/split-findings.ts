import { sumBy } from '../../lib/sum.ts';
import { clip } from '../../lib/text/clip.ts';
import { formatMs, formatShare } from '../../lib/text/format-number.ts';
import { type Scenarios, stepWords } from '../figures/names.ts';
import { valueWords } from '../figures/split-rows.ts';
import { responseOf } from '../measure/split-values.ts';
import { isCacheHit } from '../plan/splits.ts';
import type { FindingCodes } from '../result/findings.ts';
import type { Finding, SplitReport } from '../result/schema/report.ts';
import type { Standout } from './standouts.ts';

// The figures have other names than those of an episode, because the notes recognize an episode by its figures.
export const splitCodes = {
  split_value_slow: {
    meaning: 'One value of a split was much slower than the others, in the same steps, regions and time.',
    figures: ['p50Ms', 'othersP50Ms', 'requests', 'othersRequests'],
  },
  split_value_failing: {
    meaning: 'Far more requests failed with one value of a split than with the others.',
    figures: ['valueFailedShare', 'othersFailedShare', 'requests', 'othersRequests'],
  },
  split_cache_share: {
    meaning: 'A cache answered a part of the requests. This is only among the details.',
    figures: ['missedShare', 'requests'],
  },
} as const satisfies FindingCodes;

export interface JudgedSplit {
  readonly report: SplitReport;
  readonly standouts: readonly (Standout & { readonly value: string })[];
}

const maxSentences = 3;

/** Returns whether the values are a cache's answers, whose misses are expected to be slower, and to have the errors. */
export const isOfCache = ({ kind, rows }: SplitReport): boolean =>
  kind === 'cache' ||
  [/^(?:\w+_)?hit\b/i, /^(?:\w+_)?miss\b/i].every((word) => rows.some(({ value = '' }) => word.test(value)));

/** Tells the values that stand out, the failing ones first, and then the share of each cache's misses. */
export function splitFindings(splits: readonly JudgedSplit[], plan: Scenarios): readonly Finding[] {
  const all = splits.flatMap(({ report, standouts }) => standouts.map((standout) => ({ report, standout })));
  const told = all
    .filter(
      (one, at) =>
        !all.slice(0, at).some((other) => other.report !== one.report && isSame(one.standout, other.standout)),
    )
    .sort((one, other) => Number(one.standout.how === 'slow') - Number(other.standout.how === 'slow'))
    .slice(0, maxSentences);
  return [
    ...told.map(({ report, standout }) => findingOf(report, standout, plan)),
    ...splits.flatMap(({ report }) => (isOfCache(report) ? missesOf(report) : [])),
  ];
}

/** Two splits that name the same instance have made the same pairs, apart from a few requests without a response. */
const isSame = (one: Standout, other: Standout): boolean =>
  one.how === other.how &&
  [...one.steps].some((step) => other.steps.has(step)) &&
  (['pairs', 'worse'] as const).every((key) => Math.abs(one.score[key] - other.score[key]) <= 0.05 * one.score[key]);

function findingOf(split: SplitReport, standout: JudgedSplit['standouts'][number], plan: Scenarios): Finding {
  const { value, how, own, others, step, region, isWider } = standout;
  const who = valueWords(split, value);
  const place = (step ? ` in ${stepWords(step, plan)}` : '') + (region === undefined ? '' : ` from ${clip(region)}`);
  const rest =
    (own.hits + others.hits > 0 ? ', not counting cache hits' : '') + (isWider ? '; it stood out elsewhere too' : '');
  const common = { subject: `split:${split.name}/${value}`, effect: 'note' } as const;
  const counts = { requests: own.requests, othersRequests: others.requests };
  if (how === 'failing') {
    const [share, usual] = [own, others].map(({ failed, requests }) => formatShare(failed, requests));
    return {
      code: 'split_value_failing',
      ...common,
      text: `${who} failed ${share} of its requests${place} where the others failed ${usual}${rest}`,
      figures: {
        valueFailedShare: own.failed / own.requests,
        othersFailedShare: others.failed / others.requests,
        ...counts,
      },
    };
  }
  const [times, usual] = [responseOf(own), responseOf(others)];
  const [took, tookUsually] = [times, usual].map(
    ({ p50, atLeast }) => `took ${atLeast?.includes('p50') ? 'at least ' : ''}${formatMs(p50)}`,
  );
  return {
    code: 'split_value_slow',
    ...common,
    text: `${who} ${took} (p50)${place} where the others ${tookUsually}${rest}`,
    figures: { p50Ms: times.p50, othersP50Ms: usual.p50, ...counts },
  };
}

function missesOf({ name, header, rows }: SplitReport): readonly Finding[] {
  const named = rows.filter(({ value }) => value !== undefined);
  const requests = sumBy(named, (row) => row.requests);
  const misses = sumBy(named, (row) => (isCacheHit(row.value!) ? 0 : row.requests));
  // Without a hit, the values may be words that tutti does not know. With values left out, the share is unknown.
  if (misses === requests || rows.some(({ rest }) => rest === 'other')) return [];
  const text = `${formatShare(misses, requests)} of the requests with a value of ${header ?? name} missed the cache`;
  const figures = { missedShare: misses / requests, requests };
  return [{ code: 'split_cache_share', subject: `split:${name}`, effect: 'note', text, figures }];
}
