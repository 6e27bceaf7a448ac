// A generated plan. It has the keys of the manual, but holds the content of its files, which write.ts moves out.

/** A scalar that is written without YAML's quotes, such as `True`, `007` or `${name}`. */
export class Plain {
  readonly text: string;

  constructor(text: string) {
    this.text = text;
  }
}

export type Written = string | number | boolean | null | Plain | Written[] | Mapping;
export interface Mapping {
  [key: string]: Written;
}
export type Fields = Record<string, string | Plain | string[] | { each: string }>;
export type Pause = string | { min: string; max: string };

export interface Request {
  method?: string;
  /** Its first segment identifies the step, and tells the target what to do. */
  path: string;
  queryParams?: Fields;
  headers?: Record<string, string | null>;
  resources?: true;
  body?: string;
  bodyTemplate?: string;
  bodyFile?: string;
  json?: Written;
  form?: Fields;
  multipart?: { name: string; value?: string; each?: string; file?: string; filename?: string; contentType?: string }[];
}

type Query = 'jsonPath' | 'regex' | 'css' | 'xpath' | 'header' | 'cookie';
export interface Extraction extends Partial<Record<Query, string>> {
  type: Query;
  name: string;
  attribute?: string;
  pick?: 'first' | 'last' | 'all';
  default?: Written;
  keep?: boolean;
}

export interface Assertion extends Partial<
  Record<'jsonPath' | 'path' | 'text' | 'regex' | 'header' | 'expect', string>
> {
  type: 'statusCode' | 'jsonPath' | 'bodyContains' | 'bodyMatches' | 'headerExists' | 'expression';
  expected?: string | number[];
  not?: boolean;
}

export interface Step {
  name?: string;
  request?: Request;
  extract?: Extraction[];
  assertions?: Assertion[];
  onFailure?: 'continue';
  followRedirects?: boolean;
  timeout?: string;
  cache?: { ttl: string; session?: string };
  thinkTime?: Pause;
  set?: Mapping;
  record?: { total: string };
  nextRow?: string;
  clearCookies?: true;
  if?: string;
  else?: Step[];
  forEach?: { in: string; as: string; max?: number; parallel?: number };
  repeat?: { times?: number; until?: string; max?: number; every?: string };
  steps?: Step[];
  parallel?: Step[];
  include?: Step[];
  with?: Mapping;
}

export interface DataSet {
  source: 'rows' | 'csv' | 'content' | 'headless' | 'json' | 'setup';
  /** The column `id` is "r" and a number that no other row has. */
  rows: Record<string, string | Plain>[];
  strategy?: 'sequential' | 'cycle' | 'random' | 'unique';
  per?: 'user';
}

export interface Load {
  model: 'concurrent' | 'rps' | 'ramp' | 'timestamps';
  arrivals?: 'even' | 'random';
  /** The column `time` of a named set. */
  times?: string;
  speed?: number;
  users?: number;
  target?: number;
  start?: number;
  stages?: { target: number; duration: string }[];
  min?: number;
  max?: number;
  rampDuration?: string;
  iterations?: number | 'rows';
  iterationsPerUser?: number;
  maxInFlight?: number;
  duration?: string;
  pacing?: Pause;
  after?: string;
  afterScenario?: string;
  regions?: Record<string, number>;
}

export type Auth = { type: 'basic'; user: string; password: string } | { type: 'bearer'; token: string };
interface Settings {
  timeout?: string;
  cookies?: 'perUser' | 'perIteration';
}

export interface Scenario {
  name: string;
  weight?: number;
  load?: Load;
  measured?: boolean;
  dataFile?: DataSet;
  config?: Settings & { retryCount?: number; retryDelay?: string };
  auth?: Auth;
  onStart?: Step[];
  steps: Step[];
  finally?: Step[];
  onStop?: Step[];
}

export interface Plan {
  version?: string;
  config: Settings & {
    duration?: string;
    gracefulStop: string;
    connections?: string;
    customHeaders?: Record<string, string>;
    splitBy?: Record<string, string | { header: string }>;
    defaultSplits?: false;
    /** Stands for a list with the other origin of the target. */
    credentialOrigins?: true;
    auth?: Auth;
  };
  variables?: Mapping;
  profiles?: Record<string, Mapping>;
  profile?: string;
  data?: Record<string, DataSet>;
  load?: Load;
  setup?: Step[];
  scenarios: Scenario[];
  teardown?: Step[];
  thresholds?: { metric: 'failedIterations'; scenario: string; expect: 'count < 1'; abortOnFail: true }[];
  /** Someone stops the run when the target has received this many requests. */
  stopsAtRequest?: number;
  /** The values of `--var`. */
  overrides?: Record<string, string>;
  /** Whether numbers and durations are written as variables, which must change nothing. */
  hasNumbersInVariables?: true;
}

/** What `${env.NAME}` and `${secret.NAME}` are on every machine. */
export const machineValues = { 'env.TEAM': 'True', 'secret.key': 'p&w+1 x' };

export const millisecondsOf = (duration = '0s'): number =>
  Number.parseFloat(duration) * (duration.endsWith('ms') ? 1 : duration.endsWith('m') ? 60_000 : 1_000);

export const innerSteps = (step: Step): Step[] =>
  [step.steps, step.else, step.parallel, step.include].flatMap((steps) => steps ?? []);

export const flatten = (steps: readonly Step[] = []): Step[] =>
  steps.flatMap((step) => [step, ...flatten(innerSteps(step))]);

export const stepsOf = (scenario: Scenario): Step[] =>
  [scenario.onStart, scenario.steps, scenario.finally, scenario.onStop].flatMap((steps) => flatten(steps));

export const routeOf = (path: string): string => path.split(/[/?]/)[1]!;

export const mentions = (part: unknown, text: string): boolean => JSON.stringify(part ?? null).includes(text);

/** The data that a scenario can read, by the prefix of its variables. The columns of a `dataFile` begin with `file_`. */
export function dataOf(plan: Plan, scenario: Scenario): Map<string, DataSet> {
  const sets = new Map(Object.entries(plan.data ?? {}).map(([name, set]) => [`${name}.`, set]));
  return scenario.dataFile ? sets.set('file_', scenario.dataFile) : sets;
}

export const loadOf = (plan: Plan, scenario: Scenario): Load => scenario.load ?? plan.load!;

export const peakUsers = ({ users, start = 1, stages = [] }: Load): number =>
  users ?? Math.max(start, ...stages.map(({ target }) => target));

export const runningScenarios = (plan: Plan): Scenario[] =>
  plan.scenarios.filter((each) => ![each.weight, loadOf(plan, each).users, loadOf(plan, each).target].includes(0));

export const sum = (numbers: readonly number[]): number => numbers.reduce((total, each) => total + each, 0);

export const mapValues = <From, To>(
  from: Record<string, From>,
  change: (value: From, key: string) => To,
): Record<string, To> => Object.fromEntries(Object.entries(from).map(([key, value]) => [key, change(value, key)]));
