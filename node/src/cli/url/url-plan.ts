import { basename, dirname, relative } from 'node:path';
import { has, lastValue } from '../../import/curl/options.ts';
import { Secrets } from '../../import/values/secrets.ts';
import { TuttiError } from '../../lib/errors.ts';
import { clip } from '../../lib/text/clip.ts';
import type { PlanOverrides } from '../../load/editing.ts';
import { isOutside } from '../../load/plan/plan-files.ts';
import { planLimits } from '../../load/plan/limits.ts';
import type { PlanProblem } from '../../load/plan/plan.ts';
import { textsIn } from '../../load/plan/raw-values.ts';
import { pathProblem } from '../../load/syntax/values/addresses.ts';
import { PlanValueMask } from '../../load/secrets/plan-value-mask.ts';
import type { Environment } from '../../settings/fields.ts';
import type { PassedEnv } from '../plan/pass-env.ts';
import { urlDefaults } from '../plan/plan-overrides.ts';
import { checkOptions, warningsOf } from './check-options.ts';
import { readEnvTest } from './env-test.ts';
import { readBody } from './read-body.ts';
import type { RequestOptions } from './request-options.ts';
import { requestOf } from './url-request.ts';
import { encodeCredentials, type Exported, hideExported } from './encode-credentials.ts';

/** The plan for a URL, before it is checked. */
export interface UrlPlan {
  /** In the syntax of a plan. A key whose value is undefined is left out. */
  readonly document: {
    readonly metadata: { readonly name: string };
    readonly config: object;
    readonly load: Readonly<Record<string, string | number | undefined>>;
    readonly [key: string]: unknown;
  };
  /** The paths in the plan are relative to this folder. */
  readonly folder: string;
  /** The passwords and tokens of the options. The plan has only their names, as `${env.NAME}`. */
  readonly credentials: PassedEnv;
  readonly warnings: readonly string[];
  /** With `--from-env`, the variable behind each field. */
  readonly origins?: ReadonlyMap<string, string>;
}

/** What differs for a plan that is saved in a file. */
interface Saving {
  readonly folder: string;
  readonly exported: Exported;
}

/** Writes a plan that requests one URL. Rejects with PLAN_INVALID for the URL, and with SETTINGS_INVALID for an option. */
export async function planForUrl(
  url: string,
  given: PlanOverrides & RequestOptions,
  saving?: Saving,
): Promise<UrlPlan> {
  const { rate = urlDefaults.rate, users, iterations, threshold, requestOptions: options = [] } = given;
  const duration = given.duration ?? (iterations === undefined ? urlDefaults.duration : undefined);
  const { baseUrl, path } = splitUrl(url);
  checkOptions(options);
  const isCall = has(options, 'call');
  if (isCall && path !== '/') throw new TuttiError('SETTINGS_INVALID', '--call: remove the path from the URL');
  const body = await readBody(options);
  const { folder, file } = placeOf(body.file ?? lastValue(options, 'proto'), saving);
  const typed = [url, ...options.flat()].join(' ');
  const secrets = new Secrets((name, value) => `env.${saving?.exported.get(value) ?? variableFor(name, typed)}`);
  // For a run, the URL stays as it is, so that it also works where no values can be passed. Reports mask it.
  const sentPath = saving === undefined ? path : savedPath(path, secrets, saving);
  const { method, config, action } = requestOf(
    sentPath,
    options,
    { ...body, ...(file && { file }) },
    secrets,
    saving?.exported,
  );
  // The query and segments of the path may be secrets, and the names appear in reports and metrics.
  const shownPath = isCall ? `/${method}` : new PlanValueMask().url(path.split('?', 1)[0] || '/');
  const name = (text: string): string => clip(text, planLimits.nameLength - 3);
  // A stack whose plan is a URL knows its test by this text, so any change here starts a run there.
  const document = {
    version: '1.0',
    metadata: { name: name(baseUrl + shownPath) },
    config: { baseUrl, duration, ...config },
    load: {
      ...(users === undefined ? { model: 'rps', target: rate } : { model: 'concurrent', users }),
      iterations,
      arrivals: given.arrivals,
    },
    scenarios: [{ name: 'URL', steps: [{ name: name(isCall ? method : `${method} ${shownPath}`), ...action }] }],
    thresholds: threshold,
  };
  const credentials = Object.entries(secrets.values).map(([key, value]) => [key.slice('env.'.length), value] as const);
  return { document, folder, credentials: Object.fromEntries(credentials), warnings: warningsOf(url, options, body) };
}

