import { expect, it } from 'vitest';
import { defaultRaftLimits } from '../../../../node/src/consensus/member/options.ts';
import { defaultSnapshotPolicy } from '../../../../node/src/consensus/member/snapshots/policy.ts';
import { maxFrameBytes } from '../../../../node/src/consensus/transport/stream/wire.ts';
import { MemoryCluster, openTrio } from './memory-cluster.ts';
import { errorWith } from '../../../support/error-with.ts';

const mebibytes = (count: number): number => count * 1024 * 1024;

it.each([
  ['maxProposalBytes', maxFrameBytes, 'from 1 to 8388608'],
  ['maxAppendBytes', maxFrameBytes + 1, 'from 1 to 8388608'],
  ['maxAppendBytes', Infinity, 'from 1 to 8388608'],
  ['maxProposalBytes', NaN, 'from 1 to 8388608'],
  ['maxInflightBytes', 0, 'from 1 to 67108864'],
  ['maxInflightBytes', mebibytes(64) + 1, 'from 1 to 67108864'],
  ['maxUncommittedBytes', NaN, 'from 1 to 67108864'],
  ['maxUncommittedBytes', mebibytes(1024), 'from 1 to 67108864'],
  ['maxTrailingBytes', -1, 'from 0 to Infinity'],
] as const)('a member whose %s is %d is not opened', async (name, value, bounds) => {
  const limits = { ...defaultRaftLimits, [name]: value };
  await expect(MemoryCluster.openWith({ limits }, 'a')).rejects.toMatchObject(
    errorWith('SETTINGS_INVALID', new RegExp(`^limits: ${name} is ${value}, .*${bounds}`)),
  );
});

it.each([
  ['maxBytesPerSecond', 0, 65_536],
  ['maxBytesPerSecond', 1_000, 65_536],
  ['intervalMs', NaN, 1],
  ['entries', 0, 1],
  ['logBytes', -1, 1],
] as const)('a member whose snapshots have a %s of %d is not opened', async (name, value, least) => {
  const policy = { ...defaultSnapshotPolicy, [name]: value };
  await expect(MemoryCluster.openWith({ policy }, 'a')).rejects.toMatchObject(
    errorWith('SETTINGS_INVALID', new RegExp(`^snapshots: ${name} is ${value}, .*from ${least} to Infinity`)),
  );
});

it.each(['lan', undefined])(
  'a member whose timings are %s is not opened, and the error lists the choices',
  async (timings) => {
    const options = { timings: timings as unknown as 'auto' };
    await expect(MemoryCluster.openWith(options, 'a')).rejects.toMatchObject(
      errorWith('SETTINGS_INVALID', `unknown timings "${timings}"`),
    );
  },
);

it.each([0, 300, NaN])('a member with a removeDeadAfterMs of %d is not opened', async (removeDeadAfterMs) => {
  await expect(MemoryCluster.openWith({ removeDeadAfterMs }, 'a')).rejects.toMatchObject(
    errorWith('SETTINGS_INVALID', new RegExp(`^removeDeadAfterMs is ${removeDeadAfterMs}, .*above 300`)),
  );
});

it('the largest possible command reaches every member, among others', { tags: 'long' }, async () => {
  const limits = { ...defaultRaftLimits, maxProposalBytes: mebibytes(8), maxAppendBytes: mebibytes(8) };
  const { cluster, leader } = await openTrio({ limits });
  const texts = ['x', 'y'.repeat(mebibytes(8)), 'z'];
  await cluster.outcome(Promise.all(texts.map((text) => leader.consensus.propose(Buffer.from(text)))));
  const hasAll = (): boolean => [...cluster.members.values()].every(({ machine }) => machine.applied.length === 3);
  await cluster.time.until('all to have them', hasAll);
  expect([...cluster.members.values()].map(({ machine }) => machine.applied)).toEqual([texts, texts, texts]);
});
