import { clockSpan, formatMs } from '../../../lib/text/format-number.ts';
import type { RunReport, Slowdown } from '../../result/schema/report.ts';
import type { Note } from './note.ts';
import { metricWords } from '../../figures/thresholds.ts';
import { loadWords, stepWords } from '../../figures/names.ts';

const maxSlowdownsNamed = 2;
const maxLoadsNamed = 5;

export const slowdownId = ({ scenario, step }: Slowdown): string => `step:${scenario}/${step}`;

/** Says why a step slowed down. Steps that the same timing slowed at the same time share a sentence. */
export function slowdownNotes({ slowdowns = [], scenarios, loads: all = [] }: RunReport): readonly Note[] {
  const firstLike = ({ timing, fromMs, toMs }: Slowdown): Slowdown | undefined =>
    slowdowns.find((each) => each.timing.name === timing.name && each.fromMs < toMs && fromMs < each.toMs);
  const nameOf = ({ scenario, step }: Slowdown): string => stepWords({ scenario, name: step }, { scenarios });
  const rise = (of: Slowdown | Slowdown['timing']): string => `from ${formatMs(of.usualMs)} to ${formatMs(of.slowMs)}`;
  const firsts = slowdowns.filter((each) => firstLike(each) === each);
  return firsts.slice(0, maxSlowdownsNamed).map((first) => {
    const { fromMs, toMs, usualMs, slowMs, timing, during } = first;
    const percent = Math.round(100 * Math.min(1, (timing.slowMs - timing.usualMs) / (slowMs - usualMs)));
    const loads = during
      .slice(0, maxLoadsNamed)
      .map((name) => loadWords(all.find((each) => each.name === name)?.scenarios ?? [name]));
    const [next, ...rest] = slowdowns.filter((each) => each !== first && firstLike(each) === first);
    const text =
      `from ${clockSpan(fromMs, toMs)}, ${loads.length > 0 ? `while ${loads.join(' and ')} ran, ` : ''}` +
      `${nameOf(first)} slowed ${rise(first)} on average. ` +
      `The ${metricWords(timing.name)} explains ${percent} % of that: it rose ${rise(timing)}` +
      (next ? `, and also slowed ${nameOf(next)}${rest.length > 0 ? ' and other steps' : ''}` : '');
    return { code: 'slowdown', subject: slowdownId(first), text };
  });
}
