import { monotonicMs } from '../../lib/clock.ts';
import type { Plan, Scenario } from '../plan/plan.ts';
import type { Measurements, StepMeasurements } from '../measure/measurements.ts';
import { createMeasurements } from '../measure/merge.ts';
import { maskFailure } from '../secrets/mask-assertion.ts';
import { TrafficMask } from '../secrets/traffic-mask.ts';
import { HttpClient, type HttpPlatform } from './http/client.ts';
import { createProtocols, loadProtocols, type ProtocolParts } from './protocols/protocols.ts';
import { compileScenarios, type CompileOptions } from './scenario/compile.ts';
import { compileData } from './scenario/values/data-source.ts';
import type { Failure, FlowObserver } from './scenario/flow/observer.ts';
import { ScenarioRunner } from './scenario/runner.ts';
import { RunContext, type RunInputs, type SharedValues } from './run-context.ts';
import { type IterationStart, noRowYet } from './scenario/runner-interface.ts';
import { startsWithRow } from '../plan/steps.ts';
import { withFoundRows } from '../plan/found-rows.ts';
import { flowOf, rowsIn } from '../plan/flow.ts';
import { partialTeardown } from './partial-teardown.ts';
import { isLogin } from './scenario/users/logins.ts';
import { requestFieldsOf } from './scenario/users/request-fields.ts';
import type { NamedValue } from './scenario/values/variables.ts';
import { foundRowsProblem } from '../plan/rows.ts';

export type HookResult =
  | { readonly ok: true; readonly values: SharedValues }
  /** The message names the step, and shows no secrets. A failed setup has `teardown` if it has run a part of that. */
  | { readonly ok: false; readonly message: string; readonly teardown?: PartialOutcome };

type PartialOutcome =
  | { readonly state: 'succeeded'; readonly durationMs: number }
  | { readonly state: 'failed'; readonly durationMs: number; readonly reason: string };

/** The cookies of the setup travel to the teardown among its values, under a name that no variable can have. */
const setupCookies = 'setup:cookies';

/** How often a single iteration checks for timeouts and for think times that have ended. */
const wakeEveryMs = 10;

type HookInputs = RunInputs & { readonly signal?: AbortSignal | undefined };

/**
 * Runs the setup or the teardown of a plan, on its own connections and without adding to the run's measurements. A setup
 * that fails undoes its work at once, because its values never leave this process. Rejects if the plan cannot be compiled.
 */
export async function runHook(
  plan: Plan,
  hook: 'setup' | 'teardown',
  inputs: HookInputs,
  platform: HttpPlatform = {},
): Promise<HookResult> {
  const scenario = plan[hook];
  if (scenario === undefined) return { ok: true, values: [] };
  const { message, values } = await runSteps(plan, scenario, inputs, platform);
  if (message === null) return { ok: true, values };
  const teardown = hook === 'setup' ? partialTeardown(plan, values) : null;
  if (teardown === null) return { ok: false, message };
  const beganMs = monotonicMs();
  const { message: reason } = await runSteps({ ...plan, teardown }, teardown, { ...inputs, values }, platform);
  const durationMs = Math.round(monotonicMs() - beganMs);
  return {
    ok: false,
    message,
    teardown: reason === null ? { state: 'succeeded', durationMs } : { state: 'failed', durationMs, reason },
  };
}

async function runSteps(
  plan: Plan,
  scenario: Scenario,
  inputs: HookInputs,
  platform: HttpPlatform,
): Promise<{ readonly message: string | null; readonly values: SharedValues }> {
  const isSetup = scenario === plan.setup;
  const measurements = createMeasurements({ ...plan, scenarios: [scenario] });
  const client = new HttpClient(plan, platform);
  // With the seed of the run, the hook would get the same random values as the first iteration.
  const seed = inputs.seed ^ (isSetup ? 1 : 2);
  const ended = await iterateOnce({ ...inputs, seed, plan, scenario, client, platform, measurements });
  if (ended === null) return { message: 'it was stopped before it finished', values: [] };
  const { failure, values } = ended;
  if (failure === null) return { message: isSetup ? foundRowsProblem(plan, values) : null, values };
  return { message: describe(failure, plan, scenario, measurements.scenarios[0]!.steps[failure.row]), values };
}

export interface SingleIteration extends RunInputs, Pick<ProtocolParts, 'plan' | 'client' | 'platform'> {
  /** One of the plan's scenarios, its setup or its teardown. */
  readonly scenario: Scenario;
  /** Create these measurements from a plan that contains only `scenario`. */
  readonly measurements: Measurements;
  readonly signal?: AbortSignal | undefined;
  readonly observer?: FlowObserver;
  readonly transcript?: ProtocolParts['transcript'];
  readonly splitter?: CompileOptions['splitter'];
  readonly extractorOf?: NonNullable<CompileOptions['extractorOf']>;
}

/** The outcome of an iteration. Secrets in the failure's reason are masked. */
export interface EndedIteration {
  readonly failure: Failure | null;
  readonly values: SharedValues;
}

