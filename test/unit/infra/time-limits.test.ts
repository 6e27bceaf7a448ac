import { describe, expect, it } from 'vitest';
import { StackMachines, type WakeableStack } from '../../../infra/src/operations/wake/machines.ts';
import { makeTimeFor } from '../../../infra/src/operations/wake/time-limit.ts';
import { stopSchedule } from '../../../infra/src/plan/stop-schedule.ts';
import { checkPlanHere } from '../../../node/src/load/validate/check-plan.ts';
import { timeLimitWarnings } from '../../../node/src/server/plan-source/plan-submitter.ts';
import { planText } from '../../simulation/cluster-run/plan-texts.ts';
import { fakeContext, FakeStorage } from '../../support/cloud/fake-context.ts';
import { stackOutputs } from '../../support/cloud/outputs.ts';

const hourMs = 3_600_000;

describe('the job that stops a pool', () => {
  /** Returns the first time after `fromMs` at which a schedule is due. */
  function nextRun(schedule: string, fromMs: number): number {
    const [minute, ...fields] = schedule.split(' ').map((field) => field.split(','));
    for (let atMs = new Date(fromMs).setUTCMinutes(Number(minute), 0, 0); ; atMs += hourMs) {
      const at = new Date(atMs);
      const values = [at.getUTCHours(), at.getUTCDate(), at.getUTCMonth() + 1];
      const isDue = values.every((value, index) => fields[index]!.some((one) => one === '*' || Number(one) === value));
      if (isDue && atMs > fromMs) return atMs;
    }
  }

  it.each([0.25, 1, 8, 23, 24, 25, 100, 672, 720])('runs after %d hours, not before, and then again', (hours) => {
    for (const now of ['2027-01-30T23:50', '2027-02-01T00:05', '2028-02-28T12:00', '2027-12-31T23:59']) {
      const nowMs = Date.parse(`${now}Z`);
      const stopMs = nowMs + hours * hourMs;
      const schedule = stopSchedule(nowMs, stopMs);
      expect(nextRun(schedule, nowMs - 600_000)).toBe(stopMs);
      expect((nextRun(schedule, stopMs) - stopMs) / hourMs).toBeLessThanOrEqual(
        hours < 23 ? 1 : hours < 600 ? 24 : 62 * 24,
      );
    }
  });
});

describe('before an upload', () => {
  const idle = { 'my-live/progress.json': { format: 29, run: null } };
  const running = { 'my-live/progress.json': { format: 29, run: { id: 'run-1', unixMs: 0, stage: '', figures: [] } } };
  const unsaved = { ...idle, 'my-results/status/1.yaml': [{ time: '', state: 'started', run: 'run-2', message: '' }] };
  const pools = { cloudRun: { stopsAt: '2026-11-23T00:00:00Z' } };

  it.each<[number, number, number, RegExp, object, Partial<WakeableStack>?]>([
    [2, 21, 0, /^$/, idle],
    [2, 23, 3, /^the nodes reach their time limit in 1h, and the plan takes 2h; restarting/, idle],
    [2, 23, 0, /^warning: .*run-1 is in progress/, running],
    [2, 23, 0, /^warning: .*run-2 is in progress/, unsaved],
    [25, 0, 0, /^warning: .*raise the limit/, idle],
    [25, 1, 3, /restarting.*\nwarning: .*raise the limit/, idle],
    [2, 21, 0, /^$/, idle, pools],
    [2, 23, 0, /^warning: .*renews the limit/, idle, pools],
  ])('%d hours at hour %d stop %d machines, and print %s', async (hours, age, stops, printed, objects, stack) => {
    const storage = new FakeStorage();
    for (const [path, value] of Object.entries(objects)) {
      const [bucket, ...name] = path.split('/');
      storage.put(bucket!, name.join('/'), JSON.stringify(value));
    }
    const { context, done, progress } = fakeContext({ storage });
    await context.pause(age * hourMs);
    const machines = new StackMachines(
      { ...context, progress: context.printer.progress },
      { ...stackOutputs, plan: 'gs://my-config/plan.yaml', ...stack },
    );
    await makeTimeFor(machines, await checkPlanHere(planText(5, hours * 3_600), 'plan.yaml'));
    expect([done.length, progress.join('\n')]).toEqual([stops, expect.stringMatching(printed)]);
  });
});

it.each([
  [122, undefined],
  [60, '60'],
  [-5, '1'],
  [-60, undefined],
])('with %d minutes left for a plan of two hours, the leader warns of %s', async (minutes, told) => {
  const plan = await checkPlanHere(planText(5, 7_200), 'plan.yaml');
  const warnings = timeLimitWarnings({ stopsAtUnixMs: minutes * 60_000 }, plan, 0);
  expect(/in (\S+) min/.exec(warnings.join())?.[1]).toBe(told);
});
