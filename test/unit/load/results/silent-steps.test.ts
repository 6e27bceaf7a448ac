import { expect, it } from 'vitest';
import type { Period } from '../../../../node/src/load/results/report.ts';
import { silentSteps } from '../../../../node/src/load/results/text/silent-steps.ts';
import { liveRun, noAnswers, period, progress } from '../../cli/terminal/sample.ts';

const silent = (waiting: number, change = {}): Period => period(5, { ...noAnswers, toMs: 10_000, waiting, ...change });
const stepsOf = (...recentSteps: readonly (Period | null)[][]): ReturnType<typeof silentSteps> =>
  silentSteps({ ...liveRun(progress()), recentSteps });

it('names the steps that get no response, also if their requests time out', () => {
  expect(stepsOf([period(9), silent(1)], [silent(80, { requests: 9, failed: 9 })])).toEqual([
    { name: 'buy: log in', waiting: 80, text: 'no response in the last 5 s, 80 requests waiting' },
    { name: 'browse: show one product', waiting: 1, text: 'no response in the last 5 s, 1 request waiting' },
  ]);
});

it.each([
  ['gets responses', period(5, { toMs: 10_000, waiting: 80 })],
  ['sends nothing', silent(0)],
  ['has only just started', silent(3, { fromMs: 0, toMs: 1_000 })],
  ['was not measured', null],
])('does not name a step that %s', (_what, recent) => {
  expect(stepsOf([recent])).toEqual([]);
});
