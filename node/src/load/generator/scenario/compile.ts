import { invariant } from '../../../lib/invariant.ts';
import { columnVariables, flowOf, hasLastingUsers, isRepeatedStep, rowsIn, variablesSetBy } from '../../plan/flow.ts';
import { planLimits } from '../../plan/limits.ts';
import { kindOf, loadsResources, requestOf } from '../../plan/steps.ts';
import type { FlowKey, FlowNode, Plan, Scenario, Step } from '../../plan/plan.ts';
import { scheduleOf } from '../../plan/schedules.ts';
import { maskExpression } from '../../secrets/mask-expression.ts';
import { maskRequest } from '../../secrets/mask-request.ts';
import { RunSecrets } from '../../secrets/run-secrets.ts';
import type { Action, Authorizer, CompiledStep, Condition, Repeat } from './flow/actions.ts';
import { compileEffect } from './flow/effects.ts';
import { ReadingCost } from './reading/reading-cost.ts';
import { Extractor } from './response/extractor.ts';
import { ResponseChecker } from './response/response-checker.ts';
import { protocolKeyOf, type Protocols } from './step-protocol.ts';
import { compileAccount } from './users/account.ts';
import { extractionsOfOthers, findLogins, type Login } from './users/logins.ts';
import type { StepCache } from './users/session.ts';
import type { UserRules } from './users/user-state.ts';
import { compileCondition, compileList, prepareExpressions } from './values/expressions.ts';
import { compilePause, type Pause } from './values/pause.ts';
import type { MetricType } from '../../plan/metrics.ts';
import { queryOf } from '../../plan/monitoring.ts';
import { UsualTime } from '../usual-time.ts';
import { compileOnMessage, compileRecords } from './metrics/records.ts';
import { ServerTimings } from './metrics/server-timings.ts';
import { Splitter } from './metrics/splitter.ts';
import { withResources } from './flow/resource-step.ts';

export interface CompiledScenario extends UserRules, Readonly<Record<FlowKey, readonly Action[]>> {
  /** Whether virtual users run the scenario, rather than a rate. */
  readonly isClosedModel: boolean;
  /**
   * The time of a successful iteration without its think times, over the whole run, so that a stall does not make failing
   * users rest for long. Null unless the pace of a virtual user decides its share of the iterations.
   */
  readonly usualTime: UsualTime | null;
  readonly pacing: Pause | null;
  readonly hasConnectionsPerIteration: boolean;
  readonly hasScenarioIteration: boolean;
  readonly secrets: RunSecrets;
  /** As in `StepContext`, for the step at this row. */
  readonly spelledRequest: (row: number) => string | null;
  /** Null outside the load. */
  readonly splitter: Splitter | null;
  readonly metricTypes: ReadonlyMap<string, MetricType>;
}

export interface CompileOptions {
  /** Not needed for a plan without `auth`. */
  readonly authOf?: (scenario: Scenario, step: Step) => Authorizer | null;
  readonly extractorOf?: (step: Step) => Extractor;
  /** By default, only the secrets that the plan itself contains. */
  readonly runSecrets?: RunSecrets;
  /** Scenarios to run outside any load. By default, those of the plan run under their loads. */
  readonly scenarios?: readonly Scenario[];
  /** Splits the requests of these `scenarios`, which otherwise have no splits. */
  readonly splitter?: Splitter | undefined;
}

