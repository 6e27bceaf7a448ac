import assert from 'node:assert/strict';
import type { CreateCore } from '../world/node.ts';
import { Random } from '../world/random.ts';
import { WholeCluster } from './cluster.ts';
import type { CreateSessions } from './machine.ts';
import { Operator } from './operator.ts';
import { SessionClients } from './session-clients.ts';
import { heal, strike } from './strike.ts';

/** In virtual time: faults, then healing, which lasts longer than any call may take. */
const faultsMs = 8_000;
const healedWithinMs = 30_000;
const restoreEveryMs = 50;

/**
 * Runs members under all faults that the seed draws, then heals them and requires that they reach the same state.
 * Rejects with an AssertionError.
 */
export async function simulate(
  seed: number,
  createSessions?: CreateSessions,
  createCore?: CreateCore,
): Promise<WholeCluster> {
  const cluster = new WholeCluster(seed, seed % 4 === 0 ? 5 : 3, createSessions, createCore);
  const clients = new SessionClients(cluster);
  const { world } = cluster;
  const { random } = world;
  // Not awaited, because a disk needs the time that passes below.
  for (const id of cluster.ids) void cluster.boot(id);
  const every = (ms: number, act: () => void, by: Pick<Random, 'between'> = random): void => {
    world.after(by.between(0, 2 * ms), () => {
      if (world.nowMs > faultsMs) return;
      if (cluster.alive.length > 0) act();
      every(ms, act, by);
    });
  };
  every(15, () => cluster.propose());
  every(60, () => cluster.read());
  every(15, () => clients.act());
  const strikeRandom = new Random(seed, 'strikes');
  every(cluster.faults.strikeMeanMs, () => strike(cluster, strikeRandom), strikeRandom);
  const operatorRandom = new Random(seed, 'operator');
  const operator = new Operator(cluster, operatorRandom);
  const isLeftAlone = operatorRandom.chance(0.5);
  if (!isLeftAlone) every(operatorRandom.between(20, 300), () => operator.act(), operatorRandom);
  await world.run(() => world.nowMs > faultsMs, faultsMs + 1_000);
  cluster.isHealed = true;
  for (const id of cluster.ids) {
    heal(cluster, id);
    void cluster.boot(id);
  }
  const restore = (): void => {
    operator.restore();
    world.after(restoreEveryMs, restore);
  };
  restore();
  const unanswered = (): string[] => cluster.pending.of(cluster.alive);
  const isOver = (): boolean => isWhole(cluster) && unanswered().length === 0;
  const hasRecovered = await world.run(isOver, world.nowMs + healedWithinMs);
  assert.equal(cluster.failures[0], undefined, cluster.failures[0]);
  assert.deepEqual(unanswered(), [], 'every call of a living member ends');
  assert.ok(hasRecovered, `it recovers once healed: ${describe(cluster)}`);
  return cluster;
}

/** Whether all members run and vote, one leads, and all have applied the same. */
function isWhole({ ids, alive }: WholeCluster): boolean {
  const statuses = alive.map(({ consensus }) => consensus!.status());
  if (statuses.length < ids.length || statuses.filter(({ leading }) => leading).length !== 1) return false;
  const membership = statuses.find(({ leading }) => leading)!.membership!;
  if (membership.outgoing !== null || membership.voters.length < ids.length) return false;
  return new Set(statuses.map(({ appliedIndex, leaderId }) => `${appliedIndex} ${leaderId}`)).size === 1;
}

function describe({ alive }: WholeCluster): string {
  const statuses = alive.map(({ consensus }) => consensus!.status());
  return statuses
    .map(({ nodeId, role, term, appliedIndex, lastIndex, membership }) => {
      const voters = membership?.voters.map(({ id }) => id).join() ?? 'nobody';
      return `${nodeId} is ${role} of term ${term} at ${appliedIndex}/${lastIndex}, where ${voters} vote`;
    })
    .join('; ');
}

export function check(cluster: WholeCluster): void {
  const [applied, ...others] = cluster.alive.map(({ machine }) => machine.applied);
  for (const other of others) assert.deepEqual(other, applied, 'all apply the same');
  const all = new Set(applied);
  const isRepeated = (command: string): boolean => cluster.repeatedRequests.some((body) => body.includes(command));
  assert.equal(all.size, applied!.length, 'none is applied twice');
  for (const { kind, command } of cluster.outcomes) {
    assert.ok(kind !== 'acknowledged' || all.has(command), `acknowledged and lost: ${command}`);
    if (kind !== 'refused' || !all.has(command)) continue;
    assert.ok(isRepeated(command), `refused and applied: ${command}`);
  }
}
