import { messageOf, TuttiError } from '../../../lib/errors.ts';
import type { Exchange } from '../../generator/http/exchange.ts';
import type { TranscriptEntry } from '../../generator/protocols/protocols.ts';
import { iterateOnce, type EndedIteration } from '../../generator/single-iteration.ts';
import type { Decision, FlowObserver } from '../../generator/scenario/flow/observer.ts';
import type { Variables } from '../../generator/scenario/values/variables.ts';
import type { StepContext } from '../../generator/scenario/step-protocol.ts';
import type { RunInputs } from '../../generator/run-context.ts';
import type { Plan, Scenario, Step, Extraction } from '../../plan/plan.ts';
import { describeAssertion, needsReflection } from '../../plan/steps.ts';
import type { ErrorCategory, Status, StepMeasurements } from '../../measure/measurements.ts';
import { allPhasesOf, createMeasurements } from '../../measure/merge.ts';
import { phases, type Phase } from '../../measure/phases.ts';
import type { StoredBins } from '../../measure/response-bins.ts';
import { maskFailure } from '../../secrets/mask-assertion.ts';
import { RunSecrets } from '../../secrets/run-secrets.ts';
import { noMask } from '../../secrets/traffic-mask.ts';
import { RecordingClient, type ReceivedResponse, type SentRequest } from './recording-client.ts';
import { Extractor, whyMissing } from '../../generator/scenario/response/extractor.ts';
import type { ResponseView } from '../../generator/scenario/response/response-view.ts';
import type { RecordedValue } from '../../generator/scenario/metrics/metric-sink.ts';
import { Splitter } from '../../generator/scenario/metrics/splitter.ts';
import { metricsOf } from '../../measure/extras.ts';
import { meanOf, totalOf } from '../../measure/metrics/metric-values.ts';

/** What happened in one attempt at a step. */
export interface TriedStep {
  /** Its position in the steps of its scenario. */
  readonly row: number;
  readonly name: string;
  /** More than one if redirects were followed, and none if the request could not be built. */
  readonly exchanges: { readonly request: SentRequest; response: ReceivedResponse | null }[];
  /** The messages and events that its protocol has reported. */
  readonly transcript: TranscriptEntry[];
  /** The status of its last response, such as 200 or NOT_FOUND. Absent if it has none. */
  readonly status?: Status;
  /** Its service time. Absent if it has no time. */
  readonly ms?: number;
  /** The milliseconds of each phase that the step had, added up over its redirects. Absent if it has no times. */
  readonly phases?: Readonly<Partial<Record<Phase, number>>>;
  /** Where a plain request that succeeded has ended, and the size of its response. */
  readonly bins?: StoredBins;
  readonly extracted: ExtractedValue[];
  /** Its metrics and the server's timings. Absent if it has none. */
  readonly recorded?: readonly RecordedValue[];
  /** The masked value of each written split, or null where it has none. Absent if the run would not split this attempt. */
  readonly splits?: readonly (readonly [name: string, value: string | null])[];
  /** Null if the step succeeded. */
  readonly failure: { readonly category: ErrorCategory; readonly reason: string | null } | null;
  readonly failedAssertions: readonly {
    /** Its position in the plan, from 1 on. */
    readonly number: number;
    readonly expected: string;
    readonly found: string;
  }[];
}

/**
 * Receives the events of a trial. Only step failures are already masked: mask the rest with the `mask` of the inputs,
 * which knows all secrets seen so far.
 */
export interface TrialListener extends Pick<FlowObserver, 'skips'> {
  onStep(step: TriedStep): void;
  onDecision(decision: Decision, variables: Variables): void;
  /** Called for a reply or a heartbeat. */
  onAutomatic?(entry: TranscriptEntry): void;
  /** Returns why a request must not be sent, which fails its step, or null. */
  refusalOf?(request: SentRequest): string | null;
}

