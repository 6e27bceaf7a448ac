import { describe, expect, it } from 'vitest';
import { changeLoadAsLeader } from '../../../node/src/cluster/coordinator/leader-runs.ts';
import { TuttiError } from '../../../node/src/lib/errors.ts';
import { agentKey } from '../../../node/src/cluster/state/state.ts';
import { reportInput } from '../../../node/src/cluster/state/views.ts';
import { buildReport } from '../../../node/src/load/aggregate/build-report.ts';
import type { RunReport } from '../../../node/src/load/result/schema/report.ts';
import { checkFinished } from './checks.ts';
import { faults, stop, strike } from './faults.ts';
import { closedPlanText, planText, SimulatedCluster, withStages } from './simulated-cluster.ts';
import { byDepth } from '../../support/depth.ts';

interface Simulated {
  readonly sim: SimulatedCluster;
  readonly victims: readonly string[];
  readonly leaderWasHit: boolean;
}

/**
 * Simulates one cluster and one run, with random faults on at most a minority of the nodes. Half of the faults hit the
 * node that leads at the start.
 */
async function simulate(seed: number): Promise<Simulated> {
  const size = seed % 3 === 0 ? 5 : 3;
  // With the far horizon of slow timings, a node that shuts down has to hand over its stripe.
  const isFar = seed % 4 === 1;
  const sim = new SimulatedCluster(seed, size, isFar ? 2_000 : 300);
  const { random } = sim.world;
  await sim.untilFormed();
  const seconds = Math.floor(random.between(5, 11));
  const amount = Math.floor(random.between(15, 60));
  const textOf = seed % 5 === 4 ? closedPlanText : planText;
  // Half of the loads change over time.
  const loadOf = (most: number, length: number): string =>
    most % 2 === 0 ? withStages(textOf(most, length), length) : textOf(most, length);
  await sim.submit(loadOf(amount, seconds), random.pick([...sim.nodes.keys()]));
  const victims: string[] = [];
  while (victims.length < (size - 1) / 2) {
    const leader = sim.leader()?.id;
    const id = leader !== undefined && random.chance(0.5) ? leader : random.pick([...sim.nodes.keys()]);
    if (!victims.includes(id)) victims.push(id);
  }
  let leaderWasHit = false;
  for (const victim of victims) {
    // Sometimes strikes again before the node has recovered: two stripe tables in quick succession, a node that flaps.
    for (let times = random.chance(0.4) ? random.between(2, 5) : 1; times >= 1; times--) {
      const fault = isFar && random.chance(0.5) ? 'end' : random.pick(faults);
      const lastsMs = random.between(20, random.chance(0.3) ? 400 : 6_000);
      sim.world.after(random.between(0, (seconds + 3) * 1_000), () => {
        leaderWasHit ||= sim.leader()?.id === victim;
        strike(sim, victim, fault, lastsMs);
      });
    }
  }
  for (let times = random.chance(0.3) ? random.between(1, 4) : 0; times >= 1; times--) {
    sim.world.after(random.between(0, seconds * 1_000), () => sim.cluster.depose());
  }
  for (let times = random.chance(0.4) ? random.between(1, 4) : 0; times >= 1; times--) {
    const [atMs, toAmount, toSeconds] = [
      random.between(0, seconds * 1_000),
      random.between(5, 120),
      random.between(2, 12),
    ];
    sim.world.after(atMs, () => changeLoad(sim, loadOf(Math.floor(toAmount), Math.floor(toSeconds))));
  }
  if (random.chance(0.25)) sim.world.after(random.between(0, seconds * 1_000), () => stop(sim));
  expect(await sim.untilOver(), `the run never ended: ${JSON.stringify(sim.leader()?.id)}`).toBe(true);
  return { sim, victims, leaderWasHit };
}

