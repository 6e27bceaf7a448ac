import { expect, it } from 'vitest';
import type { Period, StepReport } from '../../../node/src/load/result/schema/report.ts';
import { silenceOf, silentSteps } from '../../../node/src/report/content/silent-steps.ts';
import { hanging, liveRun, noAnswers, period, progress } from '../cli/terminal/sample.ts';

const silent = (waiting: number, change = {}): Period =>
  period(5, { ...noAnswers, response: hanging, toMs: 10_000, waiting, ...change });
const timeouts = { requests: 9, failed: 9, errors: { timeout_error: 9 }, response: { ...hanging, max: 500 } };
const stepsOf = (...recentSteps: readonly (Period | null)[][]): ReturnType<typeof silentSteps> =>
  silentSteps({ ...liveRun(progress()), recentSteps });

it('names the steps that get no response, also if their requests time out', () => {
  expect(stepsOf([period(9), silent(1)], [silent(80, timeouts)])).toEqual([
    { name: 'buy: log in', waiting: 80, awaited: 'response', text: 'no response in the last 5 s, 80 requests waiting' },
    {
      name: 'browse: show one product',
      waiting: 1,
      awaited: 'response',
      text: 'no response in the last 5 s, 1 request waiting',
    },
  ]);
});

it.each([
  ['gets responses', period(5, { toMs: 10_000, waiting: 80 })],
  ['sends nothing', silent(0)],
  ['has only just started', silent(3, { fromMs: 0, toMs: 1_000 })],
  ['was not measured', null],
  ['sent a request just now, after a pause', silent(1, noAnswers)],
  ['has waited for little more than a second', silent(1, { response: { ...hanging, max: 1_200 } })],
  ['was refused at once, and has sent another request', silent(1, { ...noAnswers, requests: 9, failed: 9 })],
  ['receives the events of a stream', silent(1, { events: 3 })],
  ['sends WebSocket messages, which have no time', silent(1, { requests: 9 })],
])('does not name a step that %s', (_what, recent) => {
  expect(stepsOf([recent])).toEqual([]);
});

it('says that a step that receives gets no message', () => {
  const { report } = liveRun(progress());
  const steps = [{ ...report.scenarios[0]!.steps[0]!, kind: 'receive' as const }];
  const scenarios = [{ ...report.scenarios[0]!, steps }];
  const found = silentSteps({ report: { ...report, scenarios }, recentSteps: [[silent(80, timeouts)]] });
  expect([silenceOf(found), found[0]!.text]).toEqual(['no message in', 'no message in the last 5 s, 80 users waiting']);
});

const usually = (ms: number): Partial<StepReport> => ({ response: { ...period(0).response, p95: ms, p999: ms } });
const unanswered = { response: { ...noAnswers.response, p999: 0 } };
const streaming = { ...unanswered, stream: { events: 7 } as NonNullable<StepReport['stream']> };

it.each([
  ['is quick', usually(50), 2_100, 1],
  ['usually takes 8 s', usually(8_000), 9_000, 0],
  ['usually takes 8 s', usually(8_000), 13_000, 1],
  ['has never been answered', unanswered, 3_000, 0],
  ['has never been answered', unanswered, 5_100, 1],
  ['is a stream between two events', streaming, 60_000, 0],
])('a step that %s is named only when its response is overdue', (_what, change, waitedMs, named) => {
  const { report } = liveRun(progress());
  const scenarios = report.scenarios.map((each) => ({ ...each, steps: [{ ...each.steps[0]!, ...change }] }));
  const recentSteps = [[silent(1, { response: { ...hanging, max: waitedMs } })]];
  expect(silentSteps({ report: { ...report, scenarios }, recentSteps })).toHaveLength(named);
});
