import { writeFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { up } from '../../../infra/src/cloud/commands/up.ts';
import { examineProject } from '../../../infra/src/cloud/doctor/examine.ts';
import type { Quota } from '../../../infra/src/google/compute.ts';
import { parseStackConfig } from '../../../infra/src/config/parse.ts';
import type { StackConfig } from '../../../infra/src/config/schema.ts';
import { costOf, describeNodeCost } from '../../../infra/src/plan/cost.ts';
import { allOf, fakeContext, machine } from '../../support/cloud/fake-context.ts';
import { stackOutputs } from '../../support/cloud/outputs.ts';
import { failed, nodes, planFile, planText, start, useFakeProject } from './cloud/fake-project.ts';
import { ofType, stackOf, three, valuesOf } from './stack.ts';

const valuesWith = (runtime: object): Record<string, string> => ({
  ...valuesOf(three),
  loadNodesPerRegion: '1',
  runtime: JSON.stringify({ kind: 'gce', ...runtime }),
});
const configWith = (runtime: object): StackConfig =>
  parseStackConfig({ project: 'my-project', stack: 'dev', values: valuesWith(runtime) });

describe('a machine type', () => {
  it.each([
    ['c4a-standard-8', 'Arm'],
    ['t2a-standard-1', 'Arm'],
    ['c3-standard-8-lssd', 'local SSDs'],
    ['c3-highcpu-192-metal', 'bare metal'],
    ['n2-small', 'not a machine type'],
    ['n2-standard-0', 'not a machine type'],
  ])('such as %s is refused with the reason', (machineType, reason) => {
    expect(() => configWith({ machineType })).toThrow(reason);
  });

  it.each([
    // Six machines at 3.104 USD, 10% more in Belgium and 30% in Tokyo, and 0.008 USD for the disks and the address of each.
    [{ machineType: 'n2-standard-64' }, 'about 21.15 USD an hour, and'],
    [{ spot: true }, 'about 0.5 USD an hour before the discount'],
    [{ machineType: 'n2-custom-12-12288' }, 'price unknown'],
  ])('has a price, or says that it is unknown: %j', (runtime, text) => {
    const config = configWith(runtime);
    expect(describeNodeCost(6, config.runtime, costOf(config, null))).toContain(text);
  });

  it.each([
    ['c3-standard-176', 'pd-balanced'],
    ['n4-highcpu-80', 'hyperdisk-balanced'],
  ])('such as %s gets %s disks, and only nodes without a vote are Spot', async (machineType, type) => {
    const graph = await stackOf(valuesWith({ machineType, spot: true }));
    expect(ofType(graph, 'compute/disk:Disk').map(({ inputs }) => inputs.type)).toEqual(Array(6).fill(type));
    const machines = ofType(graph, 'compute/instance:Instance').map(({ inputs }) => inputs);
    for (const each of machines) expect(each).toMatchObject({ machineType, bootDisk: { initializeParams: { type } } });
    const spot = machines.filter(({ scheduling }) => /SPOT|preemptible/.test(JSON.stringify(scheduling)));
    expect(new Set(spot.map(({ name }) => name))).toEqual(new Set(three.map((region) => `tutti-dev-${region}-load-1`)));
  });

  it.each([
    ['n2d-highcpu-32', 0, ['N2D_CPUS: the stack needs 64']],
    ['n2d-highcpu-32', 8, ['N2D_CPUS: the stack needs 32', 'PREEMPTIBLE_CPUS: the stack needs 32']],
    ['n2d-custom-16-262144-ext', 0, ['N2D_CPUS: the stack needs 32']],
    ['custom-6-8192', 0, ['CPUS: the stack needs 12']],
    ['c4-highcpu-32', 0, ['HDB_TOTAL_GB: the stack needs 40', 'each region, and also HDB-TOTAL-GB']],
    ['c3d-highcpu-30', 0, ['cannot check the CPUs']],
  ])('such as %s, with %i CPUs for Spot, counts towards the right quotas', async (machineType, forSpot, expected) => {
    const limits = Object.entries({ CPUS: 8, N2D_CPUS: 8, HDB_TOTAL_GB: 8, PREEMPTIBLE_CPUS: forSpot });
    const quotas = (_project: string, region: string | null): Promise<Quota[]> =>
      Promise.resolve(region === three[0] ? limits.map(([metric, limit]) => ({ metric, limit, usage: 0 })) : []);
    const { context } = fakeContext({ compute: { quotas, machines: () => allOf([]) } });
    const { findings } = await examineProject(context, configWith({ machineType, spot: true }));
    expect(findings.filter(({ state }) => state !== 'ok').map(({ detail }) => detail)).toEqual(
      expected.map((text) => expect.stringContaining(text) as string),
    );
  });
});

describe('with Spot machines', () => {
  useFakeProject();

  it('run warns of a region of the plan that has no other', async () => {
    writeFileSync(planFile, planText.replace('target: 5', 'target: 5, regions: { asia-east1: 1, us-east1: 1 }'));
    const set = ['nodesPerRegion=3', 'votingRegions=1', 'runtime.spot=true', 'runtime.machineType=c2d-highcpu-56'];
    const { code, progress } = start({}, { set });
    await code;
    expect(progress.join('\n').match(/\S+(?= has only Spot)|price unknown|null|NaN/g)).toEqual([
      'price unknown',
      'us-east1',
    ]);
  });

  it.each([
    ['learner', 'TERMINATED', /the machine of extra has stopped.*\nformed/],
    ['learner', 'STAGING', /^waited 4 s/],
    ['voter', 'STOPPING', /^waited 4 s/],
    ['voter', 'TERMINATED', /^no capacity/],
  ] as const)('up goes on without a %s that is %s only if Google may have taken it', async (role, status, expected) => {
    const extra = { ...stackOutputs.nodes[0]!, id: 'extra', instance: 'extra', role };
    const { context, progress } = fakeContext({
      tunnels: nodes.tunnels,
      engine: { outputs: () => Promise.resolve({ ...stackOutputs, nodes: [...stackOutputs.nodes, extra] }) },
      compute: { machines: () => allOf([machine('extra', extra.zone, status)]), start: failed('no capacity') },
    });
    const outcome = await up.run(context, [], { yes: true, timeout: '4' }).then(
      () => progress.join('\n'),
      (thrown: unknown) => (thrown as Error).message,
    );
    expect(outcome).toMatch(expected);
  });
});