/** Writes the plan for `--from-env`. Rejects with SETTINGS_INVALID. */
export async function planFromEnv(
  environment: Environment,
  given: PlanOverrides & RequestOptions,
  saving?: Saving,
): Promise<UrlPlan> {
  const { url, requestOptions, metadata, config, load, origins, warnings } = readEnvTest(environment, given);
  const written = await planForUrl(url, { ...given, requestOptions }, saving);
  const document = {
    ...written.document,
    metadata: { ...written.document.metadata, ...metadata },
    config: { ...written.document.config, ...config },
    ...(load && { load: { ...load, iterations: given.iterations, arrivals: given.arrivals } }),
  };
  return { ...written, document, origins, warnings: [...warnings, ...written.warnings] };
}

function savedPath(path: string, secrets: Secrets, { exported }: Saving): string {
  const hidden = secrets.hideWithin(secrets.hideFields(hideExported(path, secrets, exported)));
  return encodeCredentials(hidden, 'form', secrets, exported);
}

function splitUrl(url: string): { readonly baseUrl: string; readonly path: string } {
  // Drop the fragment. Browsers show it, but no client sends it.
  const [whole = ''] = url.split('#', 1);
  const [, baseUrl = '', path = ''] = /^(https?:\/\/[^/?]*)(.*)$/is.exec(whole) ?? [];
  const problem = baseUrl.includes('@')
    ? 'contains a user name or password; send them with -u NAME:PASSWORD instead'
    : pathProblem(whole);
  if (problem !== null) throw new TuttiError('PLAN_INVALID', `URL: ${problem}`);
  return { baseUrl, path: path || '/' };
}

/** Nodes read only files within the folder of the plan, so a plan that is not saved counts as lying beside its file. */
function placeOf(file: string | undefined, saving?: Saving): { readonly folder: string; readonly file?: string } {
  const folder = saving?.folder ?? '.';
  if (file === undefined) return { folder };
  const path = relative(folder, file);
  return !saving && isOutside(path) ? { folder: dirname(file), file: basename(file) } : { folder, file: path };
}

/** The prefix keeps the name apart from variables such as PWD. The user may have typed the same name, too. */
function variableFor(secret: string, typed: string): string {
  let name = `TARGET_${secret.toUpperCase()}`;
  while (typed.includes(`env.${name}`)) name += '_';
  return name;
}

const optionOfField: readonly (readonly [RegExp, string])[] = [
  [/^thresholds/, '--threshold'],
  [/^load\.iterations/, '--iterations'],
  [/^load\.arrivals/, '--arrivals'],
  [/^config\.auth/, '-u'],
  [/^config\.duration/, '--duration'],
  [/\.(?:request\.body|grpc\.message)/, '-d'],
  [/\.(?:request\.headers|grpc\.metadata)/, '-H'],
  [/\.request\.method/, '-X'],
  [/\.grpc\.proto/, '--proto'],
  [/\.grpc/, '--call'],
];

/** Returns the variable or the option that has set a field. */
function sourceOf(field: string, origins: UrlPlan['origins']): string | undefined {
  return (
    origins?.get(/\brequest\.\w+/.exec(field)?.[0] ?? field.replace(/(?<=^config\.auth).*/, '')) ??
    optionOfField.find(([pattern]) => pattern.test(field))?.[1] ??
    origins?.get(field.startsWith('load') ? 'load' : 'config.baseUrl')
  );
}

/** Lists the parts of the command line in which an environment variable of the plan is used, such as `-H X-Token`. */
export function originsOf({ document, origins }: UrlPlan, variable: string): readonly string[] {
  const sources = textsIn(document, [])
    .filter(({ text }) => text.match(/(?<=\benv\.)\w+/g)?.includes(variable))
    .map(({ path }) => {
      const option = sourceOf(path.join('.'), origins) ?? 'the URL';
      return option === '-H' || option === 'CUSTOM_HEADERS' ? `${option} ${path.at(-1)!}` : option;
    });
  return [...new Set(sources)];
}

/** Returns an error that names the option behind each problem, because the user has never seen the plan's text. */
export function errorOfOptions(problems: readonly PlanProblem[], origins: UrlPlan['origins']): TuttiError {
  const lines = problems.map(({ field, message }) => `${sourceOf(field, origins) ?? 'URL'}: ${message}`);
  return new TuttiError('PLAN_INVALID', [...new Set(lines)].join('\n'));
}
