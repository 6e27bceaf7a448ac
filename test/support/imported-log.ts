import { strict as assert } from 'node:assert';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseDocument } from 'yaml';
import type { RunReport } from '../../node/src/load/result/schema/report.ts';
import { tutti } from '../e2e/support/tutti.ts';
import { planLimits } from '../../node/src/load/plan/limits.ts';

export interface ImportedLog {
  readonly planFile: string;
  readonly dataFile: string;
  /** The text of the plan. */
  readonly text: string;
  /** What the import has printed. */
  readonly printed: string;
  /** The path of each line. They all differ. */
  readonly paths: readonly string[];
}

interface Options {
  /** The name of the plan and of its files, and the first segment of each path. */
  readonly name: string;
  readonly folder: string;
  readonly baseUrl: string;
  /** At most 60. */
  readonly seconds: number;
  readonly query?: string;
  /** Makes the data file too large to travel with the plan, and takes the end of each path from as large a file of JSON Lines. */
  readonly isLarge?: boolean;
}

/** The number of lines in each second, over and over. */
const linesPerSecond = [20, 0, 70];

/** Writes an access log with bursts, imports it with the real command, and gives the plan a name. */
export async function importLog({
  name,
  folder,
  baseUrl,
  seconds,
  query = '',
  isLarge,
}: Options): Promise<ImportedLog> {
  const times = Array.from({ length: seconds }, (_each, second) =>
    Array<string>(linesPerSecond[second % linesPerSecond.length]!).fill(String(second).padStart(2, '0')),
  ).flat();
  const paths = times.map((_time, at) => `/${name}/${at}${query}`);
  const lines = times.map(
    (time, at) => `192.0.2.1 - - [05/Mar/2026:10:00:${time} +0000] "GET ${paths[at]!} HTTP/1.1" 200 2 "-" "curl/8"\n`,
  );
  const [logFile, planFile] = [join(folder, `${name}.log`), join(folder, `${name}.yaml`)];
  writeFileSync(logFile, lines.join(''));
  const { code, stdout, stderr } = await tutti(['import', logFile, '--base-url', baseUrl, '--out', planFile]);
  assert.equal(code, 0, stderr);
  const plan = parseDocument(readFileSync(planFile, 'utf8'));
  plan.setIn(['metadata', 'name'], name);
  const dataFile = join(folder, `${name}.csv`);
  const ending = isLarge ? '/from-lines' : '';
  if (isLarge) {
    const padding = 'x'.repeat(Math.ceil(planLimits.filesBytes / paths.length));
    const [header, ...rows] = readFileSync(dataFile, 'utf8').trimEnd().split('\n');
    writeFileSync(dataFile, [`${header},padding`, ...rows.map((row) => `${row},${padding}`)].join('\n'));
    writeFileSync(join(folder, `${name}.jsonl`), `${JSON.stringify({ ending, padding })}\n`.repeat(paths.length));
    plan.setIn(['data', 'lines'], { path: `${name}.jsonl` });
  }
  const text = isLarge ? String(plan).replaceAll('${log.path}', '${log.path}${lines.ending}') : String(plan);
  writeFileSync(planFile, text);
  return { planFile, dataFile, text, printed: stdout + stderr, paths: paths.map((path) => path + ending) };
}

/** Asserts that the target has received only logged paths, none of them twice, and that the books explain the rest. */
export function assertReplayed(
  logged: readonly string[],
  received: readonly string[],
  report: RunReport,
  arrivals = 'random',
): void {
  const { books } = report;
  const counts = `the target received ${received.length} of ${logged.length} rows: ${JSON.stringify(books)}`;
  const unsent = new Set(logged);
  assert.deepEqual(
    received.filter((path) => !unsent.delete(path)),
    [],
    'these paths came twice, or are not in the log',
  );
  assert.deepEqual(
    [report.run.ended, report.run.arrivals, books.planned, books.failed, books.balanced],
    ['completed', arrivals, logged.length, 0, true],
    counts,
  );
  assert.equal(report.responseChanges, undefined, 'the responses of a sound replay are in doubt');
  // Unless a node was lost, both limits are the same.
  assert.ok(books.answered > 0 && books.answered <= received.length, counts);
  assert.ok(received.length <= books.fired + books.lost, counts);
}
