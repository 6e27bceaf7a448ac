import { setImmediate as nextTurn } from 'node:timers/promises';
import { withoutData } from '../load/plan/found-rows.ts';
import { Outbox } from './agent/outbox.ts';
import { decodeInterval, encodeInterval } from './state/agent-messages.ts';
import type { CommandBody } from './state/commands.ts';
import { encodeCommand } from './state/reducer/reducer.ts';
import { agentKey, type AgentRef, type Run } from './state/state.ts';
import { IntervalCollector } from './coordinator/controllers/interval-collector.ts';
import { mergeBatch } from './coordinator/controllers/merge-batch.ts';
import type { Clock } from '../lib/clock.ts';
import { invariant } from '../lib/invariant.ts';
import type { Plan } from '../load/plan/plan.ts';
import { newestRules } from '../load/result/compat/counting-rules.ts';
import { createReplicatedState } from './replicated-state.ts';
import { sampleIntervals } from '../load/running.ts';

const name = 'warm-up';
const agent: AgentRef = { node: name, session: name, region: '' };
/** How many intervals the warm-up sends. The first has the largest effect, because it compiles the codecs. */
const intervals = 10;
/** Enough for a typical plan, even on a busy machine. */
const maxMs = 300;
/** The same code handles every step, so a few are enough. Hundreds would block the main thread for 90 ms at a time. */
const maxSteps = 10;
const ownLoad = { load: { model: 'rps', ratePerSecond: 1 }, durationMs: intervals * 1_000 } as const;
const oneEachTurn = { run: <Result>(work: () => Result): Promise<Result> => nextTurn().then(work) };

/**
 * Sends a few made-up intervals of the plan through every step from a generator to the replicated state, and discards
 * the result, so that the code is compiled before the run starts. The first interval of a process takes 63 ms of
 * processor time and the tenth 4 ms (`test/bench/first-interval.ts`). Without the warm-up, the generators on the same
 * machine would lack that time in the first second of a run, because their priority is lower. The function pauses
 * between the steps, so that heartbeats are not delayed. Resolves with the number of intervals that were counted.
 */
export async function warmUpIntervals(given: Plan, clock: Clock): Promise<number> {
  const { scenarios, ...rest } = withoutData(given);
  // Use a fixed load and duration, because a plan whose load was changed during the run cannot be submitted.
  const plan = {
    ...rest,
    ...ownLoad,
    scenarios: scenarios
      .slice(0, 1)
      .map(({ load: _load, workers: _workers, ...first }) => ({ ...first, steps: first.steps.slice(0, maxSteps) })),
  };
  const replica = createReplica();
  const endMs = clock.nowMs() + maxMs;
  for (const command of untilStarted(plan)) await replica.commit(command);
  const intervalsOf = sampleIntervals(plan, agentKey(agent));
  const collector = new IntervalCollector();
  for (let number = 0; number < intervals && clock.nowMs() < endMs; number++) {
    const outbox = new Outbox();
    for (const interval of intervalsOf(number)) outbox.add(interval);
    const { texts } = outbox.head()!;
    const message = encodeInterval({ runId: name, agent, start: null, generators: 1, isEnding: false }, texts);
    await nextTurn();
    collector.take(decodeInterval(message), message.length, clock.nowMs());
    await nextTurn();
    const run = replica.run();
    const { commands } = await mergeBatch(run, collector.next(run, 1), oneEachTurn);
    for (const command of commands) await replica.commit(command);
  }
  return replica.run().agents[0]?.intervals ?? 0;
}

/** Creates a replicated state of its own, which receives each command in its encoded form, as from the log. */
function createReplica(): { commit(body: CommandBody): Promise<void>; run(): Run } {
  const replica = createReplicatedState();
  const term = 1;
  return {
    async commit(body) {
      const data = encodeCommand({ ...body, term });
      await nextTurn();
      const result = replica.stateMachine.apply(data, { index: 1, term });
      invariant(result.ok, `the warm-up was refused: ${result.ok ? '' : result.message}`);
      await nextTurn();
    },
    run: () => replica.state().run!,
  };
}

function untilStarted(plan: Plan): readonly CommandBody[] {
  const runId = name;
  const labels = { planText: '', planHash: name, submissionId: name, submittedAtUnixMs: 0 };
  const acknowledgement = { agent, attempt: 1, outcome: { ok: true, generators: 1 } } as const;
  const start = { leader: name, term: 1, leaderMs: 0 };
  return [
    { kind: 'submitRun', runId, ...labels, source: null, plan, rules: newestRules, expected: [agent], missing: [] },
    { kind: 'acknowledge', runId, acknowledgement },
    { kind: 'scheduleStart', runId, start, startedAtUnixMs: 0, slots: [agentKey(agent)], horizonMs: 1_500 },
    { kind: 'markRunning', runId },
    { kind: 'extendHorizon', runId, horizonMs: 3_000, runMs: 1_000 },
  ];
}