/** Adds the gRPC definitions that a plan takes from its servers. Rejects with GENERATOR_FAILED, as a run does. */
export async function withDefinitions(
  plan: Plan,
  { allowMetadataAddresses, ...inputs }: RunInputs & { readonly allowMetadataAddresses: boolean },
): Promise<Plan> {
  if (!needsReflection(plan)) return plan;
  const { reflect } = await import('../../generator/protocols/grpc/reflection/reflect.ts');
  try {
    return { ...plan, protos: await reflect(plan, inputs, { allowMetadataAddresses }) };
  } catch (error) {
    throw new TuttiError('GENERATOR_FAILED', `gRPC reflection: ${messageOf(error)}`, { cause: error });
  }
}

type Attempt = Pick<TriedStep, 'exchanges' | 'transcript' | 'extracted'>;

/**
 * Runs one iteration of a scenario, a setup or a teardown with the code of the generators, think times included.
 * Reports each attempt at a step when it has ended, and each decision of the flow.
 */
export async function tryScenario(
  plan: Plan,
  scenario: Scenario,
  listener: TrialListener,
  inputs: RunInputs & { readonly allowMetadataAddresses?: boolean },
): Promise<EndedIteration> {
  const { allowMetadataAddresses = false } = inputs;
  const alone = { ...plan, scenarios: [scenario] };
  const secrets = new RunSecrets(plan, inputs.secrets, inputs.mask);
  const measurements = createMeasurements(alone);
  // Parallel steps have several attempts running at once. A redirect reuses the exchange of the previous request.
  const attempts = new Map<StepContext | Exchange, Attempt>();
  const running = new Set<Attempt>();
  // The rounds of a parallel `forEach` run the same step, but each has its own variables.
  const byVariables = new WeakMap<Variables, Map<Step, Attempt>>();
  let newest: Attempt;
  const client = new RecordingClient(plan, allowMetadataAddresses, {
    onRequest(request, exchange) {
      if (!running.has(attempts.get(exchange)!)) attempts.set(exchange, newest);
      attempts.get(exchange)!.exchanges.push({ request, response: null });
    },
    onResponse: (response, exchange) => void (attempts.get(exchange)!.exchanges.at(-1)!.response = response),
    refusalOf: (request) => listener.refusalOf?.(request) ?? null,
  });
  const splits = plan.scenarios.some(({ name }) => name === scenario.name) ? plan.splits : undefined;
  const ended = await iterateOnce({
    ...inputs,
    plan,
    scenario,
    client,
    measurements,
    platform: { allowMetadataAddresses },
    // A trial shows bodies, so it also shows the values that follow their rule.
    splitter: splits && new Splitter({ ...plan, defaultSplits: false, showBodies: true }),
    transcript: (context, entry) =>
      entry.isAutomatic ? listener.onAutomatic?.(entry) : attempts.get(context)!.transcript.push(entry),
    extractorOf: (step) =>
      new RecordingExtractor(step.extract, (found, variables) =>
        byVariables.get(variables)!.get(step)!.extracted.push(found),
      ),
    observer: {
      skips: (row) => listener.skips?.(row) === true,
      attemptBegins(context, row) {
        newest = { exchanges: [], transcript: [], extracted: [] };
        attempts.set(context, newest);
        const byStep = byVariables.get(context.variables) ?? new Map<Step, Attempt>();
        byVariables.set(context.variables, byStep.set(scenario.steps[row]!, newest));
        running.add(newest);
        // The next attempt at this step gets measurements of its own.
        const rows = measurements.scenarios[0]!.steps as StepMeasurements[];
        rows[row] = createMeasurements(alone).scenarios[0]!.steps[row]!;
      },
      attemptEnded(context, row) {
        const { measured } = context;
        const step = scenario.steps[row]!;
        const attempt = attempts.get(context)!;
        running.delete(attempt);
        // Calling `mask()` also adds the step's secrets to the trial's mask, before the listener prints the step.
        const showsSecrets = context.mask() === noMask;
        const outcome = { ...answerOf(measured), ...phasesOf(measured), ...outcomeOf(measured, step, showsSecrets) };
        listener.onStep({
          row,
          name: step.name,
          ...attempt,
          ...outcome,
          ...recordedIn(measured, plan),
          ...splitsIn(measured, splits),
        });
      },
      decided(decision, variables) {
        secrets.maskFor({ variables: variables.export(), secrets: variables.secrets(), headers: [], sent: [] });
        listener.onDecision(decision, variables);
      },
    },
  });
  return ended!;
}

