import { mapTexts, visibleText } from '../../../lib/escape/terminal.ts';
import type { RunReport } from '../report.ts';
import { errors, steps, totalFailure, totals } from './measurement-sections.ts';
import { events, iterationCounts, majorityGaps, nodes, timeline, usage } from './run-sections.ts';
import { thresholds } from './threshold-section.ts';
import { colorsFor, wrap, type TextLines, type Colors } from './layout.ts';
import { runTimeText, verdictText } from './verdict-text.ts';
import { clip } from './width.ts';

export interface TextOptions {
  /** Whether to use ANSI colours. The caller checks NO_COLOR and whether it writes to a terminal. */
  readonly color: boolean;
  /** The width of the terminal in columns. */
  readonly width: number;
}

/**
 * Renders the report as text that a first-time reader understands, without a final line break. The verdict and the
 * thresholds come last, where a terminal still shows them. Names in it cannot control the terminal or add lines.
 */
export function renderReport(given: RunReport, options: TextOptions): string {
  const report = mapTexts(given, visibleText);
  const colors = colorsFor(options.color);
  const { width } = options;
  // A run that never started has no measurements, and a page of empty tables would look like a result.
  const parts =
    report.verdict.kind === 'aborted'
      ? [title, iterationCounts, verdict]
      : [
          title,
          totals,
          steps,
          errors,
          timeline,
          iterationCounts,
          majorityGaps,
          nodes,
          usage,
          events,
          verdict,
          thresholds,
        ];
  const sections = parts.map((part) => part(report, colors, width));
  const filled = sections.filter((section) => section.length > 0);
  return filled.map((section) => section.join('\n')).join('\n\n');
}

function title({ run }: RunReport, colors: Colors, width: number): TextLines {
  const how = run.ended === null ? run.state : run.state === 'aborted' ? 'aborted' : run.ended;
  const load = run.load === undefined ? [] : [run.load];
  const parts = [run.planName ?? 'unnamed plan', `run ${run.id}`, runTimeText(run), how, ...load];
  return [colors.bold(clip(parts.join('  ·  '), width))];
}

function verdict(report: RunReport, colors: Colors, width: number): TextLines {
  const { sentence, tone, reasons, failedRequests } = verdictText(report);
  const failure = report.verdict.kind === 'aborted' ? null : totalFailure(report);
  return [
    ...wrap(sentence, width, '  ').map(colors[toneColors[tone]]),
    ...reasons.flatMap((reason) => wrap(`  - ${reason}`, width, '    ')),
    ...(failedRequests === null ? [] : wrap(failedRequests, width, '  ').map(colors.yellow)),
    ...(failure === null ? [] : wrap(failure, width, '  ').map(colors.red)),
  ];
}

export const toneColors = { good: 'green', warning: 'yellow', bad: 'red' } as const;