/** Compiles the scenarios of a plan, in order. Throws PLAN_INVALID for a plan that validation would refuse. */
export function compileScenarios(
  plan: Plan,
  protocols: Protocols,
  options: CompileOptions = {},
): readonly CompiledScenario[] {
  prepareExpressions(plan);
  const secrets = options.runSecrets ?? new RunSecrets(plan);
  const logins = options.scenarios === undefined ? findLogins(plan) : new Map<Scenario, Login>();
  const splitter = options.scenarios === undefined ? new Splitter(plan) : (options.splitter ?? null);
  return (options.scenarios ?? plan.scenarios).map((scenario, index) => {
    const schedule = options.scenarios === undefined ? scheduleOf(plan, index) : null;
    const load = schedule?.load;
    const isClosedModel = load?.model === 'concurrent';
    const isLasting = hasLastingUsers(plan, scenario);
    const keepsUsers = isClosedModel || isLasting;
    const { onStart = [], sets = [] } = scenario;
    const userSets = sets.filter((set) => plan.sets![set]!.per === 'user');
    const login = keepsUsers ? logins.get(scenario) : undefined;
    const compiler = new FlowCompiler(plan, scenario, protocols, { ...options, splitter }, (row) =>
      compileCache(scenario, row, logins),
    );
    return {
      onStart: compiler.compile(onStart),
      flow: compiler.compile(flowOf(scenario)),
      finally: compiler.compile(scenario.finally ?? []),
      onStop: compiler.compile(scenario.onStop ?? []),
      isClosedModel,
      pacing: isClosedModel && load.pacing ? compilePause(load.pacing) : null,
      usualTime: isClosedModel && !load.pacing && schedule!.workers! > 1 ? new UsualTime(Infinity) : null,
      keepsUsers,
      hasCache: scenario.steps.some(({ cacheMs }) => cacheMs !== undefined),
      hasNewVisitors: keepsUsers && scenario.cookies === 'perIteration',
      hasConnectionsPerIteration: plan.connections === 'perIteration',
      hasScenarioIteration: scenario.hasScenarioIteration === true,
      userVariables: isLasting ? [...columnVariables(plan, userSets), ...variablesSetBy(scenario, onStart)] : null,
      accountOf: login ? compileAccount(plan, scenario, login) : null,
      secrets,
      spelledRequest(row) {
        const request = requestOf(scenario.steps[row]!);
        return request && maskRequest(request, secrets.mask);
      },
      splitter,
      metricTypes: new Map(
        plan.metrics?.filter(({ name }) => !queryOf(plan, name)).map(({ name, type }) => [name, type]),
      ),
    };
  });
}

function compileCache(scenario: Scenario, row: number, logins: ReadonlyMap<Scenario, Login>): StepCache | null {
  const { cacheMs, extract } = scenario.steps[row]!;
  if (cacheMs === undefined) return null;
  const login = logins.get(scenario);
  const shared = login?.sharedSteps.get(row);
  return {
    row,
    ttlMs: cacheMs,
    values: extract.map(({ name }, at) => ({ name, key: shared?.[at]!.name ?? name })),
    forOthers: login && shared ? new Extractor(extractionsOfOthers(logins, login, row)) : null,
    mayLogIn: login ? null : scenario,
  };
}

type FlowOptions = Omit<CompileOptions, 'splitter'> & Pick<CompiledScenario, 'splitter'>;

class FlowCompiler {
  readonly #plan: Plan;
  readonly #scenario: Scenario;
  readonly #protocols: Protocols;
  readonly #options: FlowOptions;
  readonly #cacheOf: (row: number) => StepCache | null;
  readonly #timings: ServerTimings;
  #nextRow = 0;
  #lastRow = 0;

  constructor(
    plan: Plan,
    scenario: Scenario,
    protocols: Protocols,
    options: FlowOptions,
    cacheOf: (row: number) => StepCache | null,
  ) {
    this.#cacheOf = cacheOf;
    this.#plan = plan;
    this.#timings = new ServerTimings(plan);
    this.#scenario = scenario;
    this.#protocols = protocols;
    this.#options = options;
  }

  /** Compiles one of the lists of the scenario, such as `onStart`. Its failures count for its own rows if it has any. */
  compile(nodes: readonly FlowNode[]): readonly Action[] {
    this.#lastRow = rowsIn(nodes).at(-1) ?? this.#scenario.steps.findLastIndex(({ kind }) => kind !== 'resources');
    return this.#actions(nodes);
  }

  #actions(nodes: readonly FlowNode[]): readonly Action[] {
    return nodes.map((node) => this.#action(node));
  }

