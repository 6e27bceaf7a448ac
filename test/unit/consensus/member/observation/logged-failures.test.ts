import { pino } from 'pino';
import { expect, it } from 'vitest';
import type { Log } from '../../../../../node/src/lib/log.ts';
import { TuttiError } from '../../../../../node/src/lib/errors.ts';
import { defaultSnapshotPolicy } from '../../../../../node/src/consensus/member/snapshots/policy.ts';
import { MemoryCluster } from '../memory-cluster.ts';
import { turn } from '../manual-time.ts';
import { openRig } from '../scripted-rig.ts';
import { ManualStore, peer } from '../test-doubles.ts';

/**
 * A logger as a user makes one, without serializers: of an error it writes only the message, or what stands under
 * `err`.
 */
function plainPino(): { readonly log: Log; readonly lines: { msg: string; err?: { stack: string } }[] } {
  const lines: { msg: string; err?: { stack: string } }[] = [];
  return { lines, log: pino({}, { write: (line) => void lines.push(JSON.parse(line) as (typeof lines)[0]) }) };
}

const toldWithStack = (msg: string): object => ({
  msg,
  err: { stack: expect.stringContaining('logged-failures.test.ts') as string },
});

it('the failure of a request handler is logged with its stack by any logger', async () => {
  const { log, lines } = plainPino();
  const { consensus, transport } = await openRig({ log });
  consensus.handle('mine', () => Promise.reject(new Error('no such user')));
  transport.handlers.onPeerUp(peer('b'));
  transport.handlers.onFrame(peer('b'), { kind: 'request', requestId: 1, method: 'mine', body: Buffer.alloc(0) });
  await turn();
  expect(lines.at(-1)).toMatchObject(toldWithStack('a request handler failed: no such user'));
});

it('so is the reason why a member did not close cleanly, and a failure after that', async () => {
  const { log, lines } = plainPino();
  const store = new ManualStore();
  store.close = () => Promise.reject(new Error('no such file'));
  const { consensus } = await openRig({ log, store });
  await consensus.close();
  expect(lines.at(-1)).toMatchObject(toldWithStack('the log store did not close cleanly: no such file'));
  store.failIdle(new TuttiError('DISK_FAILED', 'the disk is gone'));
  expect(lines.at(-1)).toMatchObject(toldWithStack('failed while closing: the disk is gone'));
});

it('so is the reason why no snapshot was taken, once', async () => {
  const { log, lines } = plainPino();
  const cluster = await MemoryCluster.openWith({ log, policy: { ...defaultSnapshotPolicy, logBytes: 1 } }, 'a');
  const leader = await cluster.leader();
  // One at a time, since no snapshot begins while that of the empty state is being taken.
  await cluster.time.until('the first one', () => leader.consensus.status().snapshotIndex > 0);
  leader.machine.snapshot = () => {
    throw new Error('no memory');
  };
  await cluster.propose(leader, 'one');
  await cluster.time.until('it to be told', () => lines.at(-1)?.err);
  expect(lines.at(-1)).toMatchObject(toldWithStack('no snapshot was taken, so the log is kept: no memory'));
});