/**
 * Runs a user with one iteration in real time, from `onStart` to `onStop`, and closes the client. Resolves with null if
 * the signal ended it.
 */
export async function iterateOnce(parts: SingleIteration): Promise<EndedIteration | null> {
  const { plan, scenario, measurements, signal, observer = null } = parts;
  const alone = { ...plan, scenarios: [scenario] };
  const protocols = createProtocols(parts, await loadProtocols(alone));
  const sources = new RunContext(plan, parts, monotonicMs);
  const { authOf, runSecrets } = sources;
  const scenarios = compileScenarios(plan, protocols, { ...parts, authOf, runSecrets, scenarios: [scenario] }).map(
    (each) => ({ ...each, givenCookies: cookiesFor(parts) }),
  );
  if (signal?.aborted === true) return null;
  let settle!: (ended: EndedIteration | null) => void;
  const ended = new Promise<EndedIteration | null>((resolve) => (settle = resolve));
  let outcome: EndedIteration | null = null;
  const runner: ScenarioRunner = new ScenarioRunner(
    {
      scenarios,
      data: compileData(alone, sources),
      protocols,
      sources,
      measurements,
      observer,
      random: Math.random,
      nowMs: monotonicMs,
      onFinished(failure, iteration) {
        const { variables } = iteration;
        // Mark the values that contain a secret of this node, because other nodes could not recognize the secret and
        // mask it.
        const ofNode = new TrafficMask();
        for (const secret of variables.secrets()) ofNode.learn(secret);
        const values = variables
          .export()
          .map((each): NamedValue =>
            ofNode.withoutKnown(each.text) === each.text ? each : { ...each, isSecret: true },
          );
        const jar = scenario === plan.setup && plan.teardown !== undefined ? iteration.state.cookies : null;
        if (jar !== null) values.push({ name: setupCookies, text: jar.toText(), isJson: false, isSecret: true });
        outcome = {
          failure: outcome?.failure ?? (failure && { ...failure, reason: iteration.mask().excerpt(failure.reason) }),
          values: outcome?.values ?? values,
        };
      },
    },
    { wakeSooner: () => undefined, iterationEnded: (user) => runner.stopUser(user, () => settle(outcome)) },
  );
  const stop = (): void => settle(null);
  signal?.addEventListener('abort', stop);
  const timer = setInterval(() => runner.wake(monotonicMs()), wakeEveryMs);
  try {
    const rows = rowsFromTop(plan, scenario, parts.values);
    runner.start({ scenario: 0, plannedMs: monotonicMs(), iteration: 0, user: 0, row: 0, ...rows });
    return await ended;
  } finally {
    clearInterval(timer);
    signal?.removeEventListener('abort', stop);
    runner.abandon();
  }
}

/** A teardown with a login of its own starts without cookies, because many sites show no login form to a member. */
function cookiesFor({ plan, scenario, values = [] }: SingleIteration): string | undefined {
  if (scenario !== plan.teardown) return undefined;
  const steps = rowsIn(flowOf(scenario)).map((row) => scenario.steps[row]!);
  if (steps.some((step) => isLogin(step.name, requestFieldsOf(plan, scenario, step)))) return undefined;
  return values.find(({ name }) => name === setupCookies)?.text;
}

/** Gives a single iteration the rows of each set in their order, whatever the strategy. */
function rowsFromTop(
  plan: Plan,
  scenario: Scenario,
  values: SharedValues = [],
): Pick<IterationStart, 'rows' | 'nextRow'> {
  const { sets = [] } = scenario;
  if (sets.length === 0) return {};
  const { tables } = withFoundRows(plan, values);
  const rows = sets.map((set) => (startsWithRow(plan, scenario, set) ? 0 : noRowYet));
  const taken = rows.map((row) => Number(row !== noRowYet));
  const nextRow = (at: number): number | null => {
    const { table, strategy } = plan.sets![sets[at]!]!;
    const [position, { rowCount }] = [taken[at]!++, tables![table]!];
    return strategy === 'unique' && position >= rowCount ? null : position % rowCount;
  };
  return { rows, nextRow };
}

function describe(
  { row, category, reason }: Failure,
  plan: Plan,
  { steps }: Scenario,
  measured?: StepMeasurements,
): string {
  const step = steps[row];
  if (step === undefined || measured === undefined) return reason;
  const byStatus = category === 'client_error' || category === 'server_error';
  const statuses = byStatus ? [`status ${[...measured.statuses.keys()].join(', then ')}`] : [];
  const assertions = [...measured.failedAssertions].map(([at, { example }]) => {
    const shown = maskFailure(step.assertions[at]!, example, plan);
    return `expected that ${shown.expected}, but found ${shown.example}`;
  });
  const details = [...statuses, reason, ...assertions].filter((each) => each !== '').join('; ');
  return `step "${step.name}" failed with ${category}${details === '' ? '' : `: ${details}`}`;
}
