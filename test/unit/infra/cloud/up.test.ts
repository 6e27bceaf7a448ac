import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { destroy } from '../../../../infra/src/cloud/commands/destroy.ts';
import { up } from '../../../../infra/src/cloud/commands/up.ts';
import { CloudFailure } from '../../../../infra/src/failure.ts';
import type { BilledResource, Machine } from '../../../../infra/src/google/compute.ts';
import type { Inventory } from '../../../../infra/src/google/inventory.ts';
import type { StackOutputs } from '../../../../infra/src/outputs.ts';
import { allOf, config, fakeContext, healthOf, machine, type Parts } from '../../../support/cloud/fake-context.ts';
import { FakeNodes } from '../../../support/cloud/fake-nodes.ts';
import { stackOutputs } from '../../../support/cloud/outputs.ts';

const options = { yes: true, timeout: '60', wait: true };
let nodes: FakeNodes;
beforeEach(async () => {
  nodes = await FakeNodes.start(Object.fromEntries(stackOutputs.nodes.map(({ id, instance }) => [instance, id])));
});
afterEach(() => nodes.stop());

describe('up', () => {
  it('waits for the cluster to form, shows its progress, and prints the next command', async () => {
    nodes.health.set('asia-east1-1', null);
    const states = [healthOf('asia-east1-1', { cluster_formed: false, leader_id: null }), healthOf('asia-east1-1')];
    const { context, done, progress, results } = fakeContext({
      tunnels: nodes.tunnels,
      pause: () => Promise.resolve(void nodes.health.set('asia-east1-1', states.shift()!)),
    });
    expect(await up.run(context, [], options)).toBe(0);
    expect(done).toEqual(['up']);
    expect(progress).toContain('  asia-east1-1: 3 of 3 members connected, no leader yet');
    expect(progress.at(-1)).toMatch(/^formed.*europe-west1-1/);
    expect(results[0]!.lines.at(-1)).toBe(`next: ${stackOutputs.next}`);
    expect(results[0]!.value).toMatchObject({ formed: true, next: stackOutputs.next });
    expect([states.length, nodes.open]).toEqual([0, 0]);
  });

  it('says once why a node does not start, while it waits', async () => {
    const serialPort = ({ instance }: { instance: string }) =>
      Promise.resolve(instance.includes('europe') ? 'tutti-boot: cannot pull the image: denied\r\n' : '');
    const tunnels = { ...nodes.tunnels, open: () => Promise.reject(new Error('no tunnel')) };
    const { context, progress } = fakeContext({ tunnels, compute: { serialPort } });
    await expect(up.run(context, [], { ...options, timeout: '900' })).rejects.toThrow('waited 900 s');
    expect(progress.filter((line) => line.includes('europe-west1-1: cannot pull the image: denied'))).toHaveLength(1);
  });

  it('continues after a transient failure', async () => {
    const { context, done, progress } = fakeContext({ tunnels: nodes.tunnels });
    const busy = new CloudFailure('Error 409: There were concurrent policy changes.');
    vi.spyOn(context.engine, 'up').mockRejectedValueOnce(busy);
    expect([await up.run(context, [], options), done]).toEqual([0, ['up']]);
    expect(progress).toContainEqual(expect.stringContaining('continuing in 5 s'));
  });

  it.each([
    ['https://target.example', 3],
    [null, 0],
  ])('with the audiences %s, prints %i commands that grant run.invoker', async (googleAudiences, count) => {
    const outputs = (): Promise<StackOutputs> => Promise.resolve({ ...stackOutputs, googleAudiences });
    const { context, progress } = fakeContext({ tunnels: nodes.tunnels, engine: { outputs } });
    await up.run(context, [], options);
    const grants = progress.join().match(/--member=serviceAccount:\S+@my-project\S+ --role=roles\/run\.invoker/g);
    expect(new Set(grants).size).toBe(count);
  });

  it('keeps waiting while a node of the stack is missing', async () => {
    const two = healthOf('x').members.slice(0, 2);
    nodes.health.set('asia-east1-1', healthOf('asia-east1-1', { members: two }));
    const { context } = fakeContext({ tunnels: nodes.tunnels });
    const failure: unknown = await up.run(context, [], options).catch((thrown: unknown) => thrown);
    expect((failure as CloudFailure).message).toContain('2 of 2 members connected');
    expect((failure as CloudFailure).exitCode).toBe(122);
  });

  it('changes nothing without tunnels, unless --no-wait is given', async () => {
    const { context, done } = fakeContext({
      tunnels: { ...nodes.tunnels, unavailableReason: () => Promise.resolve('gcloud was not found') },
    });
    await expect(up.run(context, [], options)).rejects.toThrow(/gcloud was not found[^]*--no-wait/);
    expect(done).toEqual([]);
    expect(await up.run(context, [], { ...options, wait: false })).toBe(0);
    expect(done).toEqual(['up']);
  });

  it('changes nothing if the plan is invalid', async () => {
    const checkPlan = (): Promise<never> => Promise.reject(CloudFailure.input('plan.yaml:1:1 load: is missing'));
    const { context, done, progress } = fakeContext({ tunnels: nodes.tunnels, engine: { checkPlan } });
    await expect(up.run(context, [], options)).rejects.toThrow('load: is missing');
    expect([done, progress]).toEqual([[], []]);
  });

  it('refuses to remove half of the voters at once, since the others could not agree on their removal', async () => {
    const withRegions = (...regions: string[]): Parts => ({
      tunnels: nodes.tunnels,
      engine: { config: () => Promise.resolve({ ...config, regions }) },
    });
    const two = fakeContext(withRegions('asia-east1', 'us-west1', 'us-west2', 'us-west3'));
    await expect(up.run(two.context, [], options)).rejects.toThrow(
      'remove 2 of 3 voters at once (europe-west1-1, us-east1-1)',
    );
    expect(two.done).toEqual([]);
    const one = fakeContext(withRegions('asia-east1', 'europe-west1', 'us-west1'));
    expect(await up.run(one.context, [], options)).toBe(0);
    // Load-only nodes have no vote.
    const learners = stackOutputs.nodes.map((node) => ({ ...node, role: 'learner' as const }));
    const { engine } = withRegions('us-west1', 'us-west2', 'us-west3');
    const voters = fakeContext({
      tunnels: nodes.tunnels,
      engine: { ...engine, outputs: () => Promise.resolve({ ...stackOutputs, nodes: learners }) },
    });
    expect(await up.run(voters.context, [], options)).toBe(0);
  });

  it('updates a stack of another version, whose outputs it cannot read', async () => {
    let isUp = false;
    const outputs = (): Promise<StackOutputs> =>
      isUp ? Promise.resolve(stackOutputs) : Promise.reject(new CloudFailure('another version deployed this stack'));
    const { context } = fakeContext({
      tunnels: nodes.tunnels,
      engine: { outputs, up: () => Promise.resolve(((isUp = true), {})) },
    });
    expect(await up.run(context, [], options)).toBe(0);
  });

  it('does not wait for nodes that have no keys yet', async () => {
    const { context, results } = fakeContext({
      engine: { config: () => Promise.resolve({ ...config, keys: 'external' }) },
    });
    await up.run(context, [], options);
    expect(results[0]!.value).toMatchObject({ formed: false });
  });

  it('starts machines that have stopped by themselves', async () => {
    const { context, done } = fakeContext({
      tunnels: nodes.tunnels,
      compute: {
        machines: () =>
          allOf(
            stackOutputs.nodes.map(({ instance, zone }, index) =>
              machine(instance, zone, index === 1 ? 'TERMINATED' : 'RUNNING'),
            ),
          ),
      },
    });
    await up.run(context, [], options);
    expect(done).toEqual(['up', 'start tutti-dev-europe-west1-1']);
  });

  it('starts machines that fall asleep while it waits for the cluster', async () => {
    let hasSlept = false;
    const statusOf = (instance: string): string =>
      hasSlept && !done.includes(`start ${instance}`) ? 'TERMINATED' : 'RUNNING';
    const { context, done } = fakeContext({
      engine: { outputs: () => Promise.resolve({ ...stackOutputs, idleMinutes: 20 }) },
      tunnels: {
        ...nodes.tunnels,
        open(location, port) {
          hasSlept = true;
          return 'instance' in location && statusOf(location.instance) === 'RUNNING'
            ? nodes.tunnels.open(location, port)
            : Promise.reject(new Error('off'));
        },
      },
      compute: {
        machines: () =>
          allOf(stackOutputs.nodes.map(({ instance, zone }) => machine(instance, zone, statusOf(instance)))),
      },
    });
    expect(await up.run(context, [], options)).toBe(0);
    expect(done).toEqual(['up', ...stackOutputs.nodes.map(({ instance }) => `start ${instance}`)]);
  });

  it('names zones in which it could not look for stopped machines', async () => {
    const machines = (): Promise<Inventory<Machine>> => Promise.resolve({ items: [], unreachable: ['us-east1-b'] });
    const { context, progress } = fakeContext({ tunnels: nodes.tunnels, compute: { machines } });
    await up.run(context, [], options);
    expect(progress.join('\n')).toContain('could not reach us-east1-b');
  });

  it('shows the changes and asks; without consent, or without a terminal, it changes nothing', async () => {
    const asked: string[] = [];
    const confirm = (question: string): Promise<boolean> => Promise.resolve(asked.push(question) > 1);
    const { context, done, progress } = fakeContext({ tunnels: nodes.tunnels, confirm });
    const asking = { ...options, yes: undefined };
    await expect(up.run(context, [], asking)).rejects.toThrow('nothing was changed');
    expect(progress).toContain('2 to create; 40 unchanged');
    expect([done, asked]).toEqual([[], [expect.stringContaining('dev?')]]);
    expect(await up.run(context, [], asking)).toBe(0);
    expect(done).toEqual(['up']);
    await expect(up.run({ ...context, confirm: null }, [], asking)).rejects.toThrow('--yes');
  });
});

