import { afterEach, describe, expect, it } from 'vitest';
import type { ConsulAgent } from '../support/consul/agent.ts';
import { buildTimeoutMs } from '../support/go-build.ts';
import { TestCluster } from './support/cluster.ts';
import { everyoneReports, startConsul } from './support/consul.ts';
import { expectFiredOnce } from './support/fired-once.ts';
import { type Recorder, startRecorder } from './support/recorder.ts';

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
  const start = async (size: number, env: Record<string, string>) => {
    recorder = await startRecorder();
    cluster = await TestCluster.prepare(size);
    const all = { 'config-source': 'consul-kv', 'consul-addr': consul!.address };
    for (const { id } of cluster.members) cluster.startNode(id, all, env);
    await cluster.formed();
    return { cluster, recorder };
  };

  it('with CONSUL_CONFIG_WATCH a changed key starts the next run, even if Consul was restarted in between', async (context) => {
    consul = await startConsul(context);
    const { cluster, recorder } = await start(3, { CONSUL_CONFIG_WATCH: 'true' });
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
