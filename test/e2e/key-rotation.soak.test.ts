import { mkdirSync, renameSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import type { TlsIdentity } from '../../node/src/consensus/transport/options.ts';
import { TestAuthority } from '../integration/consensus/transport/support/certificates.ts';
import { type LogLine, TestCluster } from './support/cluster.ts';
import { expectFiredOnce, expectPlannedUntilStop } from './support/fired-once.ts';
import { type Recorder, startRecorder } from './support/recorder.ts';

const takes = /^using the new keys/;
const ratePerSecond = 50;

let cluster: TestCluster;
let recorder: Recorder;
beforeEach(async () => {
  recorder = await startRecorder();
  cluster = await TestCluster.prepare(3);
});
afterEach(async () => {
  await cluster.stop();
  await recorder.stop();
});

let sets = 0;
/** Replaces a complete set of keys by one rename, as `tutti credentials sync` does. */
function put(id: string, { cert, key, ca }: TlsIdentity): void {
  const folder = join(cluster.directory, `${id}-keys`);
  const set = `set-${(sets += 1)}`;
  mkdirSync(join(folder, set), { recursive: true });
  for (const [name, text] of Object.entries({ 'node.pem': cert, 'node.key': key, 'ca.pem': ca }))
    writeFileSync(join(folder, set, name), text);
  symlinkSync(set, join(folder, '.next'));
  renameSync(join(folder, '.next'), join(folder, 'current'));
}

const lines = (pattern: RegExp): readonly LogLine[] =>
  cluster.members.flatMap(({ id }) => cluster.log(id)).filter(({ msg }) => pattern.test(msg));

function startNode(id: string, transport: string): void {
  const file = (name: string): string => join(cluster.directory, `${id}-keys`, 'current', name);
  const keys = { 'tls-cert-file': file('node.pem'), 'tls-key-file': file('node.key'), 'tls-ca-file': file('ca.pem') };
  // With these timings a short pause of the machine causes no election, so only the keys can.
  cluster.startNode(id, { ...keys, transport, timings: 'wan' });
}

/** Gives every node new keys, and waits until all nodes use them. */
async function rotate(keysOf: (id: string) => TlsIdentity): Promise<void> {
  const before = lines(takes).length;
  for (const { id } of cluster.members) put(id, keysOf(id));
  await cluster.until('all nodes to take their keys', () => lines(takes).length === before + cluster.members.length);
}

describe.each(['grpc', 'tcp'])(
  'renewing keys under load with CLUSTER_TRANSPORT=%s',
  { timeout: 600_000 },
  (transport) => {
    it('replaces the authority without losing a connection or the leader, and admits a node that starts again', async () => {
      const [before, after] = [new TestAuthority('before'), new TestAuthority('after')];
      const both = before.pem + after.pem;
      for (const { id } of cluster.members) {
        put(id, before.keysOf(id));
        startNode(id, transport);
      }
      await cluster.formed();
      await cluster.submit(recorder.plan('10m', ratePerSecond), 'rotation');
      await cluster.runReaches('running', 1_000);
      const isLost = (): readonly LogLine[] => lines(/^lost: |^now (preCandidate|candidate)/);
      // Starting the generators can cause an election on a busy machine, so only what follows counts.
      await cluster.formed();
      const [leader, elections] = [await cluster.leader(), lines(/^elected leader/).length];
      const lostBefore = isLost().length;
      await rotate((id) => before.keysOf(id, { ca: both }));
      await rotate((id) => after.keysOf(id, { ca: both }));
      await rotate((id) => after.keysOf(id));
      expect(isLost().slice(lostBefore)).toEqual([]);
      expect([await cluster.leader(), lines(/^elected leader/).length]).toEqual([leader, elections]);
      expect((await cluster.runReaches('running')).state).toBe('running');
      await cluster.stopRun();
      await expectFiredOnce(cluster, recorder, await expectPlannedUntilStop(cluster, ratePerSecond));
      // The existing connections use keys that no node trusts any more. A new connection needs the new keys.
      const follower = cluster.members.find(({ id }) => id !== leader)!.id;
      await cluster.processes.kill(follower, 'SIGTERM');
      const from = cluster.log(follower).length;
      startNode(follower, transport);
      await cluster.until(
        'the node to connect to both others',
        () =>
          new Set(
            cluster
              .log(follower)
              .slice(from)
              .flatMap(({ msg, peer }) => (msg === 'connected' ? [peer] : [])),
          ).size === 2,
      );
    });
  },
);
