import { unescape } from 'node:querystring';
import { matching, type Option } from '../../import/curl/options.ts';
import { methodOf } from '../../import/curl/request-parts.ts';
import { literal } from '../../import/text/templates.ts';
import type { PlanOverrides } from '../../load/editing.ts';
import { pathProblem } from '../../load/syntax/values/addresses.ts';
import { parseCustomHeaders } from '../../load/syntax/values/headers.ts';
import { boolean, type Environment, SettingsError } from '../../settings/fields.ts';
import { isAskedFor, testVariables } from '../../settings/unsupported.ts';
import { isUrl, type RequestOptions } from './request-options.ts';

/** The test that the variables of rust_loadtest describe (docs/reference/from-env.md). */
export interface EnvTest {
  readonly url: string;
  readonly requestOptions: readonly Option[];
  /** These three are in the syntax of a plan, whose parser checks their values. */
  readonly metadata: object;
  readonly config: object;
  /** Null if an option sets the load. */
  readonly load: object | null;
  /** The variable behind each field of the plan, such as TARGET_RPS for `load.target`. */
  readonly origins: ReadonlyMap<string, string>;
  readonly warnings: readonly string[];
}

type Name = (typeof testVariables)[number];
type Value = string | number | undefined;
/** The variable for each key of a mapping in the plan, and its default. */
type Keys = Readonly<Record<string, readonly [Name, Value?]>>;

const methods = ['GET', 'POST', 'PUT', 'PATCH', 'DELETE', 'HEAD', 'OPTIONS'];

/** A variable without a default is required. */
const modelsFor = (duration: Value): Readonly<Record<string, readonly [model: string, keys: Keys]>> => ({
  Concurrent: ['concurrent', { users: ['NUM_CONCURRENT_TASKS', 10] }],
  Rps: ['rps', { target: ['TARGET_RPS'] }],
  RampRps: ['ramp', { min: ['MIN_RPS'], max: ['MAX_RPS'], rampDuration: ['RAMP_DURATION', duration] }],
  DailyTraffic: [
    'dailytraffic',
    {
      min: ['DAILY_MIN_RPS'],
      mid: ['DAILY_MID_RPS'],
      max: ['DAILY_MAX_RPS'],
      cycleDuration: ['DAILY_CYCLE_DURATION'],
      // rust_loadtest has other defaults for these variables than for the keys of a plan.
      morningRampRatio: ['MORNING_RAMP_RATIO', 0.125],
      peakSustainRatio: ['PEAK_SUSTAIN_RATIO', 0.167],
      midDeclineRatio: ['MID_DECLINE_RATIO', 0.125],
      midSustainRatio: ['MID_SUSTAIN_RATIO', 0.167],
      eveningDeclineRatio: ['EVENING_DECLINE_RATIO', 0.167],
    },
  ],
});

const ignored = {
  REQUEST_TIMEOUT: 'set REQUEST_TIMEOUT_SECS instead',
  METRIC_NAMESPACE: 'the names of all metrics begin with tutti_',
  SELF_DESTRUCT_CMD: 'run that command when tutti has exited',
};

