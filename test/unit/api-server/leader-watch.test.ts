import { expect, it } from 'vitest';
import { LeaderWatch } from '../../../node/src/api-server/routes.ts';
import { silentLog } from '../../../node/src/lib/log.ts';

it('leads to `tutti recover` once for each time that the nodes stay without a leader', () => {
  let nowMs = 0;
  const warnings: string[] = [];
  const watch = new LeaderWatch(() => nowMs, { ...silentLog, warn: (_, message) => void warnings.push(message) });
  const pass = (seconds: number, hasLeader: boolean): void => {
    for (let second = 0; second < seconds; second += 1) {
      nowMs += 1_000;
      watch.nodeAsked();
      if (hasLeader) watch.leaderAsked();
    }
  };
  pass(100, true);
  pass(20, false);
  pass(1, true);
  pass(20, false);
  expect(warnings).toEqual([]);
  pass(100, false);
  expect(warnings).toEqual([expect.stringContaining('`tutti recover`')]);
  pass(1, true);
  pass(40, false);
  expect(warnings).toHaveLength(2);
});
