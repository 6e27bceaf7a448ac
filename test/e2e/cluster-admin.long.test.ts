import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { TestCluster } from './support/cluster.ts';
import { type Ended, tutti } from './support/tutti.ts';

describe('tutti cluster', () => {
  let cluster: TestCluster;
  const list = (...ids: readonly string[]): string => ids.map((id) => `${id}=${cluster.member(id).raft}`).join(',');
  const nodeUrls = (): string => ['a', 'b', 'c'].map((id) => `http://${cluster.member(id).api}`).join(',');
  const admin = (...args: readonly string[]): Promise<Ended> => tutti(['cluster', ...args, '--node', nodeUrls()]);
  const post = (path: string): ReturnType<TestCluster['postTo']> =>
    cluster.postTo('a', `/admin${path}`, { headers: { 'content-type': 'application/json' }, body: '{}' });
  /** An election can fail a transfer, which may be repeated. */
  const transferTo = (id: string): Promise<boolean> =>
    cluster.until(`${id} to lead`, async () => {
      const { code } = await admin('transfer', id);
      return code === 0 && (await cluster.leader()) === id;
    });

  beforeAll(async () => {
    cluster = await TestCluster.prepare(4);
    for (const id of ['a', 'b', 'c']) cluster.startNode(id, { nodes: list('a', 'b', 'c') });
    await cluster.formed();
  });
  afterAll(() => cluster.stop());

  it('moves the leadership, takes a snapshot, and says what cannot be done', async () => {
    await transferTo('b');
    await transferTo('c');
    expect(await admin('stepdown')).toMatchObject({
      code: 0,
      stdout: expect.stringContaining('no longer leads') as string,
    });
    expect(await admin('snapshot')).toMatchObject({ code: 0, stdout: expect.stringContaining('a snapshot') as string });
    const unknown = await admin('transfer', 'nobody');
    expect(unknown).toMatchObject({ code: 1, stderr: expect.stringContaining('nobody is not a voter') as string });
  });

  it('adds a node that waits to join, lists it, and removes it', async () => {
    const { raft } = cluster.member('d');
    cluster.startNode('d', { nodes: `${list('a', 'b', 'c', 'd')}/learner` });
    expect(await admin('add', 'd', raft)).toEqual({ code: 0, stdout: '"d" is a voter\n', stderr: '' });
    expect((await admin('nodes')).stdout.split('\n').map((line) => line[0])).toEqual(['a', 'b', 'c', 'd', undefined]);
    expect(await admin('remove', 'd')).toMatchObject({ code: 0, stdout: '"d" is no longer a member\n' });
  });

  it('has an API that shows the replicated state and refuses commands', async () => {
    const { status, text } = await post('/read');
    expect([status, JSON.parse(text)]).toMatchObject([200, { result: { run: null, submissions: [] } }]);
    const refused = await post('/apply');
    expect(refused).toMatchObject({ status: 409, text: expect.stringContaining('its own coordinator') as string });
  });
});

describe('tutti cluster add, with a static list of voters', () => {
  let cluster: TestCluster;
  const nodes = (): string => ['a', 'b', 'c'].map((id) => `${id}=${cluster.member(id).raft}`).join(',');
  const admin = (...args: readonly string[]): Promise<Ended> =>
    tutti(['cluster', ...args, '--node', `http://${cluster.member('a').api}`]);
  const listed = async (id: string): Promise<string> =>
    (await admin('nodes')).stdout.split('\n').find((line) => line.startsWith(`${id} `)) ?? '';
  /** An election can hide the outcome of a change, so the result decides. */
  const remove = (id: string): Promise<boolean> =>
    cluster.until(`${id} to be removed`, async () => {
      const { code, stderr } = await admin('remove', id);
      return code === 0 || stderr.includes('is not a member');
    });

  beforeAll(async () => {
    cluster = await TestCluster.prepare(4);
    for (const id of ['a', 'b', 'c']) cluster.startNode(id, { nodes: nodes() });
    await cluster.formed();
  });
  afterAll(() => cluster.stop());

  it('brings back a voter that has lost its disk', async () => {
    await cluster.processes.kill('c', 'SIGKILL');
    await remove('c');
    rmSync(join(cluster.directory, 'c'), { recursive: true });
    cluster.startNode('c', { nodes: nodes() });
    await cluster.until('c to be added', async () => (await admin('add', 'c', cluster.member('c').raft)).code === 0);
    await cluster.until('c to vote', async () => /(follower|leader), active/.test(await listed('c')));
  });

  it('refuses a further voter, and says how to remove it and how to grow', { timeout: 240_000 }, async () => {
    cluster.startNode('d');
    const add = (): Promise<Ended> => admin('add', 'd', cluster.member('d').raft);
    let failed = await add();
    // An election ends the wait with another message.
    for (let more = 5; more > 0 && !failed.stderr.includes('as a learner'); more -= 1) failed = await add();
    expect(failed.code).toBe(1);
    expect(failed.stderr).toMatch(/`tutti cluster remove d`.*only as a learner/s);
    await remove('d');
    await cluster.until('d to be gone', async () => (await listed('d')) === '');
  });
});
