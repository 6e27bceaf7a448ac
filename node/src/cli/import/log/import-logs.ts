import { basename } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import { AccessLog, type OnProgress } from '../../../import/log/access-log.ts';
import { type DataFile, writeDataFile } from '../../../import/log/data-file.ts';
import { writeLogPlan } from '../../../import/log/log-plan.ts';
import { select, type Selection } from '../../../import/log/selection.ts';
import { RequestSorter } from '../../../import/log/sorter.ts';
import { describeWindow, parseBound } from '../../../import/log/window.ts';
import { type ImportOptions, refuse } from '../../../import/reader.ts';
import { monotonicMs } from '../../../lib/clock.ts';
import { TuttiError } from '../../../lib/errors.ts';
import { endBySignal, onStopRequest } from '../../../lib/process/stop-requests.ts';
import { formatCount } from '../../../lib/text/format-number.ts';
import { printNote } from '../../output.ts';
import { naming, sourceOf } from '../source.ts';
import { checkFiles, openScratch, StagedFile } from './files.ts';
import { checkIsNoCopy, type LogFile, openLogFile, readLogFile } from './log-text.ts';
import { leftOutLines, logSummary, skippedLines } from './log-summary.ts';

interface Options extends ImportOptions {
  readonly out?: string;
  readonly force?: true;
}

interface Outputs {
  readonly baseUrl: string;
  readonly out: string;
  readonly data: string;
}

const progressIntervalMs = 3_000;

const refusedOptions = {
  replay: 'compares responses with recorded ones, which an access log does not have',
  tag: 'is for OpenAPI, but this file is an access log',
  path: 'is for OpenAPI, but this file is an access log',
  deletes: 'is for OpenAPI, but this file is an access log',
  environment: 'is for Postman, but this file is an access log',
} as const;

/** Writes a plan and its data file from the files of a log, of which `first` is open. Writes nothing if it rejects. */
export async function importLogs(first: LogFile, paths: readonly string[], options: Options): Promise<void> {
  const { baseUrl, out } = checkOptions(options);
  const outputs = { baseUrl, out, data: checkFiles(paths, out, options.force) };
  const scratch = openScratch();
  try {
    const log = new AccessLog(new RequestSorter(scratch), options, progressNotes());
    await naming(first, () => readLogFile(first, log));
    const files = [first];
    for (const path of paths.slice(1)) {
      const source = sourceOf(path);
      await naming(source, async () => {
        const file = (await openLogFile(source, true))!;
        checkIsNoCopy(file, files);
        files.push(file);
        await readLogFile(file, log);
      });
    }
    await naming(paths.length === 1 ? first : { name: `the log in ${paths.length} files` }, async () => {
      if (log.sites.length === 0) throw nothingToImport('', skippedLines(log));
      const selection = select(log, options);
      if (selection.taken === 0)
        throw nothingToImport(` ${describeWindow(selection.window, log.zoneMinutes)}`, [
          ...leftOutLines(selection),
          ...skippedLines(log),
        ]);
      const file = await writeFiles(log, selection, outputs);
      for (const line of logSummary(log, selection, file, outputs)) printNote(line);
    });
  } finally {
    scratch.close();
  }
}

const nothingToImport = (when: string, causes: readonly string[]): Error =>
  refuse([`it has no request to import${when}`, ...causes].join('\n  '));

function checkOptions(options: Options): Omit<Outputs, 'data'> {
  const { baseUrl, out = '-', host = [] } = options;
  const wrong = (message: string): Error => new TuttiError('SETTINGS_INVALID', message);
  for (const [option, why] of Object.entries(refusedOptions))
    if (option in options) throw wrong(`--${option} ${why}; remove the option`);
  if (baseUrl === undefined)
    throw wrong(
      'an access log needs --base-url, the only address that gets the load; add, for example, --base-url http://localhost:8000',
    );
  if (out === '-' || out === '')
    throw wrong(
      'an access log needs --out, because its requests go into a data file beside the plan; add --out plan.yaml',
    );
  if (host.length > 1) throw wrong('a plan can cover only one host; give --host once, and import each host separately');
  for (const option of ['from', 'to'] as const) if (options[option] !== undefined) parseBound(option, options[option]);
  return { baseUrl, out };
}

function progressNotes(): OnProgress {
  let shownAtMs = monotonicMs();
  return (task, lines) => {
    if (monotonicMs() - shownAtMs < progressIntervalMs) return;
    shownAtMs = monotonicMs();
    printNote(`${task}: ${formatCount(lines)} lines`);
  };
}

async function writeFiles(log: AccessLog, selection: Selection, { baseUrl, out, data }: Outputs): Promise<DataFile> {
  const [plan, rows] = [new StagedFile(out), new StagedFile(data)];
  const cleanUp = (): void => [plan, rows].forEach((file) => file.cleanUp());
  onStopRequest({
    stop(signal) {
      cleanUp();
      endBySignal(signal ?? 'SIGTERM');
    },
  });
  try {
    const file = await writeDataFile(log, selection, async (piece) => {
      rows.append(piece);
      // Signals are handled only between turns of the event loop.
      await setImmediate();
    });
    const when = describeWindow(selection.window, log.zoneMinutes);
    plan.append(writeLogPlan({ baseUrl, dataName: basename(data), when, routes: file.routes }));
    rows.commit();
    plan.commit();
    return file;
  } finally {
    cleanUp();
  }
}
