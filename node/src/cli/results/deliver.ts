import { randomBytes } from 'node:crypto';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { messageOf } from '../../lib/errors.ts';
import { visibleJson } from '../../lib/escape/json.ts';
import { replaceFileAsync } from '../../lib/files/replace-file.ts';
import type { RunReport } from '../../load/result/schema/report.ts';
import { filesOf, printNote, printReport, type ReportOptions } from '../output.ts';
import type { RunSaver } from './run-saver.ts';

export interface Keeping {
  readonly saver?: RunSaver | null;
  /** For a caller that is about to delete the original, and must not if this is called: no file has the result. */
  readonly onUnsaved?: () => void;
}

/** Prints, writes and saves the result of a run that has just ended. Fails as `deliver` does. */
export function deliverReport(report: RunReport, options: ReportOptions & Keeping): Promise<void> {
  const { saver } = options;
  const save = async (): Promise<string | null> => ((await saver!.end(report)) ? report.run.id : null);
  return deliver(report, () => printReport(report, options), { ...options, ...(saver && { save }) });
}

interface Places extends Pick<ReportOptions, 'json' | 'out'>, Pick<Keeping, 'onUnsaved'> {
  /** Resolves with the result's id in the history, or with null if it could not be saved. */
  readonly save?: () => Promise<string | null>;
}

/**
 * Hands over a result that only a new test could make again. `print` prints it and writes the files of `out`. A result
 * that has reached neither those nor the history is rescued. Only then does this reject with the failure of `print`.
 */
export async function deliver(result: object, print: () => Promise<void>, places: Places): Promise<void> {
  const { json = false, out = [], save, onUnsaved } = places;
  const errors: unknown[] = [];
  const onError = (error: unknown): void => void errors.push(error);
  process.stdout.on('error', onError);
  const [printed] = await Promise.allSettled([print()]);
  const isPrinted = printed.status === 'fulfilled';
  const isWritten = isPrinted && filesOf(out).length > 0;
  // The history comes last, so that the files of --out get the disk space first.
  const id = (await save?.()) ?? null;
  if (id !== null && !isWritten && (!isPrinted || onUnsaved))
    printNote(`the history has the result: tutti report ${id} --out report.html`);
  if (id === null && !isWritten) {
    const isPrintingEnough = !save && (!onUnsaved || json || out.length > 0);
    const hasArrived = isPrinted && isPrintingEnough && (await flush(process.stdout)) && errors.length === 0;
    if (!hasArrived && !(await rescue(result))) onUnsaved?.();
  }
  process.stdout.off('error', onError);
  if (!isPrinted) throw printed.reason;
}

const flush = (stream: NodeJS.WriteStream): Promise<boolean> =>
  new Promise((resolve) => stream.write('', (error) => resolve(!error)));

/** Saves a result in the temporary folder, or else prints it to stderr and resolves with false. Never rejects. */
async function rescue(result: object): Promise<boolean> {
  const json = visibleJson(JSON.stringify(result));
  const file = join(tmpdir(), `tutti-result-${randomBytes(6).toString('hex')}.json`);
  try {
    await replaceFileAsync(file, `${json}\n`, { mode: 0o600 });
    printNote(`the result is saved in ${file}`);
    return true;
  } catch (thrown) {
    printNote(`cannot save the result in ${tmpdir()} (${messageOf(thrown)}), so the next line has it as JSON`);
    console.error(json);
    // The process may exit next, which would cut off a long line in a pipe.
    await flush(process.stderr);
    return false;
  }
}
