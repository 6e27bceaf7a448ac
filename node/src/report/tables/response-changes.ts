import { clockTime, formatBytes, formatMs, formatShare } from '../../lib/text/format-number.ts';
import { addressWords, withoutRepeat } from '../../load/figures/names.ts';
import type { ResponseChange, RunReport } from '../../load/result/schema/report.ts';
import { figure, type Table, tableOf, text } from './table.ts';

function responseText({ code }: ResponseChange, bytes: number, ms: number, address: string | undefined): string {
  const figures = `${formatBytes(bytes)} in ${formatMs(ms)}`;
  return code === 'response_size_changed' ? figures : `${addressWords(address)}, ${figures}`;
}

function usualText(change: ResponseChange): string {
  const { usualBytes, usualTimeMs = 0, usualAddress, isAgainstBaseline } = change;
  if (usualBytes === undefined) return '';
  return responseText(change, usualBytes, usualTimeMs, usualAddress) + (isAgainstBaseline ? ' (baseline)' : '');
}

/** Lists each step whose responses became something else, with the assertion for each page that may be the right one. */
export function responseChangeTable({ responseChanges = [], scenarios }: RunReport): Table {
  return tableOf('Changed responses', responseChanges, [
    text('Step', ({ scenario, step }) => (scenarios.length > 1 ? withoutRepeat(`${scenario} / ${step}`) : step)),
    figure('From', ({ fromMs }) => clockTime(fromMs)),
    figure('To', ({ toMs }) => clockTime(toMs)),
    figure('Share', ({ share }) => formatShare(share, 1)),
    text('Response', (change) => responseText(change, change.bytes, change.timeMs, change.address)),
    text('Usually', usualText),
    // A terminal would cut them off, and the sentences under the headline have them whole.
    text('If it is wrong, assert', ({ assertion }) => assertion, { minWidth: Infinity }),
    text('If it is right', ({ otherAssertion = '' }) => otherAssertion, { minWidth: Infinity }),
  ]);
}
