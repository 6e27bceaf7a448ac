import { readFileSync } from 'node:fs';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { status } from '../../../../infra/src/cloud/commands/status.ts';
import type { Machine } from '../../../../infra/src/google/compute.ts';
import type { Inventory } from '../../../../infra/src/google/inventory.ts';
import { type CloudStatus, joinStatus, type StatusSources, statusLines } from '../../../../infra/src/cloud/status.ts';
import { buildReport } from '../../../../node/src/load/aggregate/build-report.ts';
import { allOf, fakeContext, FakeStorage, healthOf, machine } from '../../../support/cloud/fake-context.ts';
import { FakeNodes } from '../../../support/cloud/fake-nodes.ts';
import { stackOutputs } from '../../../support/cloud/outputs.ts';
import { input } from '../../load/result/sample.ts';

const machines = stackOutputs.nodes.map(({ instance, zone }) => machine(instance, zone));
const seen = (items: readonly Machine[]): Inventory<Machine> => ({ items, unreachable: [] });
const sources = (given: Partial<StatusSources> = {}): StatusSources => ({
  record: null,
  outputs: stackOutputs,
  machines: seen(machines),
  lastOperations: new Map(),
  cluster: { health: healthOf('us-east1-1'), run: null },
  plan: { name: 'plan.yaml', generation: '17', updated: '2026-11-22T00:00:00Z', bytes: 1 },
  resultCount: 0,
  newest: null,
  ...given,
});
const report = buildReport({ ...input(), run: { ...input().run, submission: 'gs://my-plans/plan.yaml#17' } });

describe('joinStatus', () => {
  it('shows the machine of each node and its state in the cluster', () => {
    const members = healthOf('x').members.map((member) =>
      member.id === 'asia-east1-1' ? { ...member, connected: false, reason: 'nobody answers' } : member,
    );
    const joined = joinStatus(sources({ cluster: { health: healthOf('us-east1-1', { members }), run: null } }));
    expect(joined.nodes.map(({ id, inCluster, reason }) => [id, inCluster, reason])).toEqual([
      ['asia-east1-1', 'not connected', 'nobody answers'],
      ['europe-west1-1', 'leader', null],
      ['us-east1-1', 'connected', null],
    ]);
    expect(joined.nodes[0]).toMatchObject({ machine: 'RUNNING', remark: 'until 2026-11-23T00:00:00.000Z' });
    expect(joined.cluster).toEqual({
      formed: true,
      leader: 'europe-west1-1',
      term: 3,
      asked: 'us-east1-1',
      problems: [],
    });
  });

  it('shows a node that has not joined and a machine that does not exist', () => {
    const two = healthOf('x').members.slice(1);
    const joined = joinStatus(
      sources({
        machines: seen(machines.slice(1)),
        cluster: { health: healthOf('us-east1-1', { members: two }), run: null },
      }),
    );
    expect(joined.nodes[0]).toMatchObject({ machine: 'MISSING', inCluster: 'not met' });
    expect(joined.nodes[0]!.remark).toContain('tutti cloud up');
  });

  it('does not report a machine as missing while its zone is unreachable', () => {
    const joined = joinStatus(sources({ machines: { items: machines.slice(1), unreachable: ['asia-east1-a'] } }));
    expect(joined.nodes.map(({ machine: state }) => state)).toEqual(['UNKNOWN', 'RUNNING', 'RUNNING']);
    expect(joined.nodes[0]!.remark).toBe('Compute Engine could not reach asia-east1-a; try again later');
  });

  const stopped = (given: Partial<Machine>): Machine => ({ ...machines[0]!, status: 'TERMINATED', ...given });
  const afterDay = '2026-11-23T00:00:40.000Z';
  it.each<[string, Machine, string | undefined, string | null]>([
    [
      'maxRunHours was over',
      stopped({ stoppedAt: afterDay }),
      'stop',
      expect.stringContaining('stopped after tutti:runtime.maxRunHours') as string,
    ],
    ['it was preempted', stopped({ stoppedAt: afterDay }), 'compute.instances.preempted', 'preempted by Google'],
    ['its host failed', stopped({}), 'compute.instances.hostError', 'its host failed'],
    ['a user stopped it', stopped({ stoppedAt: '2026-11-22T05:00:00.000Z' }), 'stop', 'last operation: stop'],
    ['the reason is unknown', stopped({ maxRunSecs: null }), undefined, null],
    ['it is still starting', { ...machines[0]!, status: 'STAGING' }, 'start', null],
  ])('explains a machine that is not running: %s', (_, one, last, remark) => {
    const lastOperations = new Map(last === undefined ? [] : [[one.name, last]]);
    expect(joinStatus(sources({ machines: seen([one]), lastOperations })).nodes[0]!.remark).toEqual(remark);
  });

  it('shows whether the current plan has a result', () => {
    const newest = { name: 'n.json', report };
    expect(joinStatus(sources({ newest, resultCount: 1 }))).toMatchObject({
      plan: { submission: 'gs://my-plans/plan.yaml#17', hasResult: true },
      results: { bucket: 'gs://my-results', count: 1, newest: { name: 'n.json', verdict: 'valid' } },
    });
    const later = { name: 'plan.yaml', generation: '18', updated: '', bytes: 1 };
    expect(joinStatus(sources({ newest, plan: later })).plan).toMatchObject({ hasResult: false });
    expect(joinStatus(sources({ plan: null })).plan).toBeNull();
  });
});

