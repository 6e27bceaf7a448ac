import { expect, it } from 'vitest';
import { buildReport } from '../../../node/src/load/aggregate/build-report.ts';
import { overviewOf } from '../../../node/src/load/judge/findings/overview.ts';
import { findingsOf } from '../../../node/src/load/result/findings.ts';
import type { RunReport } from '../../../node/src/load/result/schema/report.ts';
import { byDepth } from '../../support/depth.ts';
import { drawCase } from './cases.ts';
import { runCase } from './run-case.ts';

const count = byDepth({ all: 30, soak: 90 });

/** The words by which a reader recognizes a fact, whichever sentence has them. */
const facts = [
  /status 429/,
  /status 503/,
  /a timeout/,
  /target served \d|levelled off|highest sustained|sustained no rate/,
  /queue grew|levelled off|piled up/,
  /\d of [\d,]+ requests failed/,
  /target stalled/,
  /iterations were dropped/,
];

const choicesOfThresholds = [
  [],
  [{ metric: 'responseTime', expect: 'p95 < 500ms' }],
  [{ metric: 'failedRequests', expect: 'share < 1%' }],
];

function repetitionsIn(report: RunReport): readonly string[] {
  const { headline, why, trust, details } = overviewOf(report);
  // The sentences about the target count as one, because each is about another time or part of the run.
  const course = findingsOf(report, 'target').map(({ text }) => text);
  const notes = headline.notes.filter((note) => !course.includes(note));
  const sentences = [headline.reason, course.join('. '), ...notes, ...why, ...trust.reasons, ...details];
  return facts.flatMap((fact) => {
    const saying = sentences.filter((sentence) => fact.test(sentence));
    return saying.length > 1 ? [`${report.run.id}: ${saying.join(' | ')}`] : [];
  });
}

it('says each fact once, whatever the ailment and the thresholds', { timeout: count * 20_000 }, () => {
  const repetitions = Array.from({ length: count }, (_, seed) => {
    const thresholds = choicesOfThresholds[seed % choicesOfThresholds.length]!;
    return repetitionsIn(buildReport(runCase({ ...drawCase(seed, true), thresholds })));
  });
  expect(repetitions.flat()).toEqual([]);
});
