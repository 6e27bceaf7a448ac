import { noStatus } from '../../../measure/statuses.ts';
import type { Value } from '../../../syntax/expression/values.ts';
import type { CallOutcome } from '../../code/thread-messages.ts';
import { PhaseClock } from '../../http/phase-clock.ts';
import type { Response } from '../../response.ts';
import type { StepContext } from '../../scenario/step-protocol.ts';
import type { ExamplePicker } from '../request/example-picker.ts';
import type { ThresholdWatch } from '../request/threshold-watch.ts';
import { TimedStep } from '../request/timed-step.ts';

const noPhases = new PhaseClock();
const noRequest = { headers: [] };

/** Records a call with `measured: true`. Its service time is the time in which it waited, and the rest is lateness. */
export class MeasuredCall extends TimedStep {
  sentAtMs = 0;
  protected readonly phases = noPhases;
  protected readonly request = noRequest;
  protected readonly fedAtMs = null;

  constructor(context: StepContext, watch: ThresholdWatch | null, picker: ExamplePicker | null) {
    super(watch);
    this.begin(context, picker, context.plannedMs);
  }

  end(outcome: CallOutcome, nowMs: number): void {
    const { context } = this;
    this.sentAtMs = Math.max(this.plannedMs, nowMs - outcome.waitedMs);
    this.recordEnd();
    if ('reason' in outcome) {
      const category = outcome.isTimeout ? 'timeout_error' : 'code_error';
      this.recordError(category, nowMs);
      return context.end(category, outcome.reason, nowMs);
    }
    const response = responseOf(outcome.value);
    const failure = context.judge(response, nowMs - this.plannedMs, null, nowMs);
    this.recordResponse(response, failure, nowMs);
    context.end(failure, '', nowMs);
  }
}

const responseOf = ({ text }: Value): Response => ({
  status: noStatus,
  headers: () => [],
  bodyText: () => text,
  isBodyCut: false,
  bodyProblem: null,
});
