import { accessSync, constants, statSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { type Command, InvalidArgumentError } from 'commander';
import { type ImportOptions, noLessons, refuse } from '../../import/reader.ts';
import { TuttiError } from '../../lib/errors.ts';
import { visibleText } from '../../lib/escape/terminal.ts';
import { exitCodes } from '../../lib/exit-codes.ts';
import { baseUrlProblem } from '../../load/plan/values/addresses.ts';
import { printNote } from '../output.ts';
import { fileSource, type Source, sourceOf } from './source.ts';
import { summaryOf } from './summary.ts';

interface Options extends ImportOptions {
  readonly out?: string;
  readonly force?: true;
  readonly environment?: string;
  readonly replay?: true;
  readonly yes?: true;
}

const repeated = (value: string, earlier?: string[]): string[] => [...(earlier ?? []), value];

const examples = `
Examples:
  tutti import shop.har --out plan.yaml --replay
  tutti import 'curl http://localhost:8000/orders -d item=7' --out plan.yaml
  tutti import http://localhost:8000/openapi.json --out plan.yaml
`;

/** Adds `import`, which writes a plan from a recording or the description of an API. */
export function addImportCommand(program: Command): void {
  program
    .command('import <source>')
    .description(
      'Write a plan from a HAR file, curl commands, an OpenAPI document or a Postman collection. The source is a file, - for standard input, a curl command in quotes, or the URL of an OpenAPI document. The requests of the plan are sent only with --replay.',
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
    .addHelpText('after', examples)
    .action(importSource);
}

async function importSource(
  argument: string,
  { out = '-', force, environment, replay, yes, ...options }: Options,
): Promise<void> {
  if (yes && !replay)
    throw new TuttiError('SETTINGS_INVALID', '--yes works only with --replay; add --replay, or remove --yes');
  const { importLimits, openImport } = await import('../../import/import-plan.ts');
  const isInTheWay = out !== '-' && force !== true && statSync(out, { throwIfNoEntry: false })?.isFile() === true;
  if (isInTheWay) throw new TuttiError('SETTINGS_INVALID', `${visibleText(out)} exists; add --force to replace it`);
  // A replay changes the site, so check first that its plan can be written.
  if (replay && out !== '-') writing(out, () => accessSync(dirname(out), constants.W_OK));
  const given = environment !== undefined && {
    environment: await readEnvironment(fileSource(environment), importLimits.fileBytes),
  };
  const source = sourceOf(argument);
  const { text, ...origin } = await naming(source, () => source.read(importLimits.fileBytes));
  const importer = await naming(source, () => openImport(text, { ...options, ...given, ...origin }));
  const first = await naming(source, () => importer({ ...noLessons, isReplay: replay === true }));
  const replayed =
    replay &&
    (await (
      await import('./replay.ts')
    ).replayImport(importer, first, { yes: yes === true, canAsk: argument !== '-' }));
  const imported = replayed?.imported ?? first;
  writing(out, () => (out === '-' ? process.stdout.write(imported.plan) : writeFileSync(out, imported.plan)));
  const summary = summaryOf(imported, out === '-' ? 'PLAN' : out, replayed?.works);
  // The server of a document may be quite another than the one from which it was downloaded.
  if (origin.documentUrl !== undefined && options.baseUrl === undefined)
    printNote(`The plan sends its requests to ${visibleText(imported.parsed.baseUrl)}; --base-url changes that.`);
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

const readEnvironment = (source: Source, maxBytes: number): Promise<unknown> =>
  naming(source, async () => parseEnvironment((await source.read(maxBytes)).text));

async function parseEnvironment(text: string): Promise<unknown> {
  const { parseLenientJson } = await import('../../import/pasted/documents.ts');
  try {
    return parseLenientJson(text.replace(/^\ufeff/, ''));
  } catch {
    throw refuse('it is not valid JSON; export the environment from Postman again');
  }
}

/** Adds the name of the source to a problem with it. */
async function naming<Result>({ name }: Source, read: () => Result | Promise<Result>): Promise<Result> {
  try {
    return await read();
  } catch (error) {
    if (!(error instanceof TuttiError) || error.code !== 'PLAN_INVALID') throw error;
    throw refuse(`${name}: ${error.message}`);
  }
}
