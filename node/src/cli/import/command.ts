import { accessSync, constants, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { type Command, InvalidArgumentError } from 'commander';
import { type ImportOptions, noLessons, refuse } from '../../import/reader.ts';
import { TuttiError } from '../../lib/errors.ts';
import { visibleText } from '../../lib/escape/terminal.ts';
import { exitCodes } from '../../lib/exit-codes.ts';
import { baseUrlProblem } from '../../load/syntax/values/addresses.ts';
import { printNote } from '../output.ts';
import { checkReplaceable, writing } from './out-file.ts';
import { fileSource, naming, type Source, sourceOf } from './source.ts';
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
  tutti import access.log access.log.1.gz --base-url http://localhost:8000 --out plan.yaml
`;

/** Adds `import`, which writes a plan from a recording, an access log or the description of an API. */
export function addImportCommand(program: Command): void {
  program
    .command('import <source> [logs...]')
    .description(
      'Write a plan from a HAR file, curl commands, an OpenAPI document, a Postman collection, or access logs of nginx, Apache or Cloud Logging. The source is a file, - for standard input, a curl command in quotes, or the URL of an OpenAPI document. Logs may be several files, and need --base-url and --out. The requests of the plan are sent only with --replay.',
    )
    .option(
      '--out <file>',
      'write the plan to this file instead of standard output; the requests of a log go into a .csv file beside it',
    )
    .option('--force', 'overwrite the --out file, and the .csv file of a log, if they exist')
    .option('--base-url <url>', 'send the requests to this URL instead of the one in the file', (url) => {
      const problem = baseUrlProblem(url);
      if (problem !== null) throw new InvalidArgumentError(problem);
      return url;
    })
    .option('--replay', 'run the plan up to 8 times and correct it; this logs in and creates data on the site')
    .option('--yes', 'with --replay: do not ask for confirmation')
    .option(
      '--host <name>',
      'HAR: also import the requests to this other site; may be repeated. Log: take only this host',
      repeated,
    )
    .option('--static', 'HAR, log: also import images, scripts, styles and fonts')
    .option(
      '--from <time>',
      'log: begin at this time, such as 2026-03-14T18:00, instead of taking the busiest 15 minutes',
    )
    .option('--to <time>', "log: end before this time; a time without Z or an offset is in the log's time zone")
    .option(
      '--source <name>',
      'log: take only the lines of this container, machine or service, with its replicas; may be repeated',
      repeated,
    )
    .option('--tag <name>', 'OpenAPI: import only the operations with this tag; may be repeated', repeated)
    .option('--path <path>', 'OpenAPI: import only the operations at and below this path; may be repeated', repeated)
    .option('--deletes', 'OpenAPI: also import DELETE operations')
    .option('--environment <file>', 'Postman: read variables from this exported environment')
    .addHelpText('after', examples)
    .hook('preAction', refuseUnquotedCurl)
    .action(importSource);
}

/** The words of such a command are not the files of a log. help/flag-hints.ts adds the remedy to this message. */
function refuseUnquotedCurl(command: Command): void {
  const { args } = command;
  if (args.length > 1 && /^curl(?:\.exe)?$/i.test(args[0]!))
    command.error(`error: too many arguments for 'import'. Expected 1 argument but got ${args.length}.`, {
      code: 'commander.excessArguments',
    });
}

async function importSource(argument: string, logs: readonly string[], flags: Options): Promise<void> {
  const { out = '-', force, environment, replay, yes, ...options } = flags;
  if (yes && !replay)
    throw new TuttiError('SETTINGS_INVALID', '--yes works only with --replay; add --replay, or remove --yes');
  const { importLimits, openImport } = await import('../../import/import-plan.ts');
  if (out !== '-') checkReplaceable(out, force);
  // A replay changes the site, so check first that its plan can be written.
  if (replay && out !== '-') writing(out, () => accessSync(dirname(out), constants.W_OK));
  const given = environment !== undefined && {
    environment: await readEnvironment(fileSource(environment), importLimits.fileBytes),
  };
  const source = sourceOf(argument);
  const { openLogFile } = await import('./log/log-text.ts');
  const log = await naming(source, () => openLogFile(source, logs.length > 0));
  if (log !== null) {
    const { importLogs } = await import('./log/import-logs.ts');
    return importLogs(log, [argument, ...logs], flags);
  }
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

const readEnvironment = (source: Source, maxBytes: number): Promise<unknown> =>
  naming(source, async () => parseEnvironment((await source.read(maxBytes)).text));

async function parseEnvironment(text: string): Promise<unknown> {
  const { parseLenientJson } = await import('../../import/pasted/documents.ts');
  try {
    return parseLenientJson(text);
  } catch {
    throw refuse('it is not valid JSON; export the environment from Postman again');
  }
}
