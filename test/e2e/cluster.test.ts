import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { ClusterHealth } from '../../node/src/server/api/health.ts';
import { expectCompleted } from './support/completed-run.ts';
import { expectFiredOnce } from './support/fired-once.ts';
import { type Recorder, startRecorder } from './support/recorder.ts';
import { TestCluster } from './support/cluster.ts';
import { tutti } from './support/tutti.ts';

const plan = (baseUrl: string, seconds: number): string => `
version: "1.0"
metadata: { name: any-node, tenant: shop }
config: { baseUrl: "${baseUrl}", duration: ${seconds}s }
load: { model: rps, target: 30 }
scenarios: [{ name: hit, steps: [{ request: { method: GET, path: "/hit/\${iteration}" } }] }]
`;

describe('any node of a cluster', () => {
  let cluster: TestCluster;
  let recorder: Recorder;
  /** The node whose disk a test has emptied. The others go on without it. */
  let wiped: string | null = null;
  /** Sends a plan again if there is no leader or the outcome is unknown. The key keeps it from running twice. */
  let posts = 0;
  const post = (id: string, text: string, key: string): Promise<Response> =>
    cluster.until(`${id} to answer`, async () => {
      posts += 1;
      const answer = await fetch(`http://${cluster.member(id).api}/config`, {
        method: 'POST',
        headers: { 'content-type': 'application/yaml', 'idempotency-key': key },
        body: text,
      });
      return answer.status < 500 && answer.status !== 429 && answer;
    });
  const follower = async (): Promise<string> => {
    const leader = await cluster.leader();
    return cluster.members.find(({ id }) => id !== leader)!.id;
  };

  beforeAll(async () => {
    recorder = await startRecorder();
    cluster = await TestCluster.start(3);
  });
  afterAll(async () => {
    await cluster.stop();
    await recorder.stop();
  });

  it('reports the same leader and three peers, itself included', async () => {
    const all = await cluster.until('all nodes to agree', async () => {
      const health = await Promise.all(cluster.members.map(({ id }) => cluster.health(id)));
      // During an election all nodes agree that there is no leader.
      const areFormed = health.every(
        (one) => one.leader_id !== null && one.cluster_formed && one.problems.length === 0,
      );
      return (
        areFormed && new Set(health.map(({ leader_id, term }) => `${String(leader_id)} ${term}`)).size === 1 && health
      );
    });
    expect(all.map(({ state }) => state).sort()).toEqual(['follower', 'follower', 'leader']);
    for (const health of all)
      expect(health).toMatchObject({ peers: 3, cluster_formed: true, cluster_ready: false, problems: [] });
    expect(all.find(({ state }) => state === 'leader')?.node_id).toBe(all[0]?.leader_id);
  });

  it('refuses an invalid plan itself, even as a follower', async () => {
    const answer = await post(await follower(), 'version: "1.0"\nconfg: {}\n', 'bad');
    expect(answer.status).toBe(400);
    expect(await answer.text()).toContain('did you mean');
  });

  it(
    'accepts a plan, runs it once for each key, refuses another one meanwhile, and stops it',
    { tags: 'long' },
    async () => {
      const id = await follower();
      const before = posts;
      const first = (await (await post(id, plan(recorder.baseUrl, 300), 'one')).json()) as {
        run_id: string;
        created: boolean;
      };
      // If the request was repeated, an earlier one may already have created the run.
      expect(first.created || posts > before + 1).toBe(true);
      const again = (await (await post(await cluster.leader(), plan(recorder.baseUrl, 300), 'one')).json()) as {
        run_id: string;
        created: boolean;
      };
      expect(again).toMatchObject({ run_id: first.run_id, created: false });
      const reused = await post(id, plan(recorder.baseUrl, 301), 'one');
      expect(reused.status).toBe(422);
      const other = await post(id, plan(recorder.baseUrl, 300), 'two');
      expect(other.status).toBe(409);
      expect(await other.text()).toContain(first.run_id);

      await cluster.runReaches('running');
      const isReady = async (): Promise<boolean> => (await cluster.health(id)).cluster_ready;
      // The leader starts the run. This node's generator may report that a moment later.
      await cluster.until('the follower to be ready', isReady);
      // The first second may be counted on this node later than on others.
      await cluster.until('the first second in the metrics of a follower', async () => {
        const metrics = await (await fetch(`http://${cluster.member(id).api}/metrics`)).text();
        return /tutti_requests_total\{.*scenario="hit".*\} \d+/.test(metrics);
      });

      // During an election the status only says that there is no leader.
      await cluster.until('the status to name the run', async () =>
        (await tutti(['status', '--node', cluster.member(id).api])).stdout.includes(first.run_id),
      );
      const wrongTenant = await tutti(['stop', '--tenant', 'bank', '--node', cluster.member(id).api]);
      expect(wrongTenant.code).not.toBe(0);
      expect((await tutti(['stop', '--tenant', 'shop', '--node', cluster.member(id).api])).code).toBe(0);
      await cluster.runReaches('finished');
      await cluster.until('the follower not to be ready any more', async () => !(await isReady()));
      const result = await tutti(['result', '--json', '--node', cluster.member(id).api]);
      const report = JSON.parse(result.stdout) as { run: { ended: string }; books: { balanced: boolean } };
      expect(report.run.ended).toBe('stopped');
      expect(report.books.balanced).toBe(true);
    },
  );

  it('follows a run to its end with `submit --wait`, which ends with the code of the verdict', async () => {
    const file = join(cluster.directory, 'plan.yaml');
    writeFileSync(file, plan(recorder.baseUrl, 2));
    const out = join(cluster.directory, 'result.json');
    const nodes = cluster.members.map(({ api }) => api).join(',');
    const report = expectCompleted(await tutti(['submit', file, '--wait', '--json', '--out', out, '--node', nodes]));
    expect(JSON.parse(readFileSync(out, 'utf8'))).toEqual(report);
    expect(report.nodes.map(({ usage }) => usage!.cpuMs > 0)).toEqual([true, true, true]);
    expect(report.books.answered).toBe(report.books.fired);
    await expectFiredOnce(cluster, recorder, 60);
  });

  it('reports a member that comes back with an empty disk, as that member does itself', { tags: 'long' }, async () => {
    const id = (wiped = await follower());
    await cluster.processes.kill(id, 'SIGKILL');
    rmSync(join(cluster.directory, id), { recursive: true });
    cluster.startNode(id);
    const names = (pattern: RegExp, { problems }: ClusterHealth): boolean =>
      problems.some(({ reason }) => pattern.test(reason));
    // The leader may change at any time. Each one reports the same.
    await cluster.until('the leader to report the member', async () => {
      const leader = await cluster.leader();
      const health = await cluster.health(leader);
      if (!names(new RegExp(`${id}.*(disk|incarnation)`), health)) throw new Error(JSON.stringify(health));
      const status = await tutti(['status', '--node', cluster.member(leader).api]);
      const isTold = status.stdout.includes('cluster  incomplete, leader');
      return health.leader_id === leader && !health.cluster_formed && isTold;
    });
    const isReported = async (): Promise<boolean> => names(/disk|incarnation/, await cluster.health(id));
    expect(await cluster.until('the member to report itself', isReported)).toBe(true);
  });

  it('refuses to start with a log that is lost, and names the remedy', { tags: 'long' }, async () => {
    // The cluster can miss only one of its three nodes, so this is the same one as above.
    const id = wiped!;
    await cluster.processes.kill(id, 'SIGKILL');
    rmSync(join(cluster.directory, id, 'wal'), { recursive: true });
    cluster.startNode(id);
    const refusal = await cluster.endOfNode();
    expect(refusal).toContain('the log is damaged');
    expect(refusal).toContain('With a static list');
  });
});
