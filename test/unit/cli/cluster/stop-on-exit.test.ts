import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import type { ClusterClient } from '../../../../node/src/cli/cluster/client.ts';
import type { ClusterOptions } from '../../../../node/src/cli/cluster/connect.ts';
import {
  awaitSubmission,
  type Cancellation,
  listenForCancellation,
} from '../../../../node/src/cli/cluster/stop-on-exit.ts';
import { followWithNotes } from '../../../../node/src/cli/cluster/report-run.ts';
import { systemClock } from '../../../../node/src/lib/clock.ts';

const cancelled = (): Cancellation => listenForCancellation(({ stop }) => stop('SIGTERM'));
const options = { quiet: true, node: 'http://127.0.0.1:1' } as ClusterOptions;
const hang = (): Promise<never> => new Promise(() => undefined);
let said = '';
beforeEach(() => {
  said = '';
  vi.useFakeTimers()
    .spyOn(console, 'error')
    .mockImplementation((line: string) => void (said += `${line}\n`));
});
afterEach(() => void vi.useRealTimers().restoreAllMocks());

function cancel(answers: Record<string, object>): Promise<unknown> {
  const ask = (path: string): Promise<unknown> => (path in answers ? Promise.resolve(answers[path]) : hang());
  const client = {
    clock: systemClock,
    get: ask,
    anyNode: ({ path }: { path: string }) => ask(path),
    poll: () => [],
  } as unknown as ClusterClient;
  return followWithNotes(client, 'run-1', options, cancelled());
}

it('a quiet command says which nodes may still send load, and that the reports are partial', async () => {
  const report = cancel({
    '/stop': { unconfirmed: ['asia'] },
    '/run': { runId: 'run-1', state: 'draining', elapsedMs: 3_200, durationMs: 18_000 },
    '/result': { run: { id: 'run-1', ended: null } },
  });
  await vi.advanceTimersByTimeAsync(7_000);
  await report;
  expect(said).toMatch(/stopped run-1: asia did not confirm the stop.*\n.*reports are partial/);
});

it.each([
  ['may still be running; to stop it: tutti stop --node', 7_000, () => cancel({})],
  ['may have started the run; to stop it', 7_000, () => awaitSubmission(hang(), options, cancelled())],
  ['was stopped, but no reports were written', 9_000, () => cancel({ '/stop': { unconfirmed: [] } })],
])('a quiet command gives up on a silent cluster, and says: %s', async (note, limitMs, start) => {
  const error = start().catch((thrown: unknown) => thrown);
  await vi.advanceTimersByTimeAsync(limitMs);
  expect(said).toContain(note);
  expect(await error).toMatchObject({ code: 'TIMEOUT' });
});
