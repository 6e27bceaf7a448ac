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
