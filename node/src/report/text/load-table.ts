import { isDoubtful } from '../../load/judgement.ts';
import type { LoadReport, RunReport } from '../../load/result/schema/report.ts';
import { intensityOf } from '../activity.ts';
import { loadColumns, loadTone } from '../tables/loads.ts';
import { figure, type Table, tableOf } from '../tables/table.ts';
import { sparkline } from './layout.ts';

const stripWidth = 16;

/** Returns the table of loads for a terminal. Its strips span the whole run, so they show which loads overlapped. */
export function compactLoadTable({ loads = [], run }: RunReport): Table<LoadReport> {
  const cellMs = run.durationMs / stripWidth;
  const strip = (load: LoadReport): string => {
    const columns = intensityOf(load, { fromMs: 0, toMs: run.durationMs }, Infinity);
    const cells = Array.from({ length: stripWidth }, (_, at) =>
      columns.reduce(
        (most, { fromMs, toMs, value }) =>
          toMs > at * cellMs && fromMs < (at + 1) * cellMs ? Math.max(most, value) : most,
        0,
      ),
    );
    return sparkline(cells, stripWidth);
  };
  const { name, amount, time, started, rate, missed } = loadColumns;
  return tableOf('Loads', loads, [
    { ...name, title: 'Loads', tone: loadTone },
    { ...amount, cell: ({ load }) => load, minWidth: 132 },
    figure('Active', strip),
    { ...time, minWidth: 76 },
    started,
    rate,
    ...(loads.some((load) => isDoubtful(load.verdict)) ? [missed] : []),
  ]);
}
