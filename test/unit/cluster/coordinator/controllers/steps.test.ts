import { expect, it } from 'vitest';
import type { LeaderContext } from '../../../../../node/src/cluster/coordinator/context.ts';
import { StepController } from '../../../../../node/src/cluster/coordinator/controllers/intervals.ts';
import { maxSteps } from '../../../../../node/src/cluster/coordinator/timings.ts';
import type { CommandBody } from '../../../../../node/src/cluster/state/commands.ts';
import type { Run } from '../../../../../node/src/cluster/state/state.ts';
import { Script } from '../../state/reducer/script.ts';

it('widens the steps of long time series', async () => {
  const proposed: CommandBody[] = [];
  const context: Partial<LeaderContext> = {
    propose: (body) => {
      proposed.push(body);
      return Promise.resolve({ ok: true, runId: 'run-1' });
    },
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
});
