import { expect, it } from 'vitest';
import type { Consensus, ConsensusStatus } from '../../../../node/src/consensus/member/consensus.ts';
import { TuttiError } from '../../../../node/src/lib/errors.ts';
import { silentLog } from '../../../../node/src/lib/log.ts';
import { handingOver } from '../../../../node/src/server/start-member.ts';

interface Ended {
  readonly transfers: number;
  readonly logged: readonly string[];
  readonly fields: readonly object[];
}

/** Stops a leader with these members, whose transfers fail, and returns the one log entry. */
async function ended(members: readonly string[], failure: Error): Promise<Ended> {
  let transfers = 0;
  const [logged, fields]: [string[], object[]] = [[], []];
  const log = {
    ...silentLog,
    info: (more: object, message: string) => {
      logged.push(message);
      fields.push(more);
    },
  };
  const voters = members.map((id) => ({ id, incarnation: id }));
  const status = { role: 'leader', membership: { clusterId: 'c', voters, unmet: 0 } } as unknown as ConsensusStatus;
  const transferLeadership = (): Promise<void> => {
    transfers += 1;
    return Promise.reject(failure);
  };
  const handOver = handingOver({ status: () => status, transferLeadership } as unknown as Consensus<unknown>, log);
  await handOver();
  await handOver();
  return { transfers, logged, fields };
}

const failed = new TuttiError('TRANSFER_FAILED', 'the leadership was not handed over: no other voter is connected');

it('the only voter stops as leader without trying a transfer', async () => {
  expect(await ended(['a'], failed)).toEqual({
    transfers: 0,
    logged: [expect.stringContaining('no other voter')],
    fields: [{}],
  });
});

it('a failed transfer is logged with its message, and a bug with its stack', async () => {
  const foreseen = await ended(['a', 'b'], failed);
  expect(foreseen.logged).toEqual([expect.stringContaining(failed.message)]);
  expect(foreseen.fields).toEqual([{ code: 'TRANSFER_FAILED' }]);
  const bug = new TypeError('a bug');
  expect((await ended(['a', 'b'], bug)).fields).toEqual([{ err: bug }]);
});
