import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { roll } from '../../../../infra/src/cloud/commands/roll.ts';
import { CloudFailure } from '../../../../infra/src/failure.ts';
import { allOf, fakeContext, healthOf, machine } from '../../../support/cloud/fake-context.ts';
import { FakeNodes } from '../../../support/cloud/fake-nodes.ts';
import { stackOutputs } from '../../../support/cloud/outputs.ts';

const options = { yes: true, timeout: '60', up: false };
let nodes: FakeNodes;
beforeEach(async () => {
  nodes = await FakeNodes.start(Object.fromEntries(stackOutputs.nodes.map(({ id, instance }) => [instance, id])));
});
afterEach(() => nodes.stop());

describe('roll', () => {
  it('restarts one machine after the other, the leader last, and closes all tunnels', async () => {
    const { context, done, results } = fakeContext({ tunnels: nodes.tunnels });
    expect(await roll.run(context, [], options)).toBe(0);
    // The leader is europe-west1-1.
    const order = ['asia-east1', 'us-east1', 'europe-west1'].map((region) => `tutti-dev-${region}-1`);
    expect(done).toEqual(order.flatMap((name) => [`stop ${name}`, `start ${name}`]));
    expect(results[0]!.lines).toEqual(['all 3 nodes are back and have caught up']);
    expect(nodes.open).toBe(0);
  });

  it('restarts the current leader last, even if the leader changes meanwhile', async () => {
    const { context, done } = fakeContext({
      tunnels: nodes.tunnels,
      compute: {
        start: ({ instance }) => {
          done.push(`start ${instance}`);
          // The first node to return reports another leader.
          for (const { id } of stackOutputs.nodes) nodes.health.set(id, healthOf(id, { leader_id: 'us-east1-1' }));
          return Promise.resolve();
        },
      },
    });
    await roll.run(context, [], options);
    const started = done.filter((one) => one.startsWith('start'));
    expect(started).toEqual(['asia-east1', 'europe-west1', 'us-east1'].map((region) => `start tutti-dev-${region}-1`));
  });

  it('leaves a stopped stack alone, because its machines get the change when they start', async () => {
    const machines = () => allOf(stackOutputs.nodes.map(({ instance, zone }) => machine(instance, zone, 'TERMINATED')));
    const { context, done, results } = fakeContext({ compute: { machines } });
    expect(await roll.run(context, [], { ...options, up: true })).toBe(0);
    expect([done, results[0]!.value]).toEqual([['up'], { rolled: [] }]);
  });

  it('updates the stack first, unless --no-up is given', async () => {
    const { context, done } = fakeContext({ tunnels: nodes.tunnels });
    await roll.run(context, [], { ...options, up: true });
    expect(done[0]).toBe('up');
  });

  it('does not stop the next machine before the last node is back, connected and caught up', async () => {
    const behind = healthOf('asia-east1-1', { applied_index: 4 });
    const apart = healthOf('asia-east1-1', { cluster_formed: false });
    for (const state of [behind, apart, null]) {
      const { context, done } = fakeContext({
        tunnels: nodes.tunnels,
        compute: { start: () => Promise.resolve(void nodes.health.set('asia-east1-1', state)) },
      });
      const failure: unknown = await roll.run(context, [], options).catch((thrown: unknown) => thrown);
      expect(failure).toBeInstanceOf(CloudFailure);
      expect((failure as CloudFailure).exitCode).toBe(122);
      expect((failure as CloudFailure).message).toContain('waited 60 s for asia-east1-1 to be back');
      expect(done).toEqual(['stop tutti-dev-asia-east1-1']);
      expect(nodes.open).toBe(0);
      nodes.health.set('asia-east1-1', healthOf('asia-east1-1'));
    }
  });

  it('continues once the node has caught up', async () => {
    let asked = 0;
    const { context, done } = fakeContext({
      tunnels: nodes.tunnels,
      compute: {
        start: ({ instance }) => {
          done.push(instance);
          if (done.length === 1) nodes.health.set('asia-east1-1', healthOf('asia-east1-1', { applied_index: 9 }));
          return Promise.resolve();
        },
        stop: () => Promise.resolve(undefined),
      },
      pause: () => {
        asked += 1;
        nodes.health.set('asia-east1-1', healthOf('asia-east1-1'));
        return Promise.resolve();
      },
    });
    await roll.run(context, [], options);
    expect(asked).toBe(1);
    expect(done).toHaveLength(3);
  });

  it('stops no machine if a node is missing or a run is in progress', async () => {
    const { context, done } = fakeContext({ tunnels: nodes.tunnels });
    nodes.run = { runId: 'run-1', state: 'running' };
    await expect(roll.run(context, [], options)).rejects.toThrow('run-1 is in progress');
    for (const { id } of stackOutputs.nodes) nodes.health.set(id, healthOf(id, { cluster_formed: false }));
    await expect(roll.run(context, [], options)).rejects.toThrow('nodes are missing from the cluster');
    expect(done).toEqual([]);
  });

  it('restarts machines during a run with --during-run', async () => {
    const { context, done } = fakeContext({ tunnels: nodes.tunnels });
    nodes.run = { runId: 'run-1', state: 'running' };
    await roll.run(context, [], { ...options, duringRun: true });
    expect(done).toHaveLength(6);
  });

  it('changes nothing without tunnels', async () => {
    const { context, done } = fakeContext({
      tunnels: { ...nodes.tunnels, unavailableReason: () => Promise.resolve('gcloud was not found') },
    });
    await expect(roll.run(context, [], options)).rejects.toThrow('gcloud was not found');
    expect(done).toEqual([]);
  });
});
