import { expect, it } from 'vitest';
import { timingProfiles } from '../../../../node/src/consensus/index.ts';
import { silentLog } from '../../../../node/src/lib/log.ts';
import { freeNodes } from '../../../support/ports.ts';
import { eventually } from './eventually.ts';
import { closeMembersAfterEach, open } from './open-members.ts';

closeMembersAfterEach();

it.each(['grpc', 'tcp'] as const)(
  'members with incompatible timings report each other, in one line of the log, over %s',
  { tags: 'long' },
  async (wire) => {
    const list = await freeNodes('a', 'b');
    const logged: string[] = [];
    const log = { ...silentLog, warn: (_: object, message: string) => void logged.push(message) };
    const slow = await open('a', list, wire, undefined, { timings: timingProfiles.wan, log });
    const hasty = await open('b', list, wire, undefined, { log });
    const seldom = /^when node "a" leads, it sends a heartbeat every 250 ms, .* node "b" .* 150 ms .* CLUSTER_TIMINGS$/;
    for (const { consensus } of [slow, hasty])
      await eventually('a problem', () => consensus.status().problems.some(({ reason }) => seldom.test(reason)));
    await eventually('all to be met', () => hasty.consensus.status().membership?.unmet === 0);
    expect(logged.filter((line) => seldom.test(line))).toHaveLength(2);
  },
);
