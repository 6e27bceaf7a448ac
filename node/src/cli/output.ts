import { closeSync, existsSync, openSync, readFileSync, statSync, unlinkSync, writeFileSync } from 'node:fs';
import { type Command, InvalidArgumentError } from 'commander';
import { type ErrorCode, TuttiError } from '../lib/errors.ts';
import { visibleJson } from '../lib/escape/json.ts';
import { visibleLines, visibleText } from '../lib/escape/terminal.ts';
import { type ExitCode, exitCodes } from '../lib/exit-codes.ts';
import type { RunReport } from '../load/results/report.ts';
import { renderReport } from '../load/results/text/render-report.ts';
import type { ClusterClient } from './client.ts';

const exitCodeOfError: Partial<Record<ErrorCode, ExitCode>> = {
  PLAN_INVALID: exitCodes.invalidInput,
  KEY_REUSED: exitCodes.invalidInput,
  SETTINGS_INVALID: exitCodes.invalidInput,
  ADDRESS_IN_USE: exitCodes.invalidInput,
  DATA_DIR_UNUSABLE: exitCodes.invalidInput,
  DATA_TOO_NEW: exitCodes.invalidInput,
  TOO_LARGE: exitCodes.invalidInput,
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
  const detail = error.code === 'INTERNAL' && thrown instanceof Error ? (thrown.stack ?? error.message) : error.message;
  const isAboutInput = error.code === 'PLAN_INVALID' || error.code === 'SETTINGS_INVALID';
  console.error(visibleLines(isAboutInput ? detail : `tutti: ${detail}`));
  process.exit(exitCodeOfError[error.code] ?? exitCodes.unexpected);
}

/** Prints one line to stdout. Names in it cannot control the terminal or add lines. */
export function printLine(line: string): void {
  console.log(visibleText(line));
}

/** Like `printLine`, but for what is not the result of the command: it goes to stderr. */
export function printNote(line: string): void {
  console.error(visibleText(line));
}

/** Prints a value to stdout as JSON. */
export function printJson(value: object, isIndented = false): void {
  console.log(jsonText(value, isIndented));
}

const jsonText = (value: object, isIndented: boolean): string =>
  visibleJson(JSON.stringify(value, null, isIndented ? 2 : undefined));

/** Returns whether to use colour: only on a terminal, and only if NO_COLOR is not set (no-color.org). */
export function wantsColor(stream: NodeJS.WriteStream): boolean {
  return stream.isTTY && (process.env.NO_COLOR ?? '') === '';
}

/** Far more than any result has. */
const maxResultBytes = 64 * 1024 * 1024;

const standardStreams: Readonly<Record<string, NodeJS.WriteStream>> = {
  '/dev/stdout': process.stdout,
  '/dev/stderr': process.stderr,
};

/** Adds `--out`, which may be repeated. */
export function addOutOption(command: Command, when = ''): Command {
  return command.option('--out <file>', `${when}write the result to this file as JSON`, (file, earlier?: string[]) => {
    if (file === '') throw new InvalidArgumentError('expected a file name');
    return [...(earlier ?? []), file];
  });
}

/**
 * Throws SETTINGS_INVALID if the result cannot be written to the file, or would replace anything but an earlier result.
 * Call this before any load is sent. It leaves no new file behind.
 */
export function checkOutputFiles(files: readonly string[] = []): Promise<void> {
  files.forEach(checkOutputFile);
  return Promise.resolve();
}

function checkOutputFile(file: string): void {
  if (file in standardStreams) return;
  try {
    const wasThere = existsSync(file);
    if (wasThere && !isDevice(file) && !isReplaceable(file)) {
      const message = `--out: ${file} holds something other than a result: choose another file, or delete this one`;
      throw new TuttiError('SETTINGS_INVALID', message);
    }
    closeSync(openSync(file, 'a'));
    if (!wasThere) unlinkSync(file);
  } catch (error) {
    if (error instanceof TuttiError) throw error;
    throw new TuttiError('SETTINGS_INVALID', cannotWrite(file, error), { cause: error });
  }
}

/** Device files, such as /dev/fd/3, may lead to a regular file, to which the result is appended. */
const isDevice = (file: string): boolean => file.startsWith('/dev/');

function isReplaceable(file: string): boolean {
  const found = statSync(file);
  if (!found.isFile() || found.size === 0) return true;
  if (found.size > maxResultBytes) return false;
  try {
    const content = JSON.parse(readFileSync(file, 'utf8')) as { readonly schema?: unknown } | null;
    return typeof content?.schema === 'string' && content.schema.startsWith('tutti.report/');
  } catch (error) {
    if (error instanceof SyntaxError) return false;
    throw error;
  }
}

/**
 * Prints the report, then writes it to the file. Throws OUTPUT_FAILED if the file cannot be written; the user has
 * already seen the report by then.
 */
export function printReport(report: RunReport, options: ReportOptions): Promise<void> {
  if (options.json) printJson(report, true);
  else console.log(renderReport(report, { color: wantsColor(process.stdout), width: process.stdout.columns || 100 }));
  for (const file of options.out ?? []) writeReport(report, file);
  return Promise.resolve();
}

export interface ReportOptions {
  readonly json?: boolean;
  readonly out?: readonly string[];
  /** The text of the plan with its secrets, or the cluster that has it. */
  readonly plan?: { readonly text: string } | { readonly client: ClusterClient };
}

function writeReport(report: RunReport, file: string): void {
  const text = `${jsonText(report, true)}\n`;
  try {
    // Opening /dev/stdout would truncate the file that a shell has redirected it to.
    const stream = standardStreams[file];
    if (stream === undefined) writeFileSync(file, text, { flag: isDevice(file) ? 'a' : 'w' });
    else stream.write(text);
  } catch (error) {
    throw new TuttiError('OUTPUT_FAILED', cannotWrite(file, error), { cause: error });
  }
  printNote(`result written to ${file}`);
}

function cannotWrite(file: string, error: unknown): string {
  const code = (error as NodeJS.ErrnoException).code ?? String(error);
  const why: Readonly<Record<string, string>> = {
    ENOENT: 'there is no such directory',
    EISDIR: 'that is a directory',
    EACCES: 'permission denied',
    ENOSPC: 'the disk is full',
  };
  return `--out: cannot write ${file}: ${why[code] ?? code}`;
}
