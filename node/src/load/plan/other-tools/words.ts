import type { Path } from '../problems.ts';

const normalized = (word: string): string => word.toLowerCase().replace(/[-_]/g, '');

/** Returns a search in a table whose keys are words with spaces between them. It ignores letter case, `-` and `_`. */
export function byWord<Value>(table: Readonly<Record<string, Value>>): (word: string) => Value | undefined {
  const values = new Map(
    Object.entries(table).flatMap(([words, value]) =>
      words.split(' ').map((word) => [normalized(word), value] as const),
    ),
  );
  return (word) => values.get(normalized(word));
}

/** Lists our keys for a key of another tool. A hint suggests the first that is valid in its place. */
export const ourKeysFor = byWord<readonly string[]>({
  'users workers vus virtualUsers concurrency threads': ['users', 'maxInFlight', 'workers'],
  'maxVUs maxVusers': ['maxInFlight', 'users'],
  'rate rps qps arrivalRate throughput': ['target'],
  'startRate startVUs': ['start'],
  startTime: ['after'],
  'maxDuration hold-for run-time': ['duration'],
  executor: ['model'],
  'url uri endpoint': ['path', 'baseUrl'],
  'host default-address': ['baseUrl'],
  'insecure insecureSkipTLSVerify': ['skipTlsVerify'],
  headers: ['headers', 'customHeaders'],
  'query params qs searchParams': ['queryParams'],
  'followRedirect allow_redirects': ['followRedirects'],
  'check checks assert asserts expect validate': ['assertions', 'expected'],
  'equals value status code': ['expected'],
  'expected contains': ['expected', 'assertions', 'text', 'expect', 'max', 'regex'],
  'capture captures': ['extract'],
  'as saveAs label': ['name'],
  json: ['json', 'jsonPath'],
  path: ['path', 'jsonPath', 'xpath'],
  selector: ['css'],
  attr: ['attribute'],
  'when ifTrue': ['if'],
  'while poll': ['repeat'],
  count: ['times', 'iterations'],
  username: ['user'],
  'expression condition threshold': ['expect', 'if', 'thresholds'],
  'pattern regexp': ['regex'],
  'retries retry': ['retryCount'],
  'sleep think wait wait_time pause delay': ['thinkTime'],
  'then requests flow flows tasks': ['steps'],
  'data csv': ['dataFile', 'body'],
  payload: ['body'],
  'dataFile dataFiles feeders': ['dataFile', 'data'],
  order: ['strategy'],
  'split splits groupBy breakdown breakdownBy dimensions': ['splitBy'],
  'vars env': ['variables'],
  'before init': ['onStart', 'setup'],
  after: ['after', 'onStop', 'teardown'],
});

/** Lists our choices for a word that another tool has where a plan has a `model`, a `type` or a `strategy`. */
export const ourChoicesFor = byWord<readonly string[]>({
  'constant-vus ramping-vus per-vu-iterations shared-iterations users vus closed': ['concurrent'],
  'constant-arrival-rate ramping-arrival-rate rate open': ['rps'],
  'replay log trace': ['timestamps'],
  'uniform constant': ['even'],
  status: ['statusCode'],
  'json hasProperty': ['jsonPath'],
  'contains body': ['bodyContains'],
  'regex regexp matchesRegexp': ['regex', 'bodyMatches'],
  'header hasHeader': ['headerExists'],
  'duration latency': ['responseTime'],
  selector: ['css'],
  'circular sequence': ['sequential'],
  queue: ['unique'],
  'shuffle poisson exponential': ['random'],
});

/** The advice for a key that cannot simply be renamed, and the field of a plan that takes its place. */
interface Rewrite {
  readonly message: string;
  readonly meant?: Path;
}

const setting = (field: string, example: string): Rewrite => ({
  message: `remove it, and set ${field} to a value such as ${example}`,
  meant: field.split('.'),
});

