import { afterEach, describe, expect, it } from 'vitest';
import { waitFor } from '../../../scripts/lib/wait-for.ts';
import { freePorts } from '../../support/ports.ts';
import { LocalNodes } from './local-nodes.ts';

const waitMs = 40_000;
const plan = `version: "1.0"
config: { baseUrl: "http://127.0.0.1:9", duration: 1s }
load: { model: rps, target: 1 }
scenarios: [{ name: s, steps: [{ request: { method: GET, path: / } }] }]
`;
let nodes: LocalNodes;
afterEach(() => nodes.stopAll());

async function expectProblem(at: string, pattern: RegExp): Promise<void> {
  const reasons = async (): Promise<readonly string[]> => (await nodes.health(at)).problems.map(({ reason }) => reason);
  await expect.poll(reasons, { timeout: waitMs }).toContainEqual(expect.stringMatching(pattern));
}

/** Resolves once the node knows that the cluster of this size is founded for good. */
async function founded(at: string, size: number): Promise<void> {
  await nodes.reports(
    at,
    `a cluster of ${size}`,
    ({ cluster_formed: isFormed, peers, commit_index: index }) => isFormed && peers === size && index > 0,
  );
}

/**
 * Resolves once the node reports that it leads itself. A busy disk may cost even a single node its leadership (ADR 41),
 * until it elects itself again.
 */
async function leadsAlone(at: string): Promise<void> {
  await nodes.reports(
    at,
    'that it leads itself',
    ({ node_id: id, leader_id: leader, peers }) => id === at && leader === at && peers === 1,
  );
}

/** All nodes reach each other, and none reports a problem any more. */
async function expectFormed(): Promise<void> {
  for (const at of nodes.ids) {
    const health = await nodes.reports(
      at,
      'a formed cluster without problems',
      ({ cluster_formed: isFormed, peers, members, problems }) =>
        isFormed && peers === nodes.ids.length && members.every(({ connected }) => connected) && problems.length === 0,
    );
    expect(health.members.map(({ id }) => id).sort()).toEqual(nodes.ids);
  }
}