describe('statusLines', () => {
  const text = (given: Partial<StatusSources>): string =>
    statusLines(joinStatus(sources(given)), (_colour, one) => one).join('\n');

  it('gives the outcome of the newest result in the words of its report', () => {
    const verdict = { kind: 'generator-limited', reasons: [] } as const;
    expect(text({ newest: { name: 'n.json', report: { ...report, verdict } } })).toContain('n.json (Inconclusive)');
  });

  it.each([1, 2, 3, 4, 5, 6])('gives the outcome of a result of 0.%i.0', (minor) => {
    const old = JSON.parse(readFileSync(`test/unit/load/history/result-0.${minor}.0.txt`, 'utf8')) as typeof report;
    expect(text({ newest: { name: 'n.json', report: old } })).toMatch(/n\.json \([A-Z][a-z ]+\)$/);
  });

  it('claims nothing about a cluster that it could not ask', () => {
    const without = text({ cluster: { unknown: 'gcloud was not found' } });
    expect(without).toContain('cluster  unknown: gcloud was not found');
    expect(without).not.toMatch(/^run/m);
    expect(without).toContain('RUNNING  until');
  });
});

describe('tutti cloud status', () => {
  let nodes: FakeNodes;
  let storage: FakeStorage;
  beforeEach(async () => {
    nodes = await FakeNodes.start(Object.fromEntries(stackOutputs.nodes.map(({ id, instance }) => [instance, id])));
    storage = new FakeStorage();
    storage.put('my-plans', 'plan.yaml', 'x');
    storage.put('my-results', '2026-11-22T000000Z-run-a.json', JSON.stringify(report));
  });
  afterEach(() => nodes.stop());

  it('asks the nodes on running machines until one answers', async () => {
    nodes.health.set('asia-east1-1', null);
    nodes.run = {
      runId: 'run-1',
      state: 'finished',
      elapsedMs: 0,
      durationMs: 1,
      iterations: { fired: 0 },
      nodesFiring: 0,
      responseMsP50: null,
      responseMsP99: null,
    };
    const { context, results } = fakeContext({ storage, tunnels: nodes.tunnels });
    expect(await status.run(context, [], { tunnel: true })).toBe(0);
    const joined = results[0]!.value as CloudStatus;
    expect(joined.cluster?.asked).toBe('europe-west1-1');
    expect(joined.run?.runId).toBe('run-1');
    expect(joined.results.count).toBe(1);
    expect(nodes.open).toBe(0);
  });

  it('also asks nodes in unreachable zones, whose machines may be running', async () => {
    const { context, results } = fakeContext({
      storage,
      tunnels: nodes.tunnels,
      compute: { machines: () => Promise.resolve({ items: [], unreachable: ['asia-east1-a'] }) },
    });
    expect(await status.run(context, [], { tunnel: true })).toBe(0);
    expect((results[0]!.value as CloudStatus).cluster?.asked).toBe('asia-east1-1');
  });

  it('shows machines and buckets without a tunnel, and says why there is none', async () => {
    const { context, results } = fakeContext({
      storage,
      tunnels: { ...nodes.tunnels, unavailableReason: () => Promise.resolve('gcloud was not found') },
    });
    expect(await status.run(context, [], { tunnel: true })).toBe(0);
    expect(results[0]!.value).toMatchObject({ cluster: null, unknown: 'gcloud was not found', results: { count: 1 } });
  });

  it.each<[string, (nodes: FakeNodes) => object]>([
    [
      'there is no leader',
      (all) => (all.health.set('asia-east1-1', healthOf('asia-east1-1', { leader_id: null })), {}),
    ],
    [
      'a machine has stopped and no node answers',
      () => ({
        compute: { machines: () => allOf([machine('tutti-dev-us-east1-1', 'us-east1-b', 'TERMINATED')]) },
      }),
    ],
  ])('exits with 122 if %s', async (_, prepare) => {
    const { context } = fakeContext({ storage, tunnels: nodes.tunnels, ...prepare(nodes) });
    expect(await status.run(context, [], { tunnel: true })).toBe(122);
  });

  it('names the next step if the stack is not deployed', async () => {
    const { context } = fakeContext({ engine: { outputs: () => Promise.resolve(null) } });
    await expect(status.run(context, [], {})).rejects.toThrow('stack dev is not deployed');
  });
});
