import { type Costs, extentOf, type Loop, timeCosts } from '../../plan/estimates.ts';
import { childrenOf, firstSteps, iterationFlowOf, nodesOf, sequencesOf, wholeFlowOf } from '../../plan/flow.ts';
import type { FlowNode, Plan, Scenario } from '../../plan/plan.ts';
import { secretsIn } from '../../plan/secrets.ts';
import { actionAt, resultsOf } from '../../plan/steps.ts';
import { compileList } from '../scenario/values/expressions.ts';
import { seededRandom } from '../scenario/values/random.ts';
import type { NamedValue } from '../scenario/values/variables.ts';
import { type AssignRows, compileRows, positionFor, SampleVariables } from './sample-variables.ts';
import { type SampleStep, type StepSample, StepTraffic } from './step-traffic.ts';
import { sumOf, type Traffic, trafficFrom } from './traffic.ts';

/** The mean traffic of a scenario, on the most expensive way through its flow. */
export interface ScenarioTraffic {
  readonly ofIteration: Traffic;
  /** The traffic of `onStart` and `onStop`. */
  readonly ofUser: Traffic;
}

/** Rows and random values differ in size, so the estimate is the mean of many iterations, or fewer in a large plan. */
const sampleLimits = { iterations: 100, nodes: 5_000, bytes: 20e6 };

/** One iteration, with each of its steps rendered once. */
interface Sample {
  readonly variables: SampleVariables;
  readonly steps: readonly StepSample[];
  /** The length of each list that is known before the run. */
  readonly rounds: ReadonlyMap<Loop, number>;
}

/** Estimates the traffic of scenarios by rendering some of their iterations. It sends nothing and runs no code. */
export class ScenarioSampler {
  /** Whether any scenario so far may send less, because of a condition, a loop of unknown length or a cache. */
  isUpperBound = false;
  /** Whether any step so far sends a value that is known only during the run. */
  hasAssumedValues = false;
  readonly #plan: Plan;
  readonly #steps: StepTraffic;
  readonly #assignRows: AssignRows;
  readonly #random = seededRandom(1);
  #shared: readonly NamedValue[];

  constructor(plan: Plan) {
    this.#plan = plan;
    this.#steps = new StepTraffic(plan);
    this.#assignRows = compileRows(plan);
    const secret = new SampleVariables([], this.#random).standIn();
    this.#shared = [...(plan.variables ?? []), ...secretsIn(plan).map((name) => ({ name, ...secret }))];
    if (plan.setup !== undefined) this.#shared = [...this.#shared, ...this.#compile(plan.setup)(0).variables.export()];
  }

  /** `reconnects` means that each iteration begins on a new connection. */
  trafficOf(scenario: Scenario, reconnects = false): ScenarioTraffic {
    const sampleAt = this.#compile(scenario, reconnects);
    // The first sample does not count, because HTTP/2 sends headers in full only once.
    const { bytes } = sumOf(sampleAt(0).steps.flatMap(({ traffic }) => traffic));
    const affordable = Math.min(sampleLimits.bytes / bytes, sampleLimits.nodes / nodesOf(wholeFlowOf(scenario)).length);
    const count = Math.min(sampleLimits.iterations, Math.ceil(affordable / sequencesOf(this.#plan).length));
    const samples = Array.from({ length: count }, (_, at): ScenarioTraffic => {
      const sample = sampleAt(at + 1);
      return {
        ofIteration: this.#sentIn(iterationFlowOf(scenario), scenario, sample),
        ofUser: this.#sentIn([...(scenario.onStart ?? []), ...(scenario.onStop ?? [])], scenario, sample),
      };
    });
    this.isUpperBound ||= scenario.steps.some(({ cacheMs }) => cacheMs !== undefined);
    const mean = (part: keyof ScenarioTraffic): Traffic =>
      trafficFrom((key) => sumOf(samples.map((each) => each[part]))[key] / count);
    return { ofIteration: mean('ofIteration'), ofUser: mean('ofUser') };
  }

  #compile(scenario: Scenario, reconnects = false): (iteration: number) => Sample {
    const [first] = firstSteps(iterationFlowOf(scenario));
    const steps = scenario.steps.map((step, at): SampleStep => {
      const sampleStep = this.#steps.compile(scenario, step);
      return (variables, scope) => {
        if (reconnects && at === first) this.#steps.reconnect();
        const { guesses } = variables;
        const sample = sampleStep(variables, scope);
        this.hasAssumedValues ||= variables.guesses > guesses;
        return sample;
      };
    });
    return (iteration) => {
      const variables = new SampleVariables(this.#shared, this.#random);
      variables.begin(iteration, iteration, scenario.hasScenarioIteration ? iteration : null);
      this.#assignRows(scenario, variables);
      return render(scenario, steps, variables);
    };
  }

  #sentIn(flow: readonly FlowNode[], scenario: Scenario, sample: Sample): Traffic {
    const rounds: Costs['rounds'] = (loop) => sample.rounds.get(loop);
    const pauses = { ...timeCosts(scenario.steps, 0), rounds };
    const scopes = nodesOf(flow).filter((node) => node.type === 'scope');
    const openMs = new Map(scopes.map(({ step, steps }) => [step, extentOf(steps, pauses).most]));
    return trafficFrom((key) => {
      const step = (at: number): number => {
        const { traffic, heartbeatPerMs } = sample.steps[at]!;
        return traffic[key] + (heartbeatPerMs?.[key] ?? 0) * (openMs.get(at) ?? 0);
      };
      const { least, most } = extentOf(flow, { step, rounds });
      this.isUpperBound ||= least < most;
      return most;
    });
  }
}

/** Renders the steps in the order of the plan, so that each sees the variables that were set before it. */
function render(scenario: Scenario, compiled: readonly SampleStep[], variables: SampleVariables): Sample {
  const steps: StepSample[] = [];
  const rounds = new Map<Loop, number>();
  function visit(node: FlowNode, scope: StepSample | undefined, runsOnce: boolean): void {
    if ('step' in node) steps[node.step] = compiled[node.step]!(variables, scope);
    if (node.type === 'set') variables.apply(node.values, runsOnce);
    else if (node.type === 'forEach') {
      const { guesses } = variables;
      const list = variables.attempt(compileList(node.in, node.max))?.slice(0, node.max);
      if (variables.guesses === guesses) rounds.set(node, list!.length);
      variables.assign(node.as, list?.[positionFor(variables.iteration, list.length)] ?? variables.standIn());
    } else for (const name of resultsOf(actionAt(scenario, node))) variables.assign(name, variables.standIn());
    const inner = node.type === 'scope' && steps[node.step]!.send !== undefined ? steps[node.step] : scope;
    for (const child of childrenOf(node)) visit(child, inner, runsOnce && node.type !== 'if' && !('max' in node));
  }
  for (const node of wholeFlowOf(scenario)) visit(node, undefined, true);
  return { variables, steps, rounds };
}