/** Asks the current leader to change the load. It may refuse, or lose the leadership. */
function changeLoad(sim: SimulatedCluster, text: string): void {
  const context = sim.leader()?.runtime.leading() ?? null;
  if (context === null) return;
  const submission = { planText: text, submissionId: `changed-${sim.world.nowMs}` };
  changeLoadAsLeader(context, submission).catch((error: unknown) => {
    if (!(error instanceof TuttiError)) sim.bugs.push(error);
  });
}

const seeds = Number(process.env['SEEDS'] ?? byDepth({ quick: 5, all: 50, soak: 1_000 }));
const first = Number(process.env['FIRST_SEED'] ?? 1);

describe('a run with faults on a minority of the nodes', () => {
  it(`counts every interval once, fires no arrival twice and accounts for every iteration, for ${seeds} seeds`, async () => {
    const seen = {
      leaderHit: 0,
      stripesChanged: 0,
      rejoined: 0,
      stopped: 0,
      lost: 0,
      notFired: 0,
      abortedEarly: 0,
      loadChanged: 0,
      handedOver: 0,
    };
    for (let seed = first; seed < first + seeds; seed++) {
      try {
        const { sim, victims, leaderWasHit } = await simulate(seed);
        if (endedBeforeTheStart(sim)) {
          seen.abortedEarly++;
          continue;
        }
        const { run, report } = checkFinished(sim);
        if (!wasStoppedUnheard(sim, report)) checkUntouched(report, victims);
        seen.leaderHit += Number(leaderWasHit);
        seen.stripesChanged += Number(run.tables.length > 1);
        seen.rejoined += Number(run.changes.some((change) => change.reason.includes('joined')));
        seen.loadChanged += Number(report.loadChanges.length > 0);
        seen.handedOver += Number(run.tables.some(({ isHandOver }) => isHandOver));
        seen.stopped += Number(report.run.ended === 'stopped');
        seen.lost += Number(report.books.lost > 0);
        seen.notFired += Number(report.books.notFired > 0);
      } catch (error) {
        throw new Error(`seed ${seed}: ${(error as Error).message}`, { cause: error });
      }
    }
    // A simulation in which nothing happens proves nothing.
    if (seeds >= 100) for (const [what, times] of Object.entries(seen)) expect(times, what).toBeGreaterThan(0);
  });
});

/**
 * Whether the run was stopped by this test, or no node is left that heard the start, because the leader was lost at
 * that moment or soon after.
 */
function endedBeforeTheStart(sim: SimulatedCluster): boolean {
  expect(sim.bugs).toEqual([]);
  const { phase, horizonMs } = sim.run([...sim.nodes.keys()][0]!)!;
  if (phase.name !== 'aborted') return false;
  const { books } = buildReport(reportInput(sim.run([...sim.nodes.keys()][0]!)!));
  expect(books.balanced, JSON.stringify(books)).toBe(true);
  if (phase.reason === 'stopped') {
    expect(sim.witness.firedBy.size, 'fired, of a run that was aborted as not begun').toBe(0);
    return true;
  }
  const alive = new Set([...sim.nodes.values()].map((node) => agentKey(node.self)));
  const firedByOthers = [...sim.witness.firedBy.values()].flat().every((slot) => !alive.has(slot));
  return phase.reason.endsWith('knows when the run began') && phase.endMs === horizonMs && firedByOthers;
}

/** Whether no node heard the start before its leader was lost, and a stop came before the abort that follows from this. */
function wasStoppedUnheard(sim: SimulatedCluster, { run }: RunReport): boolean {
  const messages = new Set(sim.lines.map(({ message }) => message));
  const isUnheard = messages.has('a node did not return the run time; retrying') && sim.witness.startedMs.size === 0;
  return run.ended === 'stopped' && isUnheard;
}

/**
 * Checks that a node without faults loses nothing, whatever happened to the others and however often the leader
 * changed.
 */
function checkUntouched(report: RunReport, victims: readonly string[]): void {
  for (const node of report.nodes) {
    if (victims.includes(node.node)) continue;
    expect(node, `node ${node.node} was not touched`).toMatchObject({ state: 'finished', lost: null });
  }
}
