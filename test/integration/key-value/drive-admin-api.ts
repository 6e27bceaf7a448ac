import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { expect } from 'vitest';
import { freeNodes, freePorts } from '../../support/ports.ts';
import type { KeyValueNode, Reply } from './node.ts';

const run = promisify(execFile);
const patience = { timeout: 40_000, interval: 20 };

/** Starts a node of the example, with these further arguments. */
export type StartNode = (id: string, nodes: string, more?: readonly string[]) => Promise<KeyValueNode>;

/**
 * Repeats a request after 503 and 504, which every request of this test allows: other processes can make a disk hang for
 * an election timeout, which ends a leadership (docs/adr/0041-hanging-disk.md).
 */
async function curl(node: KeyValueNode, path: string, body?: object): Promise<Reply> {
  let reply = await curlOnce(node, path, body);
  const isAnswered = ({ status }: Reply): boolean => ![503, 504].includes(status);
  await expect
    .poll(async () => isAnswered(reply) || isAnswered((reply = await curlOnce(node, path, body))), patience)
    .toBe(true);
  return reply;
}

/** Runs curl as a user would, with a body for POST. */
async function curlOnce(node: KeyValueNode, path: string, body?: object): Promise<Reply> {
  const data = body === undefined ? [] : ['--data', JSON.stringify(body)];
  const url = `${node.url}/consensus${path}`;
  const { stdout } = await run('curl', ['-sS', '--max-time', '60', '-w', '\n%{http_code}', ...data, url]);
  const at = stdout.lastIndexOf('\n');
  return { status: Number(stdout.slice(at)), body: JSON.parse(stdout.slice(0, at)) as Reply['body'] };
}

const leaderOf = async (node: KeyValueNode): Promise<unknown> => (await curl(node, '/leader')).body.leader_id;

/** Waits until a view has these fields, because a member may lag, or be between two leaders. */
const expectView = (node: KeyValueNode, path: string, body: object): Promise<void> =>
  expect.poll(() => curlOnce(node, path), patience).toMatchObject({ status: 200, body });

/** Checks with curl that all 13 endpoints work on any member, and that the leader acts. */
export async function driveAdminApi(start: StartNode): Promise<void> {
  const nodes = await freeNodes('a', 'b', 'c');
  const members = await Promise.all(['a', 'b', 'c'].map((id) => start(id, nodes)));
  const unmet = async (): Promise<unknown> => (await members[0]!.status()).membership?.unmet;
  await expect.poll(unmet, patience).toBe(0);
  await expect.poll(async () => new Set(await Promise.all(members.map(leaderOf))).size, patience).toBe(1);
  const firstLeader = await leaderOf(members[0]!);
  const [follower, other] = members.filter(({ id }) => id !== firstLeader);
  const someMember = expect.stringMatching(/^[abc]$/) as string;

  expect(await curl(follower!, '/health')).toEqual({ status: 200, body: { healthy: true, status: 'ok' } });
  await expectView(follower!, '/health/detailed', {
    healthy: true,
    has_quorum: true,
    total_nodes: 3,
    checks: { leader: true, quorum: true },
  });
  await expectView(follower!, '/leader', {
    leader_id: someMember,
    current_role: expect.any(String) as string,
    term: expect.any(Number) as number,
  });
  await expectView(follower!, '/nodes', { total: 3, active: 3, has_quorum: true });
  const listed = async (field: string): Promise<unknown> =>
    ((await curl(follower!, '/nodes')).body.nodes as Record<string, string>[]).map((node) => node[field]!).sort();
  expect(await listed('id')).toEqual(['a', 'b', 'c']);
  await expect.poll(() => listed('role'), patience).toEqual(['follower', 'follower', 'leader']);
  await expectView(follower!, '/metrics', { cluster_size: 3, has_quorum: 1 });

  const set = { type: 'set', payload: { key: 'user:123', value: 'Ada' } };
  expect(await curl(follower!, '/apply', set)).toMatchObject({ status: 200, body: { result: { kind: 'written' } } });
  expect(await curl(other!, '/read', { type: 'get', key: 'user:123' })).toMatchObject({
    status: 200,
    body: { result: { value: 'Ada' } },
  });
  await expectView(follower!, '/status', {
    stats: { node_id: follower!.id, cluster_size: 3, leader_id: someMember },
    cluster: { leader: someMember, total_nodes: 3 },
  });
  const { body: snapshot } = await curl(follower!, '/snapshot', {});
  const taker = members.find(({ id }) => id === snapshot.node_id)!;
  expect(snapshot.index).toBeGreaterThan(0);
  await expect
    .poll(async () => (await taker.status()).snapshotIndex, patience)
    .toBeGreaterThanOrEqual(snapshot.index as number);

  const transfer = async (): Promise<unknown> => {
    const { status, body } = await curl(follower!, '/leadership/transfer', { target_node_id: other!.id });
    return [status, body.target, await leaderOf(other!)];
  };
  await expect.poll(transfer, patience).toEqual([200, other!.id, other!.id]);
  expect(await curl(follower!, '/leadership/transfer', { target_node_id: 'nobody' })).toMatchObject({
    status: 404,
    body: { code: 'TRANSFER_FAILED', reason: 'nodeNotFound', retryable: false },
  });
  const stepDown = async (): Promise<unknown> => {
    const { status } = await curl(follower!, '/leadership/stepdown', { node_id: other!.id });
    return [status, (await leaderOf(other!)) === other!.id];
  };
  await expect.poll(stepDown, patience).toEqual([200, false]);

  const [port] = await freePorts(1);
  await start('d', nodes, ['--join', `127.0.0.1:${port}`]);
  const added = { node_id: 'd', address: '127.0.0.1', port };
  await expect
    .poll(() => curl(follower!, '/nodes/add', added), patience)
    .toMatchObject({ status: 200, body: { node_id: 'd' } });
  await expectView(other!, '/nodes', { total: 4 });
  // If the outcome of the first request is unknown, the second may find the node removed.
  const remove = async (): Promise<number> => (await curl(other!, '/nodes/remove', { node_id: 'd' })).status;
  await expect.poll(remove, patience).toBeOneOf([200, 404]);
  await expectView(other!, '/nodes', { total: 3 });
  expect(await curl(other!, '/nodes/remove', { node_id: 'd' })).toMatchObject({
    status: 404,
    body: { reason: 'nodeNotFound' },
  });
}
