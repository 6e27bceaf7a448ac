import { formatCount, formatCounted } from '../../lib/text/format-number.ts';
import {
  comparedFigures,
  type ComparedStep,
  type Comparison,
  isLargeRise,
  isPlainRise,
} from '../../load/comparisons.ts';
import { type Table, tableOf, text } from '../tables/table.ts';
import {
  byWeight,
  changesOf,
  narrowFigureColumns,
  type FigureRow,
  figureRow,
  figureRows,
  type Found,
} from './words.ts';
import { withoutRepeat } from '../../load/figures/names.ts';

/** The start of a comparison in every format. The caller must escape its texts. */
export interface WhatChanged {
  /**
   * A row for each step that got worse or better, or whose change is large but uncertain. If there is no such step, it
   * has the figures of the run as a whole.
   */
  readonly table: Table;
  /** A sentence each for the changes that do not fit, the steps without a change, and those that cannot be judged. */
  readonly sentences: readonly string[];
  /** The steps that have earned a row, even those that do not fit. */
  readonly changed: ReadonlySet<ComparedStep>;
}

type ChangeRow = FigureRow & { readonly step: string; readonly also: string };

/** Says what changed, in at most `maxRows` rows and one for all steps. The steps that got worse come first. */
export function whatChanged({ steps }: Comparison, maxRows: number): WhatChanged {
  const total = steps.find(({ isTotal }) => isTotal);
  const changes = steps.flatMap((step) => mainChangeOf(step) ?? []).sort((a, b) => worseFirst(a.main, b.main));
  const ofSteps = changes.filter(({ step }) => step !== total);
  const rows = [...ofSteps.slice(0, maxRows), ...changes.filter(({ step }) => step === total)].map(({ row }) => row);
  const whole = steps.length === 1 ? steps[0] : total;
  const overall = whole
    ? figureRows(whole).map((row, at) => ({ ...row, step: at === 0 ? whole.title : '', also: '' }))
    : [];
  const columns = [
    text<ChangeRow>('Step', ({ step }) => step),
    ...narrowFigureColumns,
    ...(rows.some(({ also }) => also !== '') ? [text<ChangeRow>('Also', ({ also }) => also, { minWidth: 120 })] : []),
  ];
  const changed = new Set(changes.map(({ step }) => step));
  const others = steps.filter((step) => step !== total && !changed.has(step));
  const isJudged = (step: ComparedStep): boolean => comparedFigures.some((figure) => step[figure].judgement !== null);
  const more = ofSteps.length - maxRows;
  return {
    table:
      rows.length > 0
        ? tableOf<ChangeRow>('What changed', rows, columns)
        : tableOf<ChangeRow>('The whole run', overall, columns),
    sentences: [
      ...(more > 0 ? [`${formatCounted(more, 'more step')} changed.`] : []),
      // The table has already said all about the only step.
      ...(steps.length === 1
        ? []
        : [
            ...sentenceOn(others.filter(isJudged), 'had no clear change'),
            ...sentenceOn(
              others.filter((step) => !isJudged(step)),
              'cannot be judged',
            ),
          ]),
    ],
    changed,
  };
}

/** The changes that earn a row, with the bad news first. */
const ranks: readonly ((change: Found) => boolean)[] = [
  ({ judgement }) => judgement === 'worse',
  (change) => change.judgement !== 'better' && isTelling(change) && isLargeRise(change.figure, change),
  (change) => change.judgement === null && isPlainRise(change.figure, change),
  ({ judgement }) => judgement === 'better',
  (change) => isTelling(change) && isLargeRise(change.figure, reversed(change)),
];
const rankOf = (change: Found): number => ranks.findIndex((applies) => applies(change));
const worseFirst = (a: Found, b: Found): number => rankOf(a) - rankOf(b) || byWeight(a, b);

/** A tail that has too few requests to be judged is the time of one or two of them, so only a plain rise counts. */
const isTelling = ({ figure, judgement }: Found): boolean =>
  judgement !== null || figure === 'p50' || figure === 'failed';

function reversed(found: Found): Found {
  const { figure, before, after, change } = found;
  if (change === null) return found;
  return { ...found, before: after, after: before, change: figure === 'failed' ? -change : before! / after! - 1 };
}

/** Returns the step's most important change, in a row that also names its clear changes. Null if none earns a row. */
function mainChangeOf(step: ComparedStep): { step: ComparedStep; main: Found; row: ChangeRow } | null {
  const [main, ...others] = changesOf({ steps: [step] })
    .filter((change) => rankOf(change) >= 0)
    .sort(worseFirst);
  if (main === undefined) return null;
  const also = (['worse', 'better'] as const).flatMap((wanted) => {
    const figures = others.filter(({ judgement }) => judgement === wanted).map(({ figure }) => figure);
    return figures.length === 0 ? [] : [`${figures.sort().join(', ')} ${wanted}`];
  });
  const row = figureRow(step, main.figure);
  return { step, main, row: { ...row, step: withoutRepeat(step.title), also: also.join('; ') } };
}

const maxStepsNamed = 3;

function sentenceOn(steps: readonly ComparedStep[], predicate: string): readonly string[] {
  if (steps.length === 0) return [];
  const names = steps.slice(0, maxStepsNamed).map(({ title }) => withoutRepeat(title));
  const more = steps.length > names.length ? `, and ${formatCount(steps.length - names.length)} more` : '';
  return [`${formatCounted(steps.length, 'step')} ${predicate}: ${names.join(', ')}${more}.`];
}
