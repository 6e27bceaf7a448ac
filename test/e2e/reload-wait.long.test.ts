import { expect, it, onTestFinished } from 'vitest';
import { buildReport } from '../../node/src/load/aggregate/build-report.ts';
import { openServer } from '../integration/load/generator/run-iterations.ts';
import { input } from '../unit/load/result/sample.ts';
import { tutti } from './support/tutti.ts';

// The rehearsal of Docker Compose follows new and refused plans on real nodes.
const last = buildReport(input());

it.each([
  { answer: { run_id: last.run.id }, said: 'this plan has already run' },
  { answer: { run_id: 'run-older' }, said: 'has already run as run-older' },
])('reload --wait does not present the last result as a new one: $said', async ({ answer, said }) => {
  const answers: Readonly<Record<string, object>> = {
    '/reload': { created: false, missing: [], ...answer },
    '/run': { runId: last.run.id, state: 'finished' },
    '/result': last,
    '/runs/run-older': { ...last, run: { ...last.run, id: 'run-older' } },
  };
  const { url, close } = await openServer((request, response) =>
    response.end(JSON.stringify(answers[request.url!] ?? {})),
  );
  onTestFinished(close);
  const { code, stdout, stderr } = await tutti(['reload', '--wait', '--quiet', '--node', url, '--patience', '120']);
  expect(stderr).toContain(said);
  expect({ isPrinted: stdout !== '', code }).toEqual({ isPrinted: true, code: 0 });
});
