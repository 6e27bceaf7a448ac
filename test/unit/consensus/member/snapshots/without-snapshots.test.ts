import { expect, it } from 'vitest';
import { silentLog } from '../../../../../node/src/lib/log.ts';
import { Sessions } from '../../../../../node/src/consensus/member/sessions/sessions.ts';
import { snapshotOptions } from '../../../../../node/src/consensus/member/snapshots/open-snapshots.ts';
import { MemorySnapshotStore } from '../../../../support/memory-stores/memory-snapshot-store.ts';
import { MemoryCluster } from '../memory-cluster.ts';
import { Recorder } from '../test-doubles.ts';

it('without a result format for sessions there are no snapshots, and every place that needs one says so', async () => {
  const hint = /no snapshot and restore .*Sessions .* result format/;
  const stateMachine = new Sessions(new Recorder());
  const warnings: string[] = [];
  const log = { ...silentLog, warn: (_fields: object, message: string) => void warnings.push(message) };
  expect(snapshotOptions({ stateMachine, log }, new MemorySnapshotStore())).toEqual({});
  expect(warnings).toEqual([expect.stringMatching(hint)]);
  expect(() => snapshotOptions({ stateMachine, log, snapshots: { entries: 5 } }, new MemorySnapshotStore())).toThrow(
    hint,
  );

  const cluster = await MemoryCluster.open('a');
  const leader = await cluster.leader();
  const why = { message: expect.stringMatching(hint) as string };
  expect(await cluster.outcome(leader.consensus.snapshot())).toMatchObject({ code: 'NOT_SET_UP', ...why });
  await cluster.stop(leader);
  Object.assign(cluster.disks.get('a')!, { base: { index: 9, term: 1 }, entries: [] });
  await expect(cluster.start('a')).rejects.toMatchObject({ code: 'SETTINGS_INVALID', ...why });
});
