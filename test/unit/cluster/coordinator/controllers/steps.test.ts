import { expect, it } from 'vitest';
import type { LeaderContext } from '../../../../../node/src/cluster/coordinator/context.ts';
import { StepController } from '../../../../../node/src/cluster/coordinator/controllers/intervals.ts';
import { maxSteps, widenAgainAfterMs } from '../../../../../node/src/cluster/coordinator/timings.ts';
import type { CommandBody } from '../../../../../node/src/cluster/state/commands.ts';
import type { Run } from '../../../../../node/src/cluster/state/state.ts';
import { TuttiError } from '../../../../../node/src/lib/errors.ts';
import { silentLog } from '../../../../../node/src/lib/log.ts';
import { Script } from '../../state/reducer/script.ts';

it('widens the steps of long time series, as soon as every member can read them', async () => {
  let nowMs = 0;
  let isUpgraded = false;
  const proposed: CommandBody[] = [];
  const context: Partial<LeaderContext> = {
    propose: (body) => {
      proposed.push(body);
      if (!isUpgraded) return Promise.reject(new TuttiError('UPGRADE_NEEDED', 'upgrade node b'));
      return Promise.resolve({ ok: true, runId: 'run-1' });
    },
    clock: { nowMs: () => nowMs, at: () => () => undefined },
    log: silentLog,
  };
  const controller = new StepController(context as LeaderContext);
  const runWith = (steps: number): Run => ({
    ...Script.running().run,
    secondsPerStep: 4,
    firedPerSecond: Array.from({ length: steps }, () => 1),
  });
  await controller.reconcile(runWith(maxSteps - 1));
  expect(proposed).toEqual([]);
  const long = runWith(maxSteps);
  await controller.reconcile(long);
  expect(proposed).toEqual([{ kind: 'widenSteps', runId: 'run-1', secondsPerStep: 8 }]);
  isUpgraded = true;
  await controller.reconcile(long);
  expect(proposed).toHaveLength(1);
  nowMs += widenAgainAfterMs;
  await controller.reconcile(long);
  expect(proposed).toHaveLength(2);
});