const rewriteOfSetting = byWord<Rewrite>({
  'phases rampTo': setting('load', '{ model: rps, start: 5, stages: [{ target: 50, duration: 1m }] }'),
  'ramp-up spawn-rate': setting('load', '{ model: concurrent, stages: [{ target: 10, duration: 30s }] }'),
  'options execution': setting('load', '{ model: concurrent, users: 10, duration: 30s }'),
  ensure: setting('thresholds', '[{ metric: responseTime, expect: p95 < 500ms }]'),
  environments: setting('profiles', '{ staging: { host: staging.example } }'),
  'payload data-sources': setting('data', '{ accounts: { path: accounts.csv } }'),
  processor: setting('code', 'helpers.js'),
  defaults: setting('config.customHeaders', '{ Accept: application/json }'),
  userAgent: setting('config.customHeaders', '{ User-Agent: my-test }'),
  noConnectionReuse: setting('config.connections', 'perRequest'),
  noVUConnectionReuse: setting('config.connections', 'perIteration'),
  http2: setting('config.httpVersion', '2'),
  preAllocatedVUs: { message: 'tutti adds users as a rate needs them, so remove it' },
  timeUnit: { message: 'a rate is always per second, so convert the rate and remove it' },
  plugins: { message: 'assertions and thresholds need no plugin, so remove it' },
});

/** Returns the advice for another tool's key whose value has a different form in a plan. `known` are the keys of its mapping. */
export function rewriteOf(path: Path, value: unknown, known: readonly string[]): Rewrite | undefined {
  const key = String(path.at(-1));
  const replacing = (ours: string, example: string): Rewrite => ({
    message: `replace it with keys such as "${example}"`,
    meant: [...path.slice(0, -1), ours],
  });
  const [isStep, isRequest] = [known.includes('request'), known.includes('queryParams') && known.includes('method')];
  if (/^(?:get|post|put|patch|delete|head|options)$/i.test(key) && (isStep || isRequest)) {
    const keys = `method: ${key.toUpperCase()}, path: /items`;
    return isStep ? replacing('request', `request: { ${keys} }`) : replacing('path', keys);
  }
  if (isStep && key === 'loop')
    return replacing('steps', 'repeat: { times: 3 }, steps: [{ request: { path: /items } }]');
  if (isStep && /^(?:expect(?:ed)?)?status(?:code)?$/.test(normalized(key)))
    return replacing('assertions', 'assertions: [{ type: statusCode, expected: 200 }]');
  if (isRequest && key === 'formData') return replacing('multipart', 'multipart: [{ name: title, value: Hello }]');
  // Artillery's target is an address, while ours is a rate.
  if (key === 'target' && typeof value === 'string' && /^https?:|^\{\{/.test(value))
    return { message: 'did you mean config.baseUrl?', meant: ['config', 'baseUrl'] };
  const isSetting = ['scenarios', 'baseUrl', 'model', 'weight'].some((each) => known.includes(each));
  return isSetting ? rewriteOfSetting(key) : undefined;
}

/** Returns the expression for a built-in variable or function of k6, JMeter, Postman or Artillery. */
export const ourExpressionFor = byWord<string>({
  '__VU __threadNum': 'user',
  '__ITER __counter': 'iteration',
  '__UUID guid randomUUID uuidv4': 'uuid',
  '__time timestamp': 'timestamp',
  isoTimestamp: 'now()',
  '__Random randomInt randomNumber randomIntBetween': 'randomInt(1, 1000)',
  __RandomString: 'randomString(10)',
  randomEmail: 'fake("email")',
});

/** Says how a plan reads an environment variable. `spell` writes the name as its place needs it. */
export const environmentAdvice = (name: string, spell = (text: string): string => `\${${text}}`): string =>
  `to read an environment variable, write ${spell(`env.${name}`)}, and add --pass-env ${name} to the command`;

/** Returns the advice for a `${...}` whose content is in another tool's syntax, or null. */
export function expressionAdvice(source: string): string | null {
  const [, variable] =
    /^\{?\s*(?:__ENV\.|process\.env\.|(?<=\{\s*)(?:secrets|env)\.|__P\(|env:)(\w{1,60})/.exec(source) ?? [];
  if (variable !== undefined) return environmentAdvice(variable);
  const [name = ''] = /^(?:__\w+|uuidv4|randomIntBetween)(?=\(|$)/.exec(source) ?? [];
  const ours = source === 'Date.now()' ? 'timestamp' : ourExpressionFor(name);
  return ours === undefined ? null : `write \${${ours}}`;
}
