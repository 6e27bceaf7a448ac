import { statSync, writeFileSync } from 'node:fs';
import { type Command, InvalidArgumentError } from 'commander';
import type { ImportOptions } from '../import/draft.ts';
import type { Imported } from '../import/import-plan.ts';
import { decodeUnicode } from '../lib/decode-unicode.ts';
import { TuttiError } from '../lib/errors.ts';
import { visibleText } from '../lib/escape/terminal.ts';
import { readBinaryFile, readBytes } from '../lib/read-text.ts';
import { baseUrlProblem } from '../load/plan/addresses.ts';
import { formatCounted } from '../load/results/text/format.ts';
import { printNote } from './output.ts';

interface Options extends ImportOptions {
  readonly out?: string;
  readonly force?: true;
  readonly environment?: string;
}

const repeated = (value: string, earlier?: string[]): string[] => [...(earlier ?? []), value];

/** Adds `import`, which writes a plan from a recording or the description of an API. */
export function addImportCommand(program: Command): void {
  program
    .command('import <file>')
    .description(
      'Write a plan from a HAR file, curl commands, an OpenAPI document or a Postman collection; - is standard input. Sends nothing.',
    )
    .option('--out <file>', 'write the plan to this file instead of standard output')
    .option('--force', 'replace that file if it exists')
    .option('--base-url <url>', 'send the requests here instead', (url) => {
      const problem = baseUrlProblem(url);
      if (problem !== null) throw new InvalidArgumentError(problem);
      return url;
    })
    .option('--host <name>', 'HAR: also take the requests to this other site; may be repeated', repeated)
    .option('--static', 'HAR: also take images, scripts, styles and fonts')
    .option('--tag <name>', 'OpenAPI: take the operations with this tag; may be repeated', repeated)
    .option('--path <path>', 'OpenAPI: take the operations at and below this path; may be repeated', repeated)
    .option('--deletes', 'OpenAPI: also take the operations that delete')
    .option('--environment <file>', 'Postman: take the values of variables from this environment')
    .addHelpText('after', '\nExample:\n  tutti import shop.har --out plan.yaml\n')
    .action(importFile);
}

async function importFile(file: string, { out = '-', force, environment, ...options }: Options): Promise<void> {
  const { importLimits, importPlan } = await import('../import/import-plan.ts');
  const isInTheWay = out !== '-' && force !== true && statSync(out, { throwIfNoEntry: false })?.isFile() === true;
  if (isInTheWay) throw new TuttiError('SETTINGS_INVALID', `${visibleText(out)} exists; add --force to replace it`);
  const read = (path: string): Promise<string> => readInput(path, importLimits.fileBytes);
  const given =
    environment === undefined
      ? {}
      : { environment: await naming(environment, read(environment).then(parseEnvironment)) };
  const imported = await naming(
    file,
    read(file).then((text) => importPlan(text, { ...options, ...given })),
  );
  try {
    if (out === '-') process.stdout.write(imported.plan);
    else writeFileSync(out, imported.plan);
  } catch (error) {
    throw new TuttiError('OUTPUT_FAILED', `cannot write ${visibleText(out)}: ${(error as Error).message}`);
  }
  for (const line of summary(imported, out === '-' ? 'PLAN' : out)) printNote(line);
}

async function readInput(path: string, maxBytes: number): Promise<string> {
  const tooLarge = new TuttiError(
    'PLAN_INVALID',
    `it has more than ${maxBytes / 1024 ** 2} MiB; record less, or export it without content`,
  );
  if (path !== '-' && (statSync(path, { throwIfNoEntry: false })?.size ?? 0) > maxBytes) throw tooLarge;
  const reading = path === '-' ? readBytes(process.stdin, maxBytes, null) : readBinaryFile(path, maxBytes);
  const bytes = await reading.catch((error: unknown) => {
    throw new TuttiError('PLAN_INVALID', (error as Error).message);
  });
  if (bytes.length > maxBytes) throw tooLarge;
  try {
    return decodeUnicode(bytes);
  } catch (error) {
    // Some recorders copy binary bodies into the file as they are, which spoils only those entries.
    if (/^\s*\{\s*"log"/.test(bytes.toString('utf8', 0, 100))) return bytes.toString();
    throw new TuttiError('PLAN_INVALID', (error as Error).message);
  }
}

function parseEnvironment(text: string): unknown {
  try {
    return JSON.parse(text.replace(/^\ufeff/, ''));
  } catch {
    throw new TuttiError('PLAN_INVALID', 'it is not valid JSON; export the environment from Postman again');
  }
}

/** Adds the name of the file to a problem with it. */
function naming<Result>(file: string, result: Promise<Result>): Promise<Result> {
  return result.catch((error: unknown) => {
    if (!(error instanceof TuttiError) || error.code !== 'PLAN_INVALID') throw error;
    throw new TuttiError(error.code, `${file === '-' ? 'standard input' : visibleText(file)}: ${error.message}`);
  });
}

const section = (title: string, lines: readonly string[]): readonly string[] =>
  lines.length === 0 ? [] : ['', title, ...lines];

function summary(imported: Imported, plan: string): readonly string[] {
  const { omissions, otherBases } = imported;
  return [
    headline(imported),
    ...section('Left out:', omissions.describeLeftOut()),
    ...section('Not translated:', omissions.describeUntranslated()),
    ...section(
      'These look like ids, but are the same in every iteration:',
      [...omissions.fixed].map((value) => `  ${value}`),
    ),
    ...section(
      'Besides its base URL, the plan sends requests to:',
      otherBases.map((base) => `  ${base}`),
    ),
    ...section('The plan reads passwords and tokens from files. Create them:', secretCommands(imported)),
    ...section('Read the comments in the plan, then send it once:', [`  ${tryCommand(imported, plan)}`]),
  ];
}

function headline({ format, taken, extractions, omissions }: Imported): string {
  const total = taken + [...omissions.leftOut.values()].flat().length;
  const passed =
    extractions === 0 ? '' : `, and passes ${formatCounted(extractions, 'value')} from responses to later requests`;
  return `${format}: the plan has ${taken} of ${formatCounted(total, format === 'OpenAPI' ? 'operation' : 'request')}${passed}.`;
}

const namesOf = ({ needs }: Imported, prefix: 'secret.' | 'env.'): readonly string[] =>
  needs.filter((name) => name.startsWith(prefix)).map((name) => name.slice(prefix.length));

function secretCommands(imported: Imported): readonly string[] {
  const commands = namesOf(imported, 'secret.').map((name) => {
    // These lines get pasted into a shell, so a hint loses its special characters.
    const hint = imported.hints.get(`secret.${name}`)?.replace(/[^\p{L}\d /:._,-]/gu, '');
    return `  printf %s '${hint ?? '...'}' > secrets/${name}`;
  });
  return commands.length === 0 ? [] : ['  mkdir -p secrets', ...commands];
}

function tryCommand(imported: Imported, plan: string): string {
  const variables = namesOf(imported, 'env.');
  return [
    ...variables.map((name) => `${name}=...`),
    ...(variables.length > 0 ? [`PLAN_ENV=${variables.join(',')}`] : []),
    ...(namesOf(imported, 'secret.').length > 0 ? ['PLAN_SECRETS_DIR=secrets'] : []),
    `tutti try ${plan}`,
  ].join(' ');
}