  #action(node: FlowNode): Action {
    const row = Math.min(this.#nextRow, this.#lastRow);
    // The default case takes only effects, so the compiler still reports a missing case.
    // oxlint-disable-next-line typescript/switch-exhaustiveness-check
    switch (node.type) {
      case 'step':
        return this.#step(node.step, null, null);
      case 'scope':
        return this.#step(node.step, null, node.steps);
      case 'pause':
        return { type: 'pause', row, thinkTime: compilePause(node) };
      case 'call': {
        const { call, timeoutMs = this.#plan.timeoutMs } = node;
        return { type: 'call', row, call, start: this.#protocols['call']!.compileCall!(call, timeoutMs) };
      }
      case 'if': {
        const inner = this.#actions(node.steps);
        return { type: 'if', row, condition: conditionOf(node.condition), inner, otherwise: this.#actions(node.else) };
      }
      case 'forEach': {
        const { in: source, as, max, parallel = 1 } = node;
        const mayCut = max !== planLimits.defaultElements || node.hasOwnMax === true;
        return {
          type: 'forEach',
          row,
          source: maskExpression(source),
          list: compileList(source, max, mayCut),
          as,
          max,
          parallel,
          inner: this.#actions(node.steps),
        };
      }
      case 'repeat': {
        const { everyMs, max, group, steps } = node;
        const only = isRepeatedStep(node) && steps[0]?.type === 'step' ? steps[0].step : null;
        const until = node.until === null ? null : conditionOf(node.until, only === null ? undefined : 'response');
        const repeat = { until, everyMs, max, group };
        return only === null
          ? { type: 'repeat', row, ...repeat, inner: this.#actions(steps) }
          : this.#step(only, repeat, null, node.until);
      }
      case 'group':
        return { type: 'group', group: node.group, inner: this.#actions(node.steps) };
      case 'parallel':
        return { type: 'parallel', group: node.group, inner: this.#actions(node.steps) };
      default:
        return { type: 'effect', run: compileEffect(node, row, this.#scenario) };
    }
  }

  #step(
    row: number,
    repeat: Repeat | null,
    inner: readonly FlowNode[] | null,
    until: string | null = null,
  ): CompiledStep {
    const step = this.#scenario.steps[row]!;
    this.#nextRow = row + (loadsResources(step) ? 2 : 1);
    const protocol = this.#protocols[protocolKeyOf(step)];
    invariant(protocol !== undefined, `the protocol of step "${step.name}" has not been loaded`);
    const checker = new ResponseChecker(step);
    const extractor = this.#options.extractorOf?.(step) ?? new Extractor(step.extract);
    const timeoutMs = step.timeoutMs ?? this.#plan.timeoutMs;
    const { statuses } = kindOf(step);
    // A message is not retried, because a second attempt would not bring its socket back.
    const retry = statuses === null ? undefined : this.#scenario.retry;
    const cache = this.#cacheOf(row);
    const records = compileRecords(step);
    const timings = statuses && this.#timings;
    const readers = [
      checker,
      extractor,
      records,
      timings,
      statuses && this.#options.splitter,
      repeat?.until,
      cache?.forOthers,
    ].filter((each) => each != null);
    const needs = {
      timeoutMs,
      body: loadsResources(step) || readers.some(({ needsBody }) => needsBody),
      headers: [...readers.flatMap(({ neededHeaders }) => neededHeaders), ...(retry ? ['retry-after'] : [])],
    };
    const compiled: CompiledStep = {
      type: 'step',
      row,
      start: protocol.compile(step, checker, extractor, needs),
      checker,
      extractor,
      records,
      reading: needs.body ? { source: { step, until }, cost: new ReadingCost() } : null,
      resources: null,
      onMessage: compileOnMessage(step),
      timings,
      statuses,
      thinkTime: step.thinkTime && compilePause(step.thinkTime),
      cache,
      authorizer: this.#options.authOf?.(this.#scenario, step) ?? null,
      retry: retry === undefined ? null : { ...retry, maxWaitMs: timeoutMs },
      repeat,
      continuesOnFailure: step.onFailure === 'continue',
      isNamedBySince: this.#scenario.steps.some((each) => each.kind === 'receive' && each.since === row),
      part: 'whole',
      inner: inner === null ? null : this.#actions(inner),
    };
    if (loadsResources(step)) return withResources(compiled, protocol.compileResources!(step, timeoutMs));
    const end = protocol.compileEnd?.(step, needs) ?? null;
    if (end === null) return compiled;
    // The last part is never retried, because a retry could not send the messages of the inner steps again.
    const last: CompiledStep = {
      ...compiled,
      part: 'end',
      start: end,
      retry: null,
      inner: null,
    };
    return { ...compiled, part: 'opening', inner: [...compiled.inner!, last] };
  }
}

const conditionOf = (source: string, binding?: 'response'): Condition => ({
  source: maskExpression(source),
  ...compileCondition(source, binding),
});
