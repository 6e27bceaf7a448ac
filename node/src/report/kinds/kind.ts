import type { NamedStep } from '../../load/figures/steps.ts';
import type { Features, Percentiles, Period, RunReport, StepReport } from '../../load/result/schema/report.ts';
import type { Series } from '../series.ts';
import type { Table } from '../tables/table.ts';

/**
 * The parts that one kind of step adds to the reports. The live page loads the kinds too, so a kind only describes its
 * CSV columns and metrics, and does not import the code that writes them.
 */
export interface KindReport {
  /** The field in which a step, or the totals of a run, holds the measurements of this kind. */
  readonly field: keyof Features;
  /** Returns a table with rows for the steps of this kind. */
  readonly table?: (steps: readonly NamedStep[]) => Table;
  /** Summarizes the run in one line. Only called if the run's totals have the `field`. */
  readonly fact?: (report: RunReport) => Fact;
  /** Describes one step for JUnit. Only called if the step has the `field`. */
  readonly lines: (step: Features) => readonly string[];
  /** A few words beside the name of a step in the table of steps. Only called if the step has the `field`. */
  readonly brief?: (step: Features) => string;
  readonly chart?: {
    readonly title: string;
    /** Replaces `title` on the live page, which shows the unit separately. */
    readonly liveTitle?: string;
    readonly series: Series<Period>;
  };
  readonly csvColumns: readonly CsvColumn[];
  readonly counters: readonly StepCounter[];
  readonly gauges?: readonly KindGauge[];
}

export type Fact = readonly [label: string, text: string];

/** A row of the CSV file describes a run, a step or a period. */
type Row = Features & Partial<Omit<Period, 'response' | 'metrics'>>;

/** `times` becomes a column each for p50, p95 and p99. */
type CsvColumn =
  | { readonly name: string; readonly value: (row: Row) => number | null | undefined }
  | { readonly name: string; readonly times: (row: Row) => Percentiles | undefined };

/** A Prometheus counter. `count` returns one number for a step, or a number for each value of `label`. */
export type StepCounter = readonly [
  name: string,
  help: string,
  count: (step: StepReport) => number | Readonly<Record<string, number>> | undefined,
  label?: string,
];

/** A Prometheus gauge with one value for the run, or with the quantiles of each step. */
export type KindGauge = { readonly name: string; readonly help: string } & (
  | { readonly value: (report: RunReport) => number }
  | { readonly times: (step: StepReport) => Percentiles | undefined }
);
