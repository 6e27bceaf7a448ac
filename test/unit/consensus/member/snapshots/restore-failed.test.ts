import { describe, expect, it } from 'vitest';
import { TuttiError } from '../../../../../node/src/lib/errors.ts';
import { alone, leftBehind, trio } from './snapshot-trio.ts';
import { Recorder } from '../test-doubles.ts';
import { errorWith } from '../../../../support/error-with.ts';

/** Like a build with another snapshot format. */
class OtherBuild extends Recorder {
  readonly thrown = new SyntaxError('Unterminated string');

  override restore(): Promise<void> {
    return Promise.reject(this.thrown);
  }
}

describe('a state machine that cannot restore a snapshot ends the member, and the error names the entry, the reason and the remedy', () => {
  it('at a start, and leaves the disk unchanged', async () => {
    const { cluster, leader } = await alone();
    const { index } = (await cluster.outcome(leader.consensus.snapshot())) as { readonly index: number };
    await cluster.stop(leader);
    const machine = new OtherBuild();
    await expect(cluster.start('a', machine)).rejects.toMatchObject({
      code: 'APPLY_FAILED',
      cause: machine.thrown,
      message: expect.stringMatching(
        `^the state machine could not restore the snapshot at entry ${index} in memory: Unterminated string; .* a build`,
      ) as string,
    });
    expect(cluster.snapshotFiles.get('a')).toHaveLength(1);
    await cluster.start('a');
  });

  it("at a start with data of a newer version, with the state machine's own error", async () => {
    const { cluster, leader } = await alone();
    await cluster.outcome(leader.consensus.snapshot());
    await cluster.stop(leader);
    const error = new TuttiError('DATA_TOO_NEW', 'start the newer version again');
    const machine = new Recorder();
    machine.restore = () => Promise.reject(error);
    await expect(cluster.start('a', machine)).rejects.toBe(error);
  });

  it.each(['EINVAL', 'ENOSPC'])(
    'while it runs, when the leader sends a snapshot, even if the cause was %s',
    async (code) => {
      const cluster = await trio();
      const { leader, away } = await leftBehind(cluster);
      const { index } = cluster.snapshotFiles.get(leader.id)![0]!.stored.metadata;
      away.machine.gate = () => {
        throw Object.assign(new Error('Unterminated string'), { code });
      };
      cluster.rejoin(away.id);
      const fatal = await cluster.time.until('its end', () => away.events.find(({ kind }) => kind === 'fatal'), 20_000);
      const message = `^the state machine could not restore the snapshot at entry ${index} from the leader: Unt.* a build`;
      expect(fatal).toMatchObject({
        error: errorWith('APPLY_FAILED', new RegExp(message)),
      });
    },
  );
});