function recordedIn(step: StepMeasurements, { metrics = [] }: Plan): Pick<TriedStep, 'recorded'> {
  const recorded = [...metricsOf(step)].map(([name, values]) => {
    const type = metrics.find((each) => each.name === name)?.type ?? 'time';
    const value = type === 'count' ? totalOf(values.sum) : (values.latest?.[1] ?? meanOf(values));
    return { name, type, value: values.failures?.[2] ?? value };
  });
  return recorded.length === 0 ? {} : { recorded };
}

function splitsIn(step: StepMeasurements, splits: Plan['splits']): Pick<TriedStep, 'splits'> {
  if (splits === undefined || step.requests === 0) return {};
  const valueOf = (name: string): string | null => {
    const [row] = step.splits?.get(name)?.values() ?? [];
    return row === undefined ? null : row.label || '(one of too many values)';
  };
  return { splits: splits.map(({ name }) => [name, valueOf(name)]) };
}

function answerOf({ statuses, serviceUs, responseBins }: StepMeasurements): Pick<TriedStep, 'status' | 'ms' | 'bins'> {
  const [status] = statuses.keys();
  return {
    ...(status !== undefined && { status }),
    ...(serviceUs.count > 0 && { ms: serviceUs.sum / 1_000 }),
    ...(responseBins && { bins: responseBins }),
  };
}

function phasesOf(step: StepMeasurements): Pick<TriedStep, 'phases'> {
  const phasesUs = allPhasesOf(step);
  const had = phases.flatMap((name, at) => {
    const us = phasesUs[at] ?? step.brokenPhasesUs[at];
    return us ? [[name, us.sum / 1_000] as const] : [];
  });
  return had.length === 0 ? {} : { phases: Object.fromEntries(had) };
}

function outcomeOf(
  { errors, errorReasons, failedAssertions }: StepMeasurements,
  { assertions }: Step,
  showsSecrets: boolean,
): Pick<TriedStep, 'failure' | 'failedAssertions'> {
  const [category] = errors.keys();
  return {
    failure: category === undefined ? null : { category, reason: errorReasons.get(category) ?? null },
    failedAssertions: [...failedAssertions].map(([position, { example }]) => ({
      number: position + 1,
      expected: showsSecrets
        ? describeAssertion(assertions[position]!)
        : maskFailure(assertions[position]!, example).expected,
      found: example,
    })),
  };
}

export interface ExtractedValue {
  readonly name: string;
  /** Null if the response does not have it. */
  readonly value: string | null;
  /** Why the extraction failed, unless the value was simply absent. */
  readonly problem?: string;
}

/** The extractor of the generators, which also reports what each extraction has found. */
class RecordingExtractor extends Extractor {
  readonly #single: readonly { readonly extraction: Extraction; readonly extractor: Extractor }[];
  readonly #onValue: (found: ExtractedValue, variables: Variables) => void;

  constructor(extractions: readonly Extraction[], onValue: (found: ExtractedValue, variables: Variables) => void) {
    super(extractions);
    this.#single = extractions.map((extraction) => ({ extraction, extractor: new Extractor([extraction]) }));
    this.#onValue = onValue;
  }

  override extract(view: ResponseView, variables: Variables): number {
    let failed = 0;
    for (const { extraction, extractor } of this.#single) {
      const missing = extractor.extract(view, variables);
      failed += missing;
      const { name } = extraction;
      const value = missing > 0 ? null : (variables.get(name) ?? null);
      const problem = missing > 0 ? whyMissing(extraction, view) : null;
      this.#onValue({ name, value, ...(problem !== null && { problem }) }, variables);
    }
    return failed;
  }
}
