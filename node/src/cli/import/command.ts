import { accessSync, constants, statSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { type Command, InvalidArgumentError } from 'commander';
import { type ImportOptions, noLessons } from '../../import/reader.ts';
import { TuttiError } from '../../lib/errors.ts';
import { visibleText } from '../../lib/escape/terminal.ts';
import { exitCodes } from '../../lib/exit-codes.ts';
import { decodeUnicode } from '../../lib/text/decode-unicode.ts';
import { readBinaryFile, readBytes } from '../../lib/text/read-text.ts';
import { baseUrlProblem } from '../../load/plans.ts';
import { printNote } from '../output.ts';
import { summaryOf } from './summary.ts';

interface Options extends ImportOptions {
  readonly out?: string;
  readonly force?: true;
  readonly environment?: string;
  readonly replay?: true;
  readonly yes?: true;
}

const invalidFile = (message: string): TuttiError => new TuttiError('PLAN_INVALID', message);
const repeated = (value: string, earlier?: string[]): string[] => [...(earlier ?? []), value];

/** Adds `import`, which writes a plan from a recording or the description of an API. */
export function addImportCommand(program: Command): void {
  program
    .command('import <file>')
    .description(
      'Write a plan from a HAR file, curl commands, an OpenAPI document or a Postman collection (- for standard input). Sends no requests unless you add --replay.',
    )
    .option('--out <file>', 'write the plan to this file instead of standard output')
    .option('--force', 'overwrite the --out file if it exists')
    .option('--base-url <url>', 'send the requests to this URL instead of the one in the file', (url) => {
      const problem = baseUrlProblem(url);
      if (problem !== null) throw new InvalidArgumentError(problem);
      return url;
    })
    .option('--replay', 'run the plan up to 8 times and correct it; this logs in and creates data on the site')
    .option('--yes', 'with --replay: do not ask for confirmation')
    .option('--host <name>', 'HAR: also import the requests to this other site; may be repeated', repeated)
    .option('--static', 'HAR: also import images, scripts, styles and fonts')
    .option('--tag <name>', 'OpenAPI: import only the operations with this tag; may be repeated', repeated)
    .option('--path <path>', 'OpenAPI: import only the operations at and below this path; may be repeated', repeated)
    .option('--deletes', 'OpenAPI: also import DELETE operations')
    .option('--environment <file>', 'Postman: read variables from this exported environment')
    .addHelpText('after', '\nExample:\n  tutti import shop.har --out plan.yaml --replay\n')
    .action(importFile);
}

async function importFile(
  file: string,
  { out = '-', force, environment, replay, yes, ...options }: Options,
): Promise<void> {
  if (yes && !replay)
    throw new TuttiError('SETTINGS_INVALID', '--yes works only with --replay; add --replay, or remove --yes');
  const { importLimits, openImport } = await import('../../import/import-plan.ts');
  const isInTheWay = out !== '-' && force !== true && statSync(out, { throwIfNoEntry: false })?.isFile() === true;
  if (isInTheWay) throw new TuttiError('SETTINGS_INVALID', `${visibleText(out)} exists; add --force to replace it`);
  // A replay changes the site, so check first that its plan can be written.
  if (replay && out !== '-') writing(out, () => accessSync(dirname(out), constants.W_OK));
  const read = (path: string): Promise<string> => readInput(path, importLimits.fileBytes);
  const given = environment !== undefined && {
    environment: await naming(environment, async () => parseEnvironment(await read(environment))),
  };
  const importer = await naming(file, async () => openImport(await read(file), { ...options, ...given }));
  const first = await naming(file, () => importer({ ...noLessons, isReplay: replay === true }));
  const replayed =
    replay &&
    (await (await import('./replay.ts')).replayImport(importer, first, { yes: yes === true, canAsk: file !== '-' }));
  const imported = replayed?.imported ?? first;
  writing(out, () => (out === '-' ? process.stdout.write(imported.plan) : writeFileSync(out, imported.plan)));
  const summary = summaryOf(imported, out === '-' ? 'PLAN' : out, replayed?.works);
  for (const line of [...summary, ...(replayed?.verdict ?? [])]) printNote(line);
  if (replayed?.works === false) process.exitCode = exitCodes.unexpected;
}

function writing(out: string, write: () => unknown): void {
  try {
    write();
  } catch (error) {
    throw new TuttiError('OUTPUT_FAILED', `cannot write ${visibleText(out)}: ${(error as Error).message}`);
  }
}

async function readInput(path: string, maxBytes: number): Promise<string> {
  const tooLarge = invalidFile(
    `it has more than ${maxBytes / 1024 ** 2} MiB; record less, or export it without content`,
  );
  if (path !== '-' && (statSync(path, { throwIfNoEntry: false })?.size ?? 0) > maxBytes) throw tooLarge;
  const reading = path === '-' ? readBytes(process.stdin, maxBytes, null) : readBinaryFile(path, maxBytes);
  const bytes = await reading.catch((error: unknown) => {
    throw invalidFile((error as Error).message);
  });
  if (bytes.length > maxBytes) throw tooLarge;
  try {
    return decodeUnicode(bytes);
  } catch (error) {
    // Some recorders copy binary bodies into a HAR file unencoded. That damages only those entries.
    if (/^\s*\{\s*"log"/.test(bytes.toString('utf8', 0, 100))) return bytes.toString();
    throw invalidFile((error as Error).message);
  }
}

async function parseEnvironment(text: string): Promise<unknown> {
  const { parseLenientJson } = await import('../../import/pasted/documents.ts');
  try {
    return parseLenientJson(text.replace(/^\ufeff/, ''));
  } catch {
    throw invalidFile('it is not valid JSON; export the environment from Postman again');
  }
}

/** Adds the name of the file to a problem with it. */
async function naming<Result>(file: string, read: () => Result | Promise<Result>): Promise<Result> {
  try {
    return await read();
  } catch (error) {
    if (!(error instanceof TuttiError) || error.code !== 'PLAN_INVALID') throw error;
    throw invalidFile(`${file === '-' ? 'standard input' : visibleText(file)}: ${error.message}`);
  }
}
