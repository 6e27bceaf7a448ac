import { countExtra, type HasExtras } from '../../../measure/extras.ts';
import type { EffectNode } from '../../../plan/steps.ts';
import type { NameValue, Scenario } from '../../../plan/plan.ts';
import { Records } from '../metrics/records.ts';
import type { NextRow } from '../runner-interface.ts';
import { RowReads } from '../sent/scenario-recorder.ts';
import type { StepContext } from '../step-protocol.ts';
import type { UserState } from '../users/user-state.ts';
import type { ScenarioData } from '../values/data-source.ts';
import { compileSet, evaluateBetweenSteps } from '../values/expressions.ts';
import { pauseBeforeGivingUpMs } from '../values/pause.ts';
import type { Decision, Failure } from './observer.ts';

/** What an effect may use of the strand that runs it. */
export interface EffectHost extends Pick<StepContext, 'variables' | 'metricSink'> {
  readonly state: UserState;
  readonly iteration: {
    readonly scenario: { readonly data: ScenarioData; readonly measured: HasExtras };
    readonly nextRow: NextRow | undefined;
  };
  decided(decision: Decision): void;
  /** Calls `resume` on the runner's next turn, and leaves the wait out of all measured times. */
  endWait(sinceMs: number, resume: (nowMs: number) => void): void;
  proceed(nowMs: number): void;
  failBetweenSteps(failure: Failure, ownThinkMs: number, nowMs: number): void;
}

/** Runs a step that sends nothing. It calls `proceed` or `failBetweenSteps`, now or later. */
export type Effect = (strand: EffectHost, nowMs: number) => void;

/** Compiles an entry of plan/effects.ts. A failure counts for the step at `row`. */
export function compileEffect(node: EffectNode, row: number, scenario: Scenario): Effect {
  switch (node.type) {
    case 'set':
      return setVariables(node.values, row);
    case 'nextRow':
      return takeRow(scenario.sets!.indexOf(node.set), row);
    case 'record':
      return recordMetrics(new Records(node.values));
    case 'clearCookies':
      return clearCookies;
  }
}

function setVariables(values: readonly NameValue[], row: number): Effect {
  const [assign, names] = [compileSet(values), values.map(({ name }) => name)];
  return (strand, nowMs) => {
    const { variables } = strand;
    if (evaluateBetweenSteps(assign, variables) !== true)
      return strand.failBetweenSteps(
        { row, category: 'template_error', reason: `set: ${variables.problem}` },
        0,
        nowMs,
      );
    strand.decided({ type: 'set', names });
    strand.proceed(nowMs);
  };
}

/** `position` is that of the set in `sets` of the scenario. */
function takeRow(position: number, step: number): Effect {
  const setRow = (strand: EffectHost, row: number | null, nowMs: number): void => {
    const { iteration, variables } = strand;
    const set = iteration.scenario.data.sets[position]!;
    if (row === null) {
      countExtra(iteration.scenario.measured, 'withoutRow');
      const failure = { row: step, category: 'template_error', reason: set.noRow } as const;
      return strand.failBetweenSteps(failure, pauseBeforeGivingUpMs, nowMs);
    }
    set.setRow(row, variables);
    if (variables.listener instanceof RowReads) variables.listener = variables.listener.withRow(set, row);
    strand.decided({ type: 'row', set: set.name, row, names: set.variables });
    strand.proceed(nowMs);
  };
  return (strand, sinceMs) => {
    // A wait for a unique row is not the target's time, so it is left out like the wait for a token.
    const row = strand.iteration.nextRow!(position, (late) =>
      strand.endWait(sinceMs, (nowMs) => setRow(strand, late, nowMs)),
    );
    if (row !== undefined) setRow(strand, row, sinceMs);
  };
}

function recordMetrics(records: Records): Effect {
  return (strand, nowMs) => {
    records.run(strand.metricSink(), strand.variables);
    strand.proceed(nowMs);
  };
}

function clearCookies(strand: EffectHost, nowMs: number): void {
  strand.state.clearCookies();
  strand.decided({ type: 'effect', words: 'clear cookies' });
  strand.proceed(nowMs);
}
