import {
  type Decision,
  doubtsAboutTrial,
  type EndedIteration,
  type TranscriptEntry,
  type TrialListener,
  type TriedStep,
  type Variables,
} from '../../load/trial.ts';
import type { Scenario } from '../../load/plan/plan.ts';
import { hidden } from '../../load/secrets/known-values.ts';
import type { TrafficMask } from '../../load/secrets/traffic-mask.ts';
import { formatCounted } from '../../lib/text/format-number.ts';
import type { Colors } from '../../report/text/layout.ts';
import {
  describeDecision,
  describeStep,
  describeAutomatic,
  describeTraffic,
  lacksValue,
  summarizeStep,
} from './try-text.ts';

/** These decisions explain when a step runs and with which data, so they are printed even without `--verbose`. */
const mainDecisions = new Set<Decision['type']>([
  'flow',
  'row',
  'thinkTime',
  'recorded',
  'effect',
  'resources',
  'call',
  'if',
  'forEach',
  'retry',
  'continued',
  'failed',
]);

/** Prints one iteration of `tutti try` as it happens. */
export class TryPrinter implements TrialListener {
  hasHidden = false;
  readonly #scenario: Scenario;
  readonly #mask: TrafficMask;
  readonly #colors: Colors;
  readonly #isVerbose: boolean;
  /** The latest attempt at each step that has run, by its row. */
  readonly #tried = new Map<number, TriedStep>();
  /** The rows whose response was shown for a missing value. A loop shows only the first such response. */
  readonly #explained = new Set<number>();
  /** The latest step, if its response has not been shown. */
  #unshown: TriedStep | null = null;
  #continued = 0;
  #failedBetweenSteps = false;

  constructor(scenario: Scenario, mask: TrafficMask, colors: Colors, isVerbose: boolean) {
    this.#scenario = scenario;
    this.#mask = mask;
    this.#colors = colors;
    this.#isVerbose = isVerbose;
  }

  onStep(step: TriedStep): void {
    this.#tried.set(step.row, step);
    if (step.failure !== null && this.#scenario.steps[step.row]!.kind === 'resources') this.#continued++;
    const describe = this.#isVerbose ? describeStep : summarizeStep;
    this.#print(describe(step, this.#scenario, this.#mask, this.#colors));
    this.#unshown = this.#isVerbose || step.failure !== null ? null : step;
    if (!lacksValue(step) || this.#explained.has(step.row)) return;
    this.#explained.add(step.row);
    this.#showLatestResponse();
  }

  onAutomatic(entry: TranscriptEntry): void {
    // The only such entry that comes from the target is an early end.
    if (this.#isVerbose || entry.direction === 'received') this.#print(describeAutomatic(entry, this.#mask));
  }

  onDecision(decision: Decision, variables: Variables): void {
    const { onStart, finally: atEnd, onStop } = this.#scenario;
    if (decision.type === 'flow' && !onStart && !atEnd && !onStop) return;
    if (decision.type === 'continued') this.#continued++;
    // A loop whose condition never held, or an expression that failed, usually read a value of the latest response.
    if (decision.type === 'failed' && !decision.failure.isAfterInnerSteps && this.#unshown?.extracted.length)
      this.#showLatestResponse();
    if (this.#isVerbose || mainDecisions.has(decision.type))
      this.#print([describeDecision(decision, this.#scenario, variables, this.#mask, this.#colors)]);
    if (decision.type !== 'failed') return;
    const { row, isAfterInnerSteps } = decision.failure;
    if (!isAfterInnerSteps) this.#failedBetweenSteps = true;
    else if (!this.#isVerbose) this.#print(describeTraffic(this.#tried.get(row)!, this.#mask));
  }

  /** Returns a sentence for each page at which steps ended although they asked for different ones. */
  doubts(): readonly string[] {
    const steps = this.#scenario.steps.map((step, row) => {
      const method = this.#tried.get(row)?.exchanges[0]?.request.method;
      return step.kind === 'request' && method !== undefined ? { ...step, method } : step;
    });
    return doubtsAboutTrial({ ...this.#scenario, steps }, (row) => this.#tried.get(row)?.bins);
  }

  /** Returns the line that ends the iteration. */
  summary({ failure }: EndedIteration): string {
    const { name, steps } = this.#scenario;
    if (failure === null) {
      const failed = this.#continued === 0 ? '' : `, with ${formatCounted(this.#continued, 'failed step')}`;
      return `${name}: succeeded${failed}${this.doubts().length > 0 ? ', but may have got the wrong page' : ''}`;
    }
    const rest = steps.filter(
      ({ kind }, row) => kind !== 'resources' && row >= failure.row && !this.#tried.has(row),
    ).length;
    const unsent = rest === 0 ? '' : `, so ${formatCounted(rest, 'later step')} did not run`;
    return `${name}: FAILED${this.#failedBetweenSteps ? '' : ` in step ${failure.row + 1}`}${unsent}`;
  }

  #showLatestResponse(): void {
    if (this.#unshown !== null) this.#print(describeTraffic(this.#unshown, this.#mask));
    this.#unshown = null;
  }

  #print(lines: readonly string[]): void {
    this.hasHidden ||= lines.some((line) => line.includes(hidden));
    for (const line of lines) console.log(line);
  }
}
