import { hidden, type Scenario, type TrafficMask } from '../../load/plans.ts';
import type {
  Decision,
  EndedIteration,
  TranscriptEntry,
  TrialListener,
  TriedStep,
  Variables,
} from '../../load/trial.ts';
import { formatCounted } from '../../lib/text/format-number.ts';
import type { Colors } from '../../report/text/layout.ts';
import { describeDecision, describeStep, describeAutomatic, describeTraffic, summarizeStep } from './try-text.ts';

/** These decisions explain when a step runs and with which data, so they are printed even without `--verbose`. */
const mainDecisions = new Set<Decision['type']>([
  'flow',
  'row',
  'thinkTime',
  'recorded',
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
    const describe = this.#isVerbose ? describeStep : summarizeStep;
    this.#print(describe(step, this.#scenario, this.#mask, this.#colors));
  }

  onAutomatic(entry: TranscriptEntry): void {
    // The only such entry that comes from the target is an early end.
    if (this.#isVerbose || entry.direction === 'received') this.#print(describeAutomatic(entry, this.#mask));
  }

  onDecision(decision: Decision, variables: Variables): void {
    const { onStart, finally: atEnd, onStop } = this.#scenario;
    if (decision.type === 'flow' && !onStart && !atEnd && !onStop) return;
    if (decision.type === 'continued') this.#continued++;
    if (this.#isVerbose || mainDecisions.has(decision.type))
      this.#print([describeDecision(decision, this.#scenario, variables, this.#mask, this.#colors)]);
    if (decision.type !== 'failed') return;
    const { row, isAfterInnerSteps } = decision.failure;
    if (!isAfterInnerSteps) this.#failedBetweenSteps = true;
    else if (!this.#isVerbose) this.#print(describeTraffic(this.#tried.get(row)!, this.#mask));
  }

  /** Returns the line that ends the iteration. */
  summary({ failure }: EndedIteration): string {
    const { name, steps } = this.#scenario;
    if (failure === null)
      return `${name}: succeeded${this.#continued === 0 ? '' : `, with ${formatCounted(this.#continued, 'failed step')}`}`;
    const rest = steps.filter((_, row) => row >= failure.row && !this.#tried.has(row)).length;
    const unsent = rest === 0 ? '' : `, so ${formatCounted(rest, 'later step')} did not run`;
    return `${name}: FAILED${this.#failedBetweenSteps ? '' : ` in step ${failure.row + 1}`}${unsent}`;
  }

  #print(lines: readonly string[]): void {
    this.hasHidden ||= lines.some((line) => line.includes(hidden));
    for (const line of lines) console.log(line);
  }
}
