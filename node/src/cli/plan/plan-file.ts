import { existsSync, statSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { messageOf, TuttiError } from '../../lib/errors.ts';
import { visibleText } from '../../lib/escape/terminal.ts';
import { readBinaryFile, readText, readTextFile } from '../../lib/text/read-text.ts';
import type { LoadedPlan, PlanOverrides } from '../../load/editing.ts';
import type { CommandChecker, FileReader } from '../../load/parsing.ts';
import {
  type FileSummary,
  largeFileProblem,
  type NamedFile,
  type PlanFiles,
  withFileName,
} from '../../load/plan/plan-files.ts';
import { planLimits } from '../../load/plan/limits.ts';
import type { Environment } from '../../settings/fields.ts';
import { flagOf, isUrl, type RequestOptions, urlHint } from '../url/request-options.ts';
import type { UrlPlan } from '../url/url-plan.ts';
import type { PassedEnv, PassEnvOptions } from './pass-env.ts';

const noticeAfterMs = 3_000;

/**
 * Reads and parses a plan, and prints its warnings; `-` is standard input. Throws PLAN_INVALID, which lists every
 * problem with its file, line and column, and SETTINGS_INVALID for overrides that do not fit the plan. The parser is
 * loaded only when it is needed: it would take up a fifth of the time of every other command.
 */
export async function loadPlan(file: string, overrides: PlanOverrides = {}): Promise<LoadedPlan> {
  const loaded = await loadPlanSilently(file, overrides);
  printWarnings(loaded.plan);
  return loaded;
}

function printWarnings({ warnings = [] }: LoadedPlan['plan'], ofOptions: readonly string[] = []): void {
  // Only `withBaseline` knows whether thresholds with a baseline are skipped.
  const ofPlan = warnings.filter(({ code }) => code !== 'baseline_missing').map(({ text }) => text);
  for (const text of [...ofOptions, ...ofPlan]) console.error(`warning: ${visibleText(text)}`);
}

/**
 * Like `loadPlan`, for a command that shows the warnings of the plan itself. With `checksProfiles`, it also lists the
 * problems that the plan has only under its other profiles.
 */
export async function loadPlanSilently(
  file: string,
  overrides: PlanOverrides = {},
  { checksProfiles = false } = {},
): Promise<LoadedPlan> {
  const displayName = file === '-' ? 'standard input' : visibleText(file);
  const [text, folder] = [await readPlan(file, displayName), isInput(file) ? '.' : dirname(file)];
  if (!checksProfiles) return parseWith(overrides, text, displayName, folder);
  const { withAllProfiles } = await import('./all-profiles.ts');
  return inPlace(displayName, folder, (place) =>
    withAllProfiles(text, displayName, (chosen) => parseSelected(text, { ...overrides, ...chosen }, place)),
  );
}

/** A plan from a file or for a URL. */
export interface GivenPlan extends LoadedPlan, Pick<UrlPlan, 'folder' | 'credentials'> {}

/** Like `loadPlan`, but also accepts a URL, for which it writes a plan. */
export async function loadPlanOrUrl(
  plan: string,
  overrides: PlanOverrides & RequestOptions & PassEnvOptions,
): Promise<GivenPlan> {
  if (!isUrl(plan)) {
    const hint = existsSync(plan) ? null : urlHint(plan);
    if (hint !== null) throw new TuttiError('PLAN_INVALID', `${visibleText(plan)}: there is no such file; ${hint}`);
    const [name] = overrides.requestOptions?.[0] ?? [];
    if (name !== undefined)
      throw new TuttiError(
        'SETTINGS_INVALID',
        `${flagOf(name)} describes the request to a URL, as in curl, but a plan has its own requests; edit the plan, or change its load with --users, --rate and --duration`,
      );
    const loaded = await loadPlan(plan, overrides);
    const folder = isInput(plan) ? '.' : dirname(plan);
    return { ...loaded, plan: withFileName(loaded.plan, plan), folder, credentials: {} };
  }
  const remaining = overridesForUrl(overrides);
  return checkUrlPlan(await (await import('../url/url-plan.ts')).planForUrl(plan, overrides), remaining);
}

/** Like `loadPlanOrUrl`, for `--from-env`. */
export async function loadPlanFromEnv(
  environment: Environment,
  overrides: PlanOverrides & RequestOptions,
): Promise<GivenPlan> {
  const remaining = overridesForUrl(overrides);
  return checkUrlPlan(await (await import('../url/url-plan.ts')).planFromEnv(environment, overrides), remaining);
}

/** Returns the options that the plan for a URL does not contain yet. Throws SETTINGS_INVALID for those of files. */
function overridesForUrl(overrides: PlanOverrides): PlanOverrides {
  if (overrides.baseUrl !== undefined)
    throw new TuttiError('SETTINGS_INVALID', '--base-url is only for a plan file; change the URL instead');
  const forFiles = (['profile', 'scenario'] as const).find((name) => overrides[name] !== undefined);
  if (forFiles !== undefined)
    throw new TuttiError('SETTINGS_INVALID', `--${forFiles} is only for a plan file; remove it`);
  const {
    rate: _rate,
    users: _users,
    duration: _duration,
    iterations: _count,
    arrivals: _arrivals,
    threshold: _limits,
    ...others
  } = overrides;
  return others;
}

/** Parses the plan for a URL, and prints its warnings. Rejects with PLAN_INVALID, which names the options at fault. */
export async function checkUrlPlan(
  { document, folder, credentials, warnings, origins }: UrlPlan,
  options: PlanOverrides & PassEnvOptions & { readonly open?: true },
): Promise<GivenPlan> {
  const { describeLoadAndLength, InvalidPlanError } = await import('../../load/parsing.ts');
  const { errorOfOptions } = await import('../url/url-plan.ts');
  const given: typeof options & { readonly credentials: PassedEnv } = { ...options, credentials };
  // Only the page's editor gets an indented text, because a stack would take any other text for a new test.
  const text = JSON.stringify(document, null, options.open ? 2 : 0);
  const loaded = await parseWith(given, text, 'URL', folder).catch((thrown: unknown) => {
    throw thrown instanceof InvalidPlanError ? errorOfOptions(thrown.problems, origins) : thrown;
  });
  // The command line does not show a test that comes from variables.
  if (origins !== undefined) {
    const { maxInFlight: most } = document.load;
    const limit = most === undefined ? '' : `, at most ${most} in flight (maxInFlight, from NUM_CONCURRENT_TASKS)`;
    console.error(
      `target  ${visibleText(document.metadata.name)}\nload    ${describeLoadAndLength(loaded.plan)}${limit}`,
    );
  }
  printWarnings(loaded.plan, warnings);
  return { ...loaded, folder, credentials };
}

const parseWith = (overrides: PlanOverrides, text: string, displayName: string, folder: string): Promise<LoadedPlan> =>
  inPlace(displayName, folder, (place) => parseSelected(text, overrides, place));

async function inPlace(
  displayName: string,
  folder: string,
  load: (place: PlanPlace) => Promise<LoadedPlan>,
): Promise<LoadedPlan> {
  const checker = (await import('../../load/parsing.ts')).openCommandChecker();
  return load({ displayName, folder, reader: readerFor(folder), checker }).finally(() => checker.close());
}

async function parseSelected(original: string, overrides: PlanOverrides, place: PlanPlace): Promise<LoadedPlan> {
  const { scenario, rate, users, duration, iterations, arrivals, ...others } = overrides;
  if (scenario === undefined) return parseOverridden(original, overrides, place);
  const ofLoad = {
    ...(rate !== undefined && { rate }),
    ...(users !== undefined && { users }),
    ...(duration !== undefined && { duration }),
    ...(iterations !== undefined && { iterations }),
    ...(arrivals !== undefined && { arrivals }),
  };
  const { InvalidPlanError } = await import('../../load/parsing.ts');
  const whole = await parseOverridden(original, others, place).catch((thrown: unknown) => {
    // A plan may leave its load or its duration to the command line.
    const lacksLoad =
      thrown instanceof InvalidPlanError &&
      thrown.problems.every(({ field }) => /^(?:load|config\.duration)\b/.test(field));
    if (!lacksLoad) throw thrown;
    return parseOverridden(original, overrides, place);
  });
  const { selectScenarios, textToEdit } = await import('../../load/editing.ts');
  const text = selectScenarios(textToEdit(whole), whole.plan, scenario, duration === undefined);
  return parseOverridden(text, ofLoad, place).catch((thrown: unknown) => {
    if (!(thrown instanceof InvalidPlanError)) throw thrown;
    // The file itself is valid, and the lines of these problems are not its lines.
    const lines = thrown.problems.map(({ field, message }) => `with --scenario, ${field}: ${message}`);
    throw new TuttiError('SETTINGS_INVALID', lines.join('\n'), { cause: thrown });
  });
}

/** Where a plan comes from, and what checks it. */
interface PlanPlace {
  readonly displayName: string;
  readonly folder: string;
  readonly reader: FileReader;
  readonly checker: CommandChecker;
}

async function parseOverridden(original: string, overrides: PlanOverrides, place: PlanPlace): Promise<LoadedPlan> {
  const { rate, users, duration, iterations, arrivals, threshold, baseUrl, profile, moreVariables } = overrides;
  const ofLoad = rate ?? users ?? duration ?? iterations ?? arrivals;
  if ((ofLoad ?? threshold ?? baseUrl ?? profile ?? overrides.var ?? moreVariables) === undefined)
    return parse(original, place);
  const { InvalidPlanError } = await import('../../load/parsing.ts');
  const included = await readFiles(original, place, ({ isPartOfPlan }) => isPartOfPlan === true);
  const { applyOverrides } = await import('../../load/editing.ts');
  const more = moreVariables?.(applyOverrides(original, overrides, included).text, included) ?? [];
  const all = more.length === 0 ? overrides : { ...overrides, var: [...more, ...(overrides.var ?? [])] };
  const { text, locate } = applyOverrides(original, all, included);
  return parse(text, place).catch((thrown: unknown) => {
    throw thrown instanceof InvalidPlanError
      ? new InvalidPlanError(place.displayName, thrown.problems.map(locate))
      : thrown;
  });
}

async function readFiles(
  text: string,
  { reader, checker }: PlanPlace,
  isWanted: (file: NamedFile) => boolean,
): Promise<PlanFiles> {
  const { collectPlanFiles } = await import('../../load/parsing.ts');
  return collectPlanFiles(async (known) => (await checker.filesNamedIn(text, known)).filter(isWanted), reader);
}

async function parse(text: string, place: PlanPlace): Promise<LoadedPlan> {
  const { displayName, folder, checker } = place;
  const files = await readFiles(text, place, () => true);
  const { InvalidPlanError, withWarnings } = await import('../../load/parsing.ts');
  const plan = await checker.check(text, displayName, files).catch((thrown: unknown) => {
    if (!(thrown instanceof InvalidPlanError)) throw thrown;
    // The general message tells clients of the API how to send a file.
    const message = 'there is no such file; check the path, which is relative to the file that names it';
    throw new InvalidPlanError(
      displayName,
      thrown.problems.map((each) => (each.code === 'missingFile' ? { ...each, message } : each)),
    );
  });
  if (Object.keys(files).length === 0) return { displayName, text, plan };
  const largeFiles = plan.largeFiles?.map((file) => ({ ...file, location: resolve(folder, file.path) }));
  const located = largeFiles === undefined ? plan : { ...plan, largeFiles };
  // Some advice reads the last row of a large file, whose location is known only now.
  const hasLargeTables = plan.tables?.some(({ large }) => large) === true;
  return { displayName, text, files, plan: hasLargeTables ? withWarnings(located) : located };
}

/** Reads each file once, however often the plan is parsed, because a file may be a pipe or very large. */
function readerFor(folder: string): FileReader {
  return {
    read: remembering((path) => readFileBeside(folder, path)),
    summarize: remembering((file) => summarize(resolve(folder, file.path), file)),
    mayLeaveFolder: true,
  };
}

function remembering<Input, Output>(compute: (input: Input) => Output): (input: Input) => Output {
  const known = new Map<string, Output>();
  return (input) => {
    const key = JSON.stringify(input);
    if (!known.has(key)) known.set(key, compute(input));
    return known.get(key)!;
  };
}

async function summarize(location: string, file: NamedFile): Promise<FileSummary> {
  const found = statSync(location);
  const problem = found.isFile()
    ? largeFileProblem(file, found.size)
    : `${file.path} is a pipe, but so much data must be read more than once; write it to a file`;
  if (problem !== null) throw new TuttiError('PLAN_INVALID', visibleText(problem));
  const { summarizeFile } = await import('../../load/parsing.ts');
  return summarizeFile(location, file.formats);
}

/** Paths are relative to the plan. A plan from standard input names files in the current folder. */
async function readFileBeside(folder: string, name: string): Promise<Buffer | null> {
  try {
    return await readBinaryFile(resolve(folder, name), planLimits.filesBytes);
  } catch (error) {
    const { cause, message } = error as Error;
    if ((cause as NodeJS.ErrnoException | undefined)?.code === 'ENOENT') return null;
    throw new TuttiError('PLAN_INVALID', `${visibleText(name)}: cannot be read: ${message}`, { cause: error });
  }
}

const isInput = (file: string): boolean => file === '-' || file === '/dev/stdin';

async function readPlan(file: string, displayName: string): Promise<string> {
  if (isUrl(file))
    throw new TuttiError('PLAN_INVALID', 'this command needs a plan file, not a URL; write one with "tutti init URL"');
  // There is no timeout, because a program may take long to write a plan. A notice says what the command waits for.
  const notice = setTimeout(() => console.error(`waiting for a plan from ${displayName}`), noticeAfterMs);
  try {
    // A parent process may have connected standard input to a socket, which cannot be opened by its path.
    return await (isInput(file)
      ? readText(process.stdin, planLimits.textBytes)
      : readTextFile(file, planLimits.textBytes));
  } catch (error) {
    throw new TuttiError('PLAN_INVALID', `${displayName}: cannot be read: ${messageOf(error)}`, { cause: error });
  } finally {
    clearTimeout(notice);
  }
}
