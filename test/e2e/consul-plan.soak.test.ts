import { readFileSync } from 'node:fs';
import { afterEach, describe, expect, it } from 'vitest';
import type { ClusterHealth } from '../../node/src/server/api/health.ts';
import type { RunProgress } from '../../node/src/load/results/progress.ts';
import type { ConsulAgent } from '../support/consul/agent.ts';
import { buildTimeoutMs } from '../support/go-build.ts';
import { TestCluster } from './support/cluster.ts';
import { everyoneReports, startConsul } from './support/consul.ts';
import { expectFiredOnce } from './support/fired-once.ts';
import { type Recorder, startRecorder } from './support/recorder.ts';
import { tutti } from './support/tutti.ts';

const timeout = buildTimeoutMs + 240_000;

const plan = (baseUrl: string, seconds: number, name = 'hit'): string => `
version: "1.0"
metadata: { name: ${name} }
config: { baseUrl: "${baseUrl}", duration: ${seconds}s }
load: { model: rps, target: 20 }
scenarios: [{ name: ${name}, steps: [{ request: { method: GET, path: "/hit/\${iteration}" } }] }]
`;

describe('CLUSTER_CONFIG_SOURCE=consul-kv, with a real Consul', { timeout }, () => {
  let consul: ConsulAgent | null = null;
  let cluster: TestCluster | null = null;
  let recorder: Recorder | null = null;

  afterEach(async () => {
    await cluster?.stop();
    await consul?.stop();
    await recorder?.stop();
    [cluster, consul, recorder] = [null, null, null];
  });

  const put = (text: string): Promise<string> => consul!.cli(['kv', 'put', 'loadtest/config', text]);
  const start = async (size: number, flags: Record<string, string> = {}, env: Record<string, string> = {}) => {
    recorder = await startRecorder();
    cluster = await TestCluster.prepare(size);
    const all = { 'config-source': 'consul-kv', 'consul-addr': consul!.address, ...flags };
    for (const { id } of cluster.members) cluster.startNode(id, all, env);
    await cluster.formed();
    return { cluster, recorder };
  };

  it('an invalid plan is reported with its line, and runs after it is corrected and reloaded', async (context) => {
    consul = await startConsul(context);
    await put('version: "1.0"\nload: 7\n');
    const { cluster, recorder } = await start(3);
    await everyoneReports(cluster, /consul-kv:loadtest\/config:2:7/);
    const wrong = await tutti(['reload', '--node', `http://${cluster.members[0]!.api}`]);
    expect([wrong.code, wrong.stderr]).toEqual([104, expect.stringContaining('consul-kv:loadtest/config:2:7')]);
    await put(plan(recorder.baseUrl, 1));
    const { code } = await tutti(['reload', '--node', `http://${cluster.members[0]!.api}`]);
    expect(code).toBe(0);
    await cluster.runReaches('finished');
    expect(await expectFiredOnce(cluster, recorder, 20)).toBe(0);
  });

  it('with CONSUL_CONFIG_WATCH a changed key starts the next run, even if Consul was restarted in between', async (context) => {
    consul = await startConsul(context);
    const { cluster, recorder } = await start(3, {}, { CONSUL_CONFIG_WATCH: 'true' });
    await put(plan(recorder.baseUrl, 1));
    const first = await cluster.runReaches('finished');
    const { length: hits } = (await recorder.hits()).numbers;
    await consul.kill('SIGKILL');
    await everyoneReports(cluster, /Consul at/);
    await consul.startAgain();
    await put(plan(recorder.baseUrl, 1, 'again'));
    const isAnother = async (): Promise<boolean> => {
      const { runId, state } = await cluster.runReaches('finished');
      return runId !== first.runId && state === 'finished';
    };
    await cluster.until('the changed plan to be run', isAnother);
    expect(await expectFiredOnce(cluster, recorder, 20)).toBe(hits);
  });

  it('a plan that changes during a run is refused, or runs next with CLUSTER_ON_RELOAD=next', async (context) => {
    consul = await startConsul(context);
    const watching = { CONSUL_CONFIG_WATCH: 'true' };
    const first = await start(1, {}, watching);
    await put(plan(first.recorder.baseUrl, 600));
    const { runId } = await first.cluster.runReaches('running');
    await put(plan(first.recorder.baseUrl, 1, 'changed'));
    await first.cluster.until('a report of the refusal', async () => {
      const { problems } = await first.cluster.client.get<ClusterHealth>('/health/cluster');
      return problems.some(({ reason }) => reason.includes(`run ${runId} was in progress`));
    });
    await first.cluster.stop();
    await first.recorder.stop();
    const second = await start(1, { 'on-reload': 'next' }, watching);
    await second.cluster.runReaches('finished');
    const isOn = async (name: string, state: string | null): Promise<boolean> => {
      const run = await second.cluster.client.get<RunProgress>('/run');
      return run.planName === name && (state === null || run.state === state);
    };
    await put(plan(second.recorder.baseUrl, 5, 'long'));
    // The next plan must run whether this run is starting, in progress or finished.
    await second.cluster.until('the next run', () => isOn('long', null));
    await put(plan(second.recorder.baseUrl, 1, 'short'));
    await second.cluster.until('the run after it', () => isOn('short', 'finished'));
    const ofTheLong = await expectFiredOnce(second.cluster, second.recorder, 20);
    expect(ofTheLong).toBeGreaterThan(0);
    expect(new Set((await second.recorder.hits()).numbers.slice(0, ofTheLong)).size).toBe(ofTheLong);
  });

  it('a change of the load alone changes the current run, without repeating or losing an iteration', async (context) => {
    consul = await startConsul(context);
    const { cluster, recorder } = await start(3, {}, { CONSUL_CONFIG_WATCH: 'true' });
    const first = plan(recorder.baseUrl, 60);
    await put(first);
    const { runId } = await cluster.runReaches('running', 1_000);
    await put(first.replace('target: 20', 'target: 100').replace('duration: 60s', 'duration: 8s'));
    expect((await cluster.runReaches('finished')).runId).toBe(runId);
    const { books, loadChanges, run } = await cluster.report();
    expect(loadChanges).toMatchObject([{ ratePerSecond: 100, workers: null }]);
    const { durationMs, fromMs } = loadChanges[0]!;
    expect([run.durationMs, run.plannedDurationMs]).toEqual([durationMs, durationMs]);
    expect(durationMs).toBe(Math.max(8_000, fromMs));
    expect(books.balanced).toBe(true);
    expect(Math.abs(books.planned! - (fromMs * 20 + (durationMs - fromMs) * 100) / 1_000)).toBeLessThanOrEqual(1);
    const { numbers } = await recorder.hits();
    expect(new Set(numbers).size).toBe(numbers.length);
    expect(numbers.length).toBe(books.fired);
  });

  it('with ACLs, the rights in docs/operation.md are sufficient, and a missing token is reported', async (context) => {
    consul = await startConsul(context, { acl: true });
    const { cluster } = await start(1);
    await everyoneReports(cluster, /403.*Permission denied.*CONSUL_HTTP_TOKEN/);
    await cluster.stop();
    await recorder!.stop();
    const rules = /```hcl\n(key [^`]*)```/.exec(readFileSync('docs/operation.md', 'utf8'))![1]!;
    const token = await consul.createToken(rules);
    const second = await start(1, {}, { CONSUL_HTTP_TOKEN: token });
    await put(plan(second.recorder.baseUrl, 1));
    await second.cluster.runReaches('finished');
    expect(await expectFiredOnce(second.cluster, second.recorder, 20)).toBe(0);
  });

  it('CLUSTER_ON_CONFIG_ERROR=exit ends the leader with the reason', async (context) => {
    consul = await startConsul(context);
    await put('load: 7\n');
    cluster = await TestCluster.prepare(1);
    cluster.startNode('a', {
      'config-source': 'consul-kv',
      'consul-addr': consul.address,
      'on-config-error': 'exit',
    });
    const said = await cluster.endOfNode();
    expect(said).toMatch(/exit code 104[^]*fatal error[^]*loadtest\/config:1/);
  });
});
