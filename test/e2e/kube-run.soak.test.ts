import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { roleRules } from '../../node/src/cli/kube/rights.ts';
import type { RunReport } from '../../node/src/load/result/schema/report.ts';
import type { ClusterHealth } from '../../node/src/server/api/health.ts';
import { pipeThrough } from '../support/kubernetes/tools.ts';
import { kubeTimeoutMs, type KubeUser, patiently, smallPods, useKubernetes } from './support/kube-run.ts';
import type { Started } from './support/started.ts';

const newUser = useKubernetes();

/** Asks through the address that `--open` has printed, as the live page does. */
async function healthOf({ namespace }: KubeUser, command: Started): Promise<ClusterHealth> {
  const [, url, token] = /live page: (\S+)#token=(\w+)/.exec(command.stderr)!;
  const curl = ['curl', '-sS', '--noproxy', '*', '--retry', '5', '--retry-all-errors', '--oauth2-bearer', token!];
  return JSON.parse(await pipeThrough([...namespace.enter, ...curl, `${url!}health/cluster`])) as ClusterHealth;
}

async function podOf({ namespace }: KubeUser, nodeId: string): Promise<string> {
  const names = await namespace.kubectl(['get', 'pods', '--output=jsonpath={.items[*].metadata.name}']);
  return names.split(' ').find((name) => name.startsWith(`${nodeId}-`))!;
}

async function evict(user: KubeUser, nodeId: string): Promise<void> {
  const name = await podOf(user, nodeId);
  const path = `/api/v1/namespaces/${user.namespace.name}/pods/${name}/eviction`;
  const eviction = JSON.stringify({ apiVersion: 'policy/v1', kind: 'Eviction', metadata: { name } });
  await user.kubernetes.admin(['create', '--raw', path, '--filename=-'], eviction);
}

/** Waits until so many pods have sent requests after the first `skipped` requests. */
const awaitSenders = ({ hits }: KubeUser, count: number, skipped = 0): Promise<void> =>
  expect
    .poll(async () => new Set((await hits()).slice(skipped).map(({ address }) => address)).size, patiently)
    .toBe(count);

