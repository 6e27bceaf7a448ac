import { expect, it, vi } from 'vitest';
import type { StateMachine } from '../../../../../node/src/consensus/member/consensus.ts';
import { Sessions } from '../../../../../node/src/consensus/member/sessions/sessions.ts';
import { MemoryCluster } from '../memory-cluster.ts';

async function openWithSessions(...ids: string[]): Promise<[MemoryCluster, Map<string, Sessions<string>>]> {
  const machines = new Map<string, Sessions<string>>();
  const around = (recorder: StateMachine<string>, id: string): StateMachine<string> => {
    machines.set(id, new Sessions(recorder));
    return machines.get(id) as unknown as StateMachine<string>;
  };
  return [await MemoryCluster.openWith({ around }, ...ids), machines];
}

it('a session on a member that does not serve sessions is refused at once, with the remedy', async () => {
  const [cluster, machines] = await openWithSessions('a');
  const { consensus } = await cluster.leader();
  const opening = machines.get('a')!.open(consensus, { clock: cluster.time.clock });
  await expect(opening).rejects.toMatchObject({
    code: 'NOT_SET_UP',
    isFatal: false,
    message: expect.stringContaining('`serve(member)`') as string,
  });
});

it('a leader that does not serve sessions is reported, even if the last attempt has no time for its answer', async () => {
  const [cluster, machines] = await openWithSessions('a', 'b', 'c');
  const leader = await cluster.leader();
  const [follower] = cluster.others(leader);
  const sessions = machines.get(follower!.id)!;
  sessions.serve(follower!.consensus);
  const open = (timeoutMs: number): Promise<unknown> =>
    cluster.outcome(sessions.open(follower!.consensus, { clock: cluster.time.clock, timeoutMs }));
  const message = `"${leader.id}" has no handler for "consensus.session"`;
  const asked = vi.spyOn(follower!.consensus, 'request');
  // An answer takes 2 ms and a pause 10 ms, so the third attempt would begin as the time ends, or 1 ms before.
  expect(await open(24)).toMatchObject({ code: 'NOT_SET_UP', message });
  expect(asked).toHaveBeenCalledTimes(2);
  expect(await open(25)).toMatchObject({
    code: 'TIMEOUT',
    isRetryable: true,
    message: `no session was opened within 25 ms: ${message}`,
    cause: { code: 'NOT_SET_UP' },
  });
});