const isQuoted = (text = ''): boolean => /^(?:(["']).*\1|[‘“].*[’”])$/s.test(text.trim());
const quotesAdvice = 'the quotes around it are part of its value; remove them, since docker run --env-file does not';

/** Reads the test. The options take precedence. Throws SETTINGS_INVALID with every problem at once. */
export function readEnvTest(environment: Environment, options: PlanOverrides & RequestOptions): EnvTest {
  const variables = new Variables(environment);
  const { url, login } = readTarget(variables);
  const given = options.requestOptions ?? [];
  const requestOptions = [...login, ...readRequest(variables, given), ...given];
  const duration = options.duration ?? variables.mapping('config', { duration: ['TEST_DURATION', '2h'] }).duration;
  const pool = variables.mapping('config.pool', {
    maxIdlePerHost: ['POOL_MAX_IDLE_PER_HOST'],
    idleTimeoutSecs: ['POOL_IDLE_TIMEOUT_SECS'],
  });
  const config = {
    duration,
    ...variables.mapping('config', { timeout: ['REQUEST_TIMEOUT_SECS'], resolveTargetAddr: ['RESOLVE_TARGET_ADDR'] }),
    // rust_loadtest keeps no cookies in such a test. A load balancer's cookie would tie each user to one server.
    cookies: 'perIteration',
    pool: (pool.maxIdlePerHost ?? pool.idleTimeoutSecs) === undefined ? undefined : pool,
  };
  const load = (options.rate ?? options.users) === undefined ? readLoad(variables, duration) : null;
  const { problems, warnings, origins } = variables;
  if (!variables.isOn('TCP_NODELAY', true)) warnings.push('TCP_NODELAY is ignored; tutti always sends without delay');
  for (const [name, why] of Object.entries(ignored))
    if (isAskedFor(environment[name])) warnings.push(`${name} is ignored; ${why}`);
  // A quoted payload is sent as it is, because it may be meant so. Quotes replace any other reason for a refusal.
  const quoted = testVariables.filter((name) => isQuoted(environment[name]));
  for (const name of quoted) warnings.push(`${name}: ${quotesAdvice}`);
  const causes = problems.map((problem) => {
    const name = quoted.find((each) => problem.startsWith(`${each}:`));
    return name === undefined ? problem : `${name}: ${quotesAdvice}`;
  });
  if (causes.length > 0) throw new SettingsError(causes, 'docs/reference/from-env.md lists the variables');
  const metadata = { tenant: variables.text('TENANT', 'metadata.tenant') };
  return { url, requestOptions, metadata, config, load, origins, warnings };
}

function readTarget(variables: Variables): { readonly url: string; readonly login: readonly Option[] } {
  const text = variables.text('TARGET_URL', 'config.baseUrl')?.trim() ?? '';
  if (!isUrl(text) || !URL.canParse(text)) {
    variables.problems.push(
      `TARGET_URL: ${text === '' ? 'required' : 'invalid'}; set it to a URL such as https://shop.example/items`,
    );
    return { url: '', login: [] };
  }
  const { origin, pathname, search, username, password } = new URL(text);
  const url = literal(origin + pathname + search);
  const problem = pathProblem(url);
  if (problem !== null) variables.problems.push(`TARGET_URL: ${problem}`);
  if (username + password === '') return { url, login: [] };
  variables.origins.set('config.auth', 'TARGET_URL');
  return { url, login: [['user', literal(unescape(`${username}:${password}`))]] };
}

/**
 * Returns the options of curl that send the same request, except for the parts that the `given` options replace.
 * rust_loadtest replaces no variables in a request.
 */
function readRequest(variables: Variables, given: readonly Option[]): readonly Option[] {
  const { problems, warnings } = variables;
  const parsed = parseCustomHeaders(variables.text('CUSTOM_HEADERS', 'request.headers') ?? '');
  const method = variables.choice('REQUEST_TYPE', methods);
  const options: Option[] = method === undefined ? [] : [['request', method]];
  const addHeader = (name: string, value: string): void => {
    const names = matching([...options, ...given], /^header$/).map(([, text]) => text.split(/[:;]/, 1)[0]!);
    if (!names.some((each) => each.trim().toLowerCase() === name.toLowerCase()))
      options.push(['header', value === '' ? `${name};` : `${name}: ${literal(value)}`]);
  };
  if (parsed.ok) for (const { name, value } of parsed.value) addHeader(name, value);
  else problems.push(`CUSTOM_HEADERS: ${parsed.message}`);
  if (variables.isOn('SKIP_TLS_VERIFY')) options.push(['insecure', '']);

  const hasBody = matching(given, /^data/).length > 0;
  const payload = hasBody ? undefined : variables.text('JSON_PAYLOAD', 'request.body');
  const wantsJson = variables.isOn('SEND_JSON');
  const sendsJson = wantsJson && ['POST', 'PUT', 'PATCH'].includes(methodOf([...options, ...given], hasBody));
  if (sendsJson) addHeader('Content-Type', 'application/json');
  if (payload === undefined) {
    if (wantsJson && !hasBody) problems.push('JSON_PAYLOAD: required when SEND_JSON is true');
  } else if (sendsJson) options.push(['data-raw', literal(payload)]);
  else warnings.push('JSON_PAYLOAD is not sent; set SEND_JSON to true, and REQUEST_TYPE to POST, PUT or PATCH');
  return options;
}

function readLoad(variables: Variables, duration: Value): object {
  const models = modelsFor(duration);
  const chosen = variables.choice('LOAD_MODEL_TYPE', Object.keys(models));
  const type = chosen ?? 'Concurrent';
  for (const [other, [, keys]] of Object.entries(models)) {
    for (const [name, fallback] of Object.values(keys)) {
      const isSet = variables.text(name) !== undefined;
      if (other === type && !isSet && fallback === undefined)
        variables.problems.push(`${name}: required when LOAD_MODEL_TYPE is ${type}`);
      if (other === type || !isSet || name === 'NUM_CONCURRENT_TASKS') continue;
      // Without a model, a rate that is meant as a limit would give a test that runs flat out.
      if (chosen === undefined)
        variables.problems.push(
          `${name}: has no effect without LOAD_MODEL_TYPE; set that to ${other}, or to Concurrent for users without a rate`,
        );
      else
        variables.warnings.push(
          `${name} is ignored, because LOAD_MODEL_TYPE is ${type}; to use it, set LOAD_MODEL_TYPE=${other}`,
        );
    }
  }
  const [model, keys] = models[type]!;
  variables.origins.set('load', `LOAD_MODEL_TYPE=${type}`);
  variables.origins.set('load.rampDuration', variables.origins.get('config.duration') ?? '--duration');
  const limit: Keys = model === 'concurrent' ? {} : { maxInFlight: ['NUM_CONCURRENT_TASKS'] };
  return { model, ...variables.mapping('load', { ...keys, ...limit }) };
}

/** Reads variables, and collects what is wrong with them. */
class Variables {
  readonly problems: string[] = [];
  readonly warnings: string[] = [];
  readonly origins = new Map<string, string>();
  readonly #environment: Environment;

  constructor(environment: Environment) {
    this.#environment = environment;
  }

  /** An empty variable counts as not set. `field` is where the value goes in the plan. */
  text(name: Name, field?: string): string | undefined {
    const text = this.#environment[name] || undefined;
    if (text !== undefined && field !== undefined) this.origins.set(field, name);
    return text;
  }

  isOn(name: Name, fallback = false): boolean {
    const { data = fallback, error } = boolean.optional().safeParse(this.text(name)?.trim());
    if (error !== undefined) this.problems.push(`${name}: ${error.issues[0]!.message}`);
    return data;
  }

  choice(name: Name, choices: readonly string[]): string | undefined {
    const text = this.text(name)?.trim();
    const found = choices.find((each) => each.toLowerCase() === text?.toLowerCase());
    if (text !== undefined && found === undefined)
      this.problems.push(`${name}: must be one of ${choices.join(', ')}, not '${text}'`);
    return found;
  }

  mapping(path: string, keys: Keys): Readonly<Record<string, Value>> {
    const entries = Object.entries(keys).map(([key, [name, fallback]]): [string, Value] => {
      const text = this.text(name, `${path}.${key}`)?.trim();
      if (text === undefined) return [key, fallback];
      if (isQuoted(text)) this.problems.push(`${name}: ${quotesAdvice}`);
      return [key, text !== '' && Number.isFinite(Number(text)) ? Number(text) : text];
    });
    return Object.fromEntries(entries);
  }
}
