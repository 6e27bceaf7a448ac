import { hidden } from '../../load/secrets/known-values.ts';
import type { EndedIteration } from '../../load/generator/single-iteration.ts';
import type { Decision } from '../../load/generator/scenario/flow/observer.ts';
import type { Variables } from '../../load/generator/scenario/values/variables.ts';
import type { Scenario } from '../../load/plan/plan.ts';
import type { TrafficMask } from '../../load/secrets/traffic-mask.ts';
import { formatCounted } from '../../lib/text/format-number.ts';
import type { Colors } from '../../report/text/layout.ts';
import type { TrialListener, TriedStep } from '../../load/run/trial/try-scenario.ts';
import { describeDecision, describeStep, describeAutomatic } from './try-text.ts';
import type { TranscriptEntry } from '../../load/generator/protocols/protocol-parts.ts';

/** Prints one iteration of `tutti try` as it happens. */
export class TryPrinter implements TrialListener {
  hasHidden = false;
  readonly #scenario: Scenario;
  readonly #mask: TrafficMask;
  readonly #colors: Colors;
  readonly #rowsThatRan = new Set<number>();
  #continued = 0;
  #failedBetweenSteps = false;

  constructor(scenario: Scenario, mask: TrafficMask, colors: Colors) {
    this.#scenario = scenario;
    this.#mask = mask;
    this.#colors = colors;
  }

  onStep(step: TriedStep): void {
    this.#rowsThatRan.add(step.row);
    for (const line of describeStep(step, this.#scenario, this.#mask, this.#colors)) this.#print(line);
  }

  onAutomatic(entry: TranscriptEntry): void {
    for (const line of describeAutomatic(entry, this.#mask)) this.#print(line);
  }

  onDecision(decision: Decision, variables: Variables): void {
    if (decision.type === 'continued') this.#continued++;
    if (decision.type === 'failed') this.#failedBetweenSteps = true;
    this.#print(describeDecision(decision, this.#scenario, variables, this.#mask, this.#colors));
  }

  /** Returns the line that ends the iteration. */
  summary({ failure }: EndedIteration): string {
    const { name, steps } = this.#scenario;
    if (failure === null)
      return `${name}: succeeded${this.#continued === 0 ? '' : `, with ${formatCounted(this.#continued, 'failed step')}`}`;
    const rest = steps.filter((_, row) => row >= failure.row && !this.#rowsThatRan.has(row)).length;
    const unsent = rest === 0 ? '' : `, so ${formatCounted(rest, 'later step')} did not run`;
    return `${name}: FAILED${this.#failedBetweenSteps ? '' : ` in step ${failure.row + 1}`}${unsent}`;
  }

  #print(line: string): void {
    this.hasHidden ||= line.includes(hidden);
    console.log(line);
  }
}