describe('tutti kube run', { timeout: kubeTimeoutMs }, () => {
  it('loses nothing when the pod behind its tunnel is evicted, and stops at Ctrl-C', async (context) => {
    const user = await newUser(context);
    writeFileSync(join(user.folder, 'rows.csv'), `padding\n${`${'x'.repeat(1_000)}\n`.repeat(60_000)}`);
    user.writePlan('30m', {
      scenario: { dataFile: { path: 'rows.csv' } },
      request: { method: 'POST', body: '${padding}' },
    });
    const command = user.start([...smallPods, '--open']);
    await command.says('live page');
    await awaitSenders(user, 3);
    const { node_id: behindTunnel, members } = await healthOf(user, command);
    await evict(user, behindTunnel);
    await expect(evict(user, members[1]!.id!)).rejects.toThrow('disruption budget');
    await command.says('was evicted or deleted');
    expect((await healthOf(user, command)).node_id).not.toBe(behindTunnel);
    await awaitSenders(user, 4);
    command.signalGroup('SIGINT');
    expect(await user.expectResult(command, 105)).toMatchObject({ run: { ended: 'stopped' }, books: { lost: 0 } });
    expect(command.stderr).toMatch(/^stopping the run[^]*^stopped run-[^]*^deleting Job/m);
    expect(command.stderr.match(/uploading/g)).toHaveLength(1);
  });

  it('follows five nodes through an eviction and a killed leader', async (context) => {
    const user = await newUser(context);
    user.writePlan('30m');
    const command = user.start([...smallPods, '--nodes=5', '--name=five', '--open']);
    await command.says('live page');
    await awaitSenders(user, 5);
    await evict(user, 'five-4');
    await awaitSenders(user, 6);
    const { leader_id: leader } = await healthOf(user, command);
    await user.kubernetes.killContainer(user.namespace.name, await podOf(user, leader!));
    await command.says('is now the leader');
    await awaitSenders(user, 5, (await user.hits()).length);
    command.signalGroup('SIGINT');
    const { books } = await user.expectResult(command, 105);
    expect(books.lost).toBeGreaterThan(0);
  });

  it('fetches the result of a command that was killed, without a second run', async (context) => {
    const user = await newUser(context);
    user.writePlan('15s', { top: { thresholds: [{ metric: 'requests', expect: 'count > 1000' }] } });
    const flags = [...smallPods, '--nodes=1'];
    const killed = user.start(flags);
    await killed.says('if this command is killed');
    killed.killGroup();
    const [name] = /--name \S+\b/.exec(killed.stderr)!;
    const other = user.start([...flags, ...name.split(' '), '--rate=5']);
    expect([await other.closed, other.stderr]).toEqual([104, expect.stringContaining('with a different plan')]);
    await expect.poll(async () => (await user.hits()).some(({ path }) => /\/29\d\b/.test(path)), patiently).toBe(true);
    const again = user.start([...flags, '--setting=LOG_LEVEL=debug']);
    await again.says('keeps its earlier values of LOG_LEVEL;');
    expect(await user.expectResult(again, 99)).toMatchObject({
      run: { ended: 'completed' },
      books: { planned: 300, lost: 0 },
    });
  });

  it('leaves it to Kubernetes to delete everything if the command never returns', async (context) => {
    const user = await newUser(context);
    user.writePlan('5s');
    const command = user.start([...smallPods, '--nodes=1', '--ttl=30s']);
    await command.says('if this command is killed');
    command.killGroup();
    expect(await user.namespace.objects()).toContainEqual(expect.stringMatching(/^secret\//));
    await expect.poll(() => user.namespace.objects(), patiently).toEqual([]);
    expect(await user.hits()).not.toEqual([]);
    expect(await pipeThrough(['ps', '-e', '-o', 'args'])).not.toContain(`${user.namespace.name} port-forward`);
  });

  it('prints objects that Kubernetes accepts with --dry-run, and creates none', async (context) => {
    const { namespace, writePlan, start } = await newUser(context);
    writePlan('5s');
    const command = start(['--nodes=20', '--dry-run']);
    expect([await command.closed, await namespace.objects()]).toEqual([0, []]);
    const check = ['create', '--dry-run=server', '--warnings-as-errors', '--filename=-'];
    expect(await namespace.kubectl(check, command.stdout)).toMatch(/^job.*\nservice.*\nsecret/);
  });

  it('writes the result of the last pod before it deletes that pod', async (context) => {
    const { folder, hits, kubernetes, namespace, writePlan, start } = await newUser(context);
    writePlan('20m');
    const command = start([...smallPods, '--nodes=3']);
    await expect.poll(async () => (await hits()).length, patiently).toBeGreaterThan(200);
    const pods = (await namespace.kubectl(['get', 'pods', '--output=name'])).trim().split('\n');
    await kubernetes.admin(['delete', ...pods.slice(0, 2), '--grace-period=1', '-n', namespace.name]);
    expect([await command.closed, await namespace.objects()]).toEqual([122, []]);
    const { run, totals } = JSON.parse(readFileSync(join(folder, 'result.json'), 'utf8')) as RunReport;
    expect([run.incomplete, totals.requests > 0]).toEqual([true, true]);
    expect(totals.requests).toBeLessThanOrEqual((await hits()).length);
  });

  it('names the missing rights', async (context) => {
    const user = await newUser(
      context,
      roleRules.filter(({ resources }) => !resources.includes('secrets')),
    );
    user.writePlan('5s');
    const command = user.start([]);
    expect(await command.closed).toBe(104);
    expect(command.stderr).toContain('you may not create secrets, get secrets; nothing was created');
  });

  it('runs where objects may not hold back the deletion of their Job, as on OpenShift', async (context) => {
    const user = await newUser(context);
    await user.kubernetes.admin(['delete', 'rolebinding', 'finalizers', '-n', user.namespace.name]);
    user.writePlan('5s');
    const command = user.start([...smallPods, '--nodes=1']);
    await command.closed;
    await expect.poll(() => user.namespace.objects(), patiently).toEqual([]);
    await user.expectResult(command);
  });

  it.for([
    ['a quota', 'requests.cpu=100m', [], /exceeded quota.*lower --nodes/],
    ['a quota on limits', 'limits.cpu=4', [], /must specify limits.cpu.*set --cpu-limit/],
    ['a quota on objects', 'configmaps=3', [], /exceeded quota.*ask for a higher quota/],
    ['an invalid label', null, ['--label=a b=c'], /is invalid[^]*?correct the flag/],
    ['an unknown image', null, ['--image=localhost/none:1'], /cannot pull its image.*--image/],
  ] as const)('explains %s, and leaves nothing', async ([, quota, flags, message], context) => {
    const { kubernetes, namespace, writePlan, start } = await newUser(context);
    if (quota !== null) await kubernetes.admin(['create', 'quota', 'small', `--hard=${quota}`, '-n', namespace.name]);
    writePlan('5s');
    const command = start([...smallPods, '--nodes=1', ...flags]);
    expect([await command.closed, command.stderr]).toEqual([104, expect.stringMatching(message)]);
    expect(command.stderr.split(message)).toHaveLength(2);
    expect(await namespace.objects()).toEqual([]);
  });

  it('says why 100 pods cannot be scheduled, and deletes them at Ctrl-C', async (context) => {
    const { namespace, writePlan, start } = await newUser(context);
    writePlan('5s');
    const command = start(['--nodes=100', '--node-selector=pool=none', '--toleration=dedicated=load:NoSchedule']);
    await command.says('check --node-selector');
    command.signalGroup('SIGINT');
    expect([await command.closed, await namespace.objects()]).toEqual([130, []]);
  });
});