describe('destroy', () => {
  it('confirms that nothing is left, and says where the results are', async () => {
    const { context, done, results } = fakeContext();
    expect(await destroy.run(context, [], options)).toBe(0);
    expect(done).toEqual(['destroy']);
    expect(results[0]).toEqual({
      value: { left: [], unreachable: [], results: 'gs://my-results' },
      lines: [
        'all machines, disks and addresses are deleted',
        expect.stringContaining('gcloud storage rm --recursive gs://my-results'),
      ],
    });
  });

  it('lists what is left and costs money, and fails', async () => {
    const disk = { kind: 'disk', name: 'tutti-dev-us-east1-1-data', place: 'us-east1-b' } as const;
    const { context, results } = fakeContext({
      compute: { billedResources: () => allOf([disk]) },
      engine: { outputs: () => Promise.resolve({ ...stackOutputs, keepResults: false }) },
    });
    expect(await destroy.run(context, [], options)).toBe(1);
    expect(results[0]!.lines).toEqual([
      expect.stringContaining('STILL THERE'),
      '  disk tutti-dev-us-east1-1-data in us-east1-b',
      '    gcloud compute disks delete tutti-dev-us-east1-1-data --zone=us-east1-b --project=my-project',
    ]);
  });

  it('names the machine of a killed up, which keeps Pulumi from deleting its subnet', async () => {
    const { context, progress } = fakeContext({
      compute: { billedResources: () => allOf([{ kind: 'instance', name: 'lost', place: 'us-east1-b' } as const]) },
      engine: { destroy: () => Promise.reject(new CloudFailure('resourceInUseByAnotherResource')) },
    });
    await expect(destroy.run(context, [], options)).rejects.toThrow('resourceInUse');
    expect(progress.at(-1)).toContain('gcloud compute instances delete lost --zone=us-east1-b');
  });

  it('does not treat an unreachable zone as empty', async () => {
    const billedResources = (): Promise<Inventory<BilledResource>> =>
      Promise.resolve({ items: [], unreachable: ['europe-west1-b', 'us-east1-b'] });
    const { context, results } = fakeContext({ compute: { billedResources } });
    expect(await destroy.run(context, [], options)).toBe(1);
    expect(results[0]!.value).toMatchObject({ left: [], unreachable: ['europe-west1-b', 'us-east1-b'] });
    expect(results[0]!.lines.slice(0, 2)).toEqual([
      expect.stringMatching(/^UNKNOWN.*europe-west1-b, us-east1-b/),
      expect.stringContaining('tutti cloud destroy --yes --stack dev'),
    ]);
  });

  it('uses the outputs, even if the configuration has become invalid', async () => {
    const broken = (): Promise<never> => Promise.reject(CloudFailure.input('tutti:regions: is required'));
    const { context, done } = fakeContext({ engine: { config: broken } });
    expect(await destroy.run(context, [], options)).toBe(0);
    expect(done).toEqual(['destroy']);
  });

  it('finds the results even if the outputs do not name their bucket', async () => {
    const other = (): Promise<never> => Promise.reject(new CloudFailure('another version deployed this stack'));
    const { context, results } = fakeContext({ engine: { outputs: other } });
    expect(await destroy.run(context, [], options)).toBe(0);
    expect(results[0]!.lines).toEqual([
      'all machines, disks and addresses are deleted',
      expect.stringContaining('the results are kept in gs://my-results'),
    ]);
  });

  it('asks for confirmation', async () => {
    const { context, done } = fakeContext({ confirm: () => Promise.resolve(false) });
    await expect(destroy.run(context, [], { timeout: '120' })).rejects.toThrow('nothing was changed');
    expect(done).toEqual([]);
  });
});
