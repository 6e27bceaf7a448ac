import { type Command, InvalidArgumentError, Option } from 'commander';
import { type ErrorCode, TuttiError } from '../lib/errors.ts';
import { visibleJson } from '../lib/escape/json.ts';
import { visibleLines, visibleText } from '../lib/escape/terminal.ts';
import { type ExitCode, exitCodes } from '../lib/exit-codes.ts';
import { describeLimit } from '../lib/process/machine-limits.ts';
import { sourceStack } from '../lib/process/source-stack.ts';
import type { RunReport } from '../load/result/schema/report.ts';
import { renderReport, type TextOptions } from '../report/text/render-report.ts';
import type { PlanOrigin } from './results/out/report-plan.ts';
import type * as Writer from './results/out/write-reports.ts';

/** The exit codes of errors. Any other error exits with 1. */
export const exitCodeOfError: Partial<Record<ErrorCode, ExitCode>> = {
  PLAN_INVALID: exitCodes.invalidInput,
  KEY_REUSED: exitCodes.invalidInput,
  SETTINGS_INVALID: exitCodes.invalidInput,
  ADDRESS_IN_USE: exitCodes.invalidInput,
  DATA_DIR_UNUSABLE: exitCodes.invalidInput,
  DATA_TOO_NEW: exitCodes.invalidInput,
  TOO_LARGE: exitCodes.invalidInput,
  RESULT_UNREADABLE: exitCodes.invalidInput,
  NOT_SET_UP: exitCodes.invalidInput,
  UNAUTHORIZED: exitCodes.invalidInput,
  NO_LEADER: exitCodes.noCluster,
  PEER_UNREACHABLE: exitCodes.noCluster,
  TIMEOUT: exitCodes.noCluster,
  OUTCOME_UNKNOWN: exitCodes.noCluster,
};

/** Prints the error to stderr and exits with its exit code. Only a bug is printed with its stack. */
export function fail(thrown: unknown): never {
  const error = TuttiError.from(thrown);
  const detail =
    error.code === 'INTERNAL' && thrown instanceof Error
      ? (describeLimit(thrown) ?? sourceStack(thrown.stack ?? error.message))
      : error.message;
  const isAboutInput = error.code === 'PLAN_INVALID' || error.code === 'SETTINGS_INVALID';
  console.error(visibleLines(isAboutInput ? detail : `tutti: ${detail}`));
  process.exit(exitCodeOfError[error.code] ?? exitCodes.unexpected);
}

/** Prints one line to stdout. Names in it cannot control the terminal or add lines. */
export function printLine(line: string): void {
  console.log(visibleText(line));
}

/** Like `printLine`, but to stderr, for notes that are not the result of the command. */
export function printNote(line: string): void {
  console.error(visibleText(line));
}

/** Prints a value to stdout as JSON. */
export function printJson(value: object, isIndented = false): void {
  console.log(visibleJson(JSON.stringify(value, null, isIndented ? 2 : undefined)));
}

/** Returns whether to use colour: only on a terminal that has it, and only if NO_COLOR is not set (no-color.org). */
export function wantsColor(stream: NodeJS.WriteStream): boolean {
  return stream.isTTY && (process.env.NO_COLOR ?? '') === '' && process.env.TERM !== 'dumb';
}

export const textOptionsFor = (stream: NodeJS.WriteStream): TextOptions => ({
  color: wantsColor(stream),
  width: stream.columns || 100,
  height: stream.rows || undefined,
});

const outHelp =
  'write the result to this file or gs:// object: .html, .csv, .xml (JUnit), .md, or else JSON; - for JSON on standard output; may be repeated';
const verboseHelp = 'also show iteration counts, nodes, usage, groups, phases and examples in the summary';

/** Adds `--out` and `--verbose` to a command that prints the result of a run. `when` precedes their help. */
export const addSummaryOptions = (command: Command, when = ''): Command =>
  addVerboseOption(addFileOption(command, when + outHelp), when + verboseHelp);

/** Adds `--verbose`, which would have no effect with `--json`. */
export const addVerboseOption = (command: Command, help: string): Command =>
  command.addOption(new Option('--verbose', help).conflicts('json'));

/** Adds `--out`, which may be repeated. */
export function addFileOption(command: Command, help: string): Command {
  return command.option('--out <file>', help, (file, earlier?: string[]) => {
    if (file === '') throw new InvalidArgumentError('expected a file name');
    return [...(earlier ?? []), file];
  });
}

const standardOutput = '-';
/** Returns the values of `--out` that name files. */
export const filesOf = (out: readonly string[]): readonly string[] => out.filter((name) => name !== standardOutput);

/** Most commands write no file, and start faster without this code. */
const loadWriter = (): Promise<typeof Writer> => import('./results/out/write-reports.ts');

/**
 * Rejects with SETTINGS_INVALID if the result cannot be written to one of the files, or would replace anything but an
 * earlier result. Call this before any load is sent. It leaves no new file behind.
 */
export async function checkOutputFiles(out: readonly string[] = []): Promise<void> {
  const files = filesOf(out);
  if (files.length > 0) await (await loadWriter()).checkTargets(files);
}

/** The flags that say how a command shows a run and its result. */
export interface OutputFlags {
  readonly json?: true;
  readonly quiet?: true;
  readonly verbose?: true;
  readonly out?: readonly string[];
}

export interface ReportOptions extends Pick<TextOptions, 'outcome'> {
  readonly json?: boolean;
  readonly verbose?: boolean;
  readonly out?: readonly string[];
  readonly plan?: PlanOrigin;
  /** Replaces the report in the terminal summary, but not in JSON or files. */
  readonly forTerminal?: RunReport | undefined;
}

/**
 * Prints the report, then writes it to each file in the report format that its name implies. If a file fails, writes
 * the others and then rejects with OUTPUT_FAILED. With `--out -`, JSON goes to stdout and the summary to stderr.
 */
export async function printReport(report: RunReport, options: ReportOptions): Promise<void> {
  const { json, verbose, outcome, out = [], plan, forTerminal = report } = options;
  const isPiped = out.includes(standardOutput);
  const summaryFor = (stream: NodeJS.WriteStream): string =>
    renderReport(forTerminal, { ...textOptionsFor(stream), verbose, outcome });
  if (json || isPiped) printJson(report, true);
  else console.log(summaryFor(process.stdout));
  if (isPiped && !json) console.error(summaryFor(process.stderr));
  const names = filesOf(out);
  if (names.length > 0) await (await loadWriter()).writeReports(report, { names, plan, say: printNote });
}
