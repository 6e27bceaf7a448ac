import { expect, it } from 'vitest';
import { checkPlanHere } from '../../../node/src/load/validate/check-plan.ts';
import type { RunControls } from '../../../node/src/load/run/standalone.ts';
import { LocalRuns } from '../../../node/src/server/standalone/local-runs.ts';
import { planText } from '../cluster/state/reducer/script.ts';

it('takes the next plan as soon as the page shows the end of a run, even if its reports are still being written', async () => {
  const written = Promise.withResolvers<undefined>();
  let [state, count] = ['running', 0];
  const runs = new LocalRuns({
    checkPlan: checkPlanHere,
    execute(_plan, _signal, onCreated) {
      onCreated({ id: `run-${++count}`, progress: () => ({ state }) } as RunControls);
      return written.promise;
    },
    onFailure: (error) => expect.unreachable(String(error)),
  });
  await runs.submit({ planText, submissionId: 'one' });
  await expect(runs.submit({ planText, submissionId: 'two' })).rejects.toMatchObject({ code: 'RUN_IN_PROGRESS' });
  state = 'finished';
  setImmediate(() => written.resolve(undefined));
  expect(await runs.submit({ planText, submissionId: 'two' })).toMatchObject({ runId: 'run-2', created: true });
});
