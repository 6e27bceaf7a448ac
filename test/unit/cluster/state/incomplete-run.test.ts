import { expect, it } from 'vitest';
import { incompleteInput } from '../../../../node/src/cluster/state/incomplete-run.ts';
import { buildReport } from '../../../../node/src/load/aggregate/build-report.ts';
import { summarize } from '../../../../node/src/load/comparisons.ts';
import { doubtAbout } from '../../../../node/src/load/judge/compare/obstacles.ts';
import { exitCodeOf } from '../../../../node/src/load/judge/exit-code.ts';
import type { RunReport } from '../../../../node/src/load/result/schema/report.ts';
import { renderJunit } from '../../../../node/src/report/junit.ts';
import { a, b, c, interval, planText, Script } from './reducer/script.ts';

const thresholds = `thresholds:
  - { metric: responseTime, expect: p95 < 60s }
  - { metric: responseTime, expect: p95 > 60s }
  - { metric: requests, expect: count > 200 }
`;

/** Node b has reported one second of two. Node a has closed its last interval late, after one more arrival. */
function incomplete(): RunReport {
  const script = Script.running(planText + thresholds);
  script.count(interval(a, 0, { fired: 17, answered: 17 }));
  script.count(interval(b, 0, { fired: 17, answered: 17 }));
  script.count(interval(c, 0, { fired: 16, answered: 16 }));
  script.count(interval(a, 1, { fired: 18, answered: 13 }, false, 5));
  script.count(interval(c, 1, { fired: 17, answered: 17 }));
  return buildReport(incompleteInput(script.run, 'no leader')!);
}

it('an incomplete result accounts for the measured time, and does not blame the target for open requests', () => {
  const { run, books, verdict } = incomplete();
  expect(run).toMatchObject({ state: 'aborted', incomplete: true, durationMs: 2_000 });
  expect(books).toMatchObject({ planned: 101, fired: 85, lost: 16, unanswered: 5, balanced: true });
  expect(verdict.reasons).toEqual([
    'the end of the run is missing: no leader',
    'node b: no measurements from 0:01 to 0:02 (16 planned iterations)',
  ]);
  expect(incompleteInput(Script.running().run, 'no leader')).toBeNull();
});

it('an incomplete result passes nothing, is part of no trend, and is a doubtful baseline', () => {
  const report = incomplete();
  expect(report.thresholds?.map(({ passed }) => passed)).toEqual([null, false, null]);
  expect(exitCodeOf(report)).toBe(123);
  expect(renderJunit(report)).toMatch(/<failure[^>]*INCOMPLETE/);
  expect(summarize(report, '', '')).toMatchObject({ series: null, headline: { outcome: 'Incomplete', tone: 'bad' } });
  expect(doubtAbout(report)).toBe('is incomplete, and covers only 2.0 s of 6.0 s');
});