describe('both sides report a peer that does not match the list', () => {
  it('another id at the address', async () => {
    nodes = await LocalNodes.prepare(2);
    const [a, b] = [nodes.raft('a'), nodes.raft('b')];
    await nodes.start('a', { nodes: `a=${a},x=${b}` });
    await nodes.start('b', { nodes: `a=${a},b=${b}` });
    for (const id of ['a', 'b']) await expectProblem(id, /lists \S+ as "x", but the node there calls itself "b"/);
    await nodes.restart('a');
    await expectFormed();
  });

  it('a node of another cluster in place of a stopped one, until that one is back', async () => {
    nodes = await LocalNodes.prepare(2);
    const [a, b] = [nodes.raft('a'), nodes.raft('b')];
    for (const id of ['a', 'b']) await nodes.start(id);
    // A node claims no cluster before it has seen the founding committed (ADR 40). Until then the peer would only
    // report a wrong name.
    for (const id of ['a', 'b']) await founded(id, 2);
    await nodes.stop('b');
    const foreign = { nodeId: 'z', nodes: `z=${b}`, dataDirectory: `${nodes.directory}/z` };
    await nodes.start('b', foreign);
    await expectProblem('a', /belongs to cluster \S+, node "[az]" at \S+ to cluster /);
    // With this list it connects to the others as well.
    await nodes.stop('b');
    await nodes.start('b', { ...foreign, nodes: `a=${a},z=${b}` });
    await expectProblem('b', /belongs to cluster/);
    await nodes.restart('b');
    await expectFormed();
  });

  it('another secret', async () => {
    nodes = await LocalNodes.prepare(2);
    await nodes.start('a', { secret: 'the-first-secret-of-all' });
    await nodes.start('b', { secret: 'quite-another-secret-it-is' });
    for (const id of ['a', 'b']) await expectProblem(id, /listed as node "[ab]".* the cluster secrets differ/);
    await nodes.restart('b', { secret: 'the-first-secret-of-all' });
    await expectFormed();
  });

  it('a list of another length', async () => {
    nodes = await LocalNodes.prepare(2);
    const [a, b] = [nodes.raft('a'), nodes.raft('b')];
    const [third] = await freePorts(1);
    await nodes.start('a', { nodes: `a=${a},b=${b}` });
    await nodes.start('b', { nodes: `a=${a},b=${b},c=127.0.0.1:${third}` });
    // Each address has one message, from this node or from the other, whichever came last. The log has both.
    const sentences = [
      /"a" at \S+ lists 2 members, node "b" at \S+ 3: give both the same list/,
      /"b" at \S+ lists 3 members, node "a" at \S+ 2: give both the same list/,
    ] as const;
    const either = new RegExp(sentences.map(({ source }) => source).join('|'));
    for (const [index, id] of (['a', 'b'] as const).entries()) {
      await expectProblem(id, either);
      await waitFor(`${id} to log what is its own view`, waitMs, () =>
        Promise.resolve(nodes.log(id).some((line) => sentences[index]!.test(line))),
      );
    }
  });

  it('another transport', async () => {
    nodes = await LocalNodes.prepare(2);
    await nodes.start('a', { transport: 'tcp' });
    await nodes.start('b', { transport: 'grpc' });
    const pattern = /"b" .*speaks gRPC \(CLUSTER_TRANSPORT=grpc\).*plain TCP|"a" .*speaks plain TCP.*with gRPC/;
    await expectProblem('a', pattern);
    await expectProblem('b', pattern);
  });

  it('a node that belongs to another cluster', async () => {
    nodes = await LocalNodes.prepare(2);
    for (const id of nodes.ids) {
      await nodes.start(id, { nodes: `${id}=${nodes.raft(id)}` });
      await waitFor(`${id} to found a cluster of its own`, waitMs, async () => {
        // With a command in its log a node knows its cluster from the start (ADR 40).
        const answer = await fetch(`http://${nodes.places[id]!.api}/config`, {
          method: 'POST',
          headers: { 'content-type': 'application/yaml', 'idempotency-key': 'once' },
          body: plan,
        });
        return answer.ok;
      });
      await nodes.stop(id);
    }
    for (const id of nodes.ids) await nodes.start(id);
    for (const id of ['a', 'b']) await expectProblem(id, /belongs to cluster \S+, node "[ab]" at \S+ to cluster /);
  });

  it('a node that belongs to another cluster and has no command in its log', async () => {
    nodes = await LocalNodes.prepare(2);
    for (const id of nodes.ids) {
      await nodes.start(id, { nodes: `${id}=${nodes.raft(id)}` });
      await founded(id, 1);
      await nodes.stop(id);
    }
    for (const id of nodes.ids) await nodes.start(id);
    // A node claims its cluster only once the founding is certain (ADR 40), so the two may have been connected before.
    for (const id of ['a', 'b']) {
      await expectProblem(id, /belongs to cluster \S+, node "[ab]" at \S+ to cluster /);
      await leadsAlone(id);
    }
  });

  it('another address than the list says', async () => {
    nodes = await LocalNodes.prepare(2);
    const [a, b] = [nodes.raft('a'), nodes.raft('b')];
    const [deserted] = await freePorts(1);
    await nodes.start('a', { nodes: `a=${a},b=127.0.0.1:${deserted}` });
    await nodes.start('b', { nodes: `a=${a},b=${b}` });
    const pattern = new RegExp(
      `"b" is at ${b} according to its own CLUSTER_NODES, but at 127.0.0.1:${deserted} according to that of node "a"`,
    );
    for (const id of ['a', 'b']) await expectProblem(id, pattern);
    // Once the list is right, the problem goes away without a restart of the other node.
    await nodes.restart('a');
    await expectFormed();
  });

  it('the same id twice', async () => {
    nodes = await LocalNodes.prepare(2);
    const [one, two] = [nodes.raft('a'), nodes.raft('b')];
    await nodes.start('a', { nodes: `a=${one},b=${two}` });
    await nodes.start('b', { nodeId: 'a', nodes: `b=${one},a=${two}` });
    for (const id of ['a', 'b']) await expectProblem(id, /two processes call themselves "a"/);
    await nodes.stop('b');
    await nodes.start('b', { dataDirectory: `${nodes.directory}/as-b` });
    await expectFormed();
  });
});

describe('addresses', () => {
  it('a node without an id takes the one that the list has for its address', async () => {
    nodes = await LocalNodes.prepare(1);
    await nodes.start('a', { nodeId: '' });
    await expectFormed();
    await leadsAlone('a');
  });

  it('IPv4, IPv6 and host names form one cluster, with a shared secret', async () => {
    nodes = await LocalNodes.prepare(3, ['127.0.0.1', '[::1]', 'localhost']);
    for (const id of nodes.ids) await nodes.start(id, { secret: 'a-secret-that-all-share' });
    await expectFormed();
  });
});

describe('CLUSTER_TRANSPORT', () => {
  it('three nodes with plain TCP form one cluster, with a shared secret', async () => {
    nodes = await LocalNodes.prepare(3);
    for (const id of nodes.ids) await nodes.start(id, { transport: 'tcp', secret: 'a-secret-that-all-share' });
    await expectFormed();
  });
});
