import { expect, it } from 'vitest';
import { checkPlanHere } from '../../../node/src/load/validate/check-plan.ts';
import type { RunControls } from '../../../node/src/load/run/standalone.ts';
import { filesNamedIn } from '../../../node/src/load/plan/files/named-files.ts';
import type { PlanFiles } from '../../../node/src/load/plan/plan-files.ts';
import { LocalRuns } from '../../../node/src/server/standalone/local-runs.ts';
import { planText } from '../cluster/state/reducer/script.ts';

it('takes the next plan as soon as the page shows the end of a run, even if its reports are still being written', async () => {
  const written = Promise.withResolvers<undefined>();
  let [state, count] = ['running', 0];
  const runs = new LocalRuns({
    checkPlan: checkPlanHere,
    filesNamedIn: () => Promise.resolve([]),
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

it('gives a later plan those files of the first plan that it names and does not bring', async () => {
  const encoded = (text: string): string => Buffer.from(text).toString('base64');
  const text = `config: { baseUrl: 'http://127.0.0.1:1', duration: 1s }
load: { model: rps, target: 1 }
scenarios: [{ name: one, dataFile: { path: ../data/users.csv, format: csv }, steps: [{ include: steps.yaml }] }]
`;
  const files = {
    'steps.yaml': encoded('- request: { method: POST, path: /, bodyFile: body.txt }'),
    'body.txt': encoded('hello'),
    '../data/users.csv': encoded('name\nann\n'),
  };
  const given: (PlanFiles | undefined)[] = [];
  const runs = new LocalRuns({
    checkPlan: checkPlanHere,
    filesNamedIn: (...asked) => Promise.resolve(filesNamedIn(...asked)),
    execute(plan, _signal, onCreated) {
      onCreated({ id: `run-${given.push(plan.files)}`, progress: () => ({ state: 'finished' }) } as RunControls);
      return Promise.resolve();
    },
    onFailure: (error) => expect.unreachable(String(error)),
  });
  await runs.run({ text, files, plan: await checkPlanHere(text, undefined, files) });
  const newer = { 'users.csv': encoded('name\nbob\n') };
  await runs.submit({ planText: text, submissionId: 'same' });
  await runs.submit({ planText: text, files: newer, submissionId: 'newer' });
  await runs.submit({ planText, submissionId: 'other' });
  expect(given.slice(1)).toEqual([files, { ...files, '../data/users.csv': undefined, ...newer }, {}]);
});
