import { describe, expect, it } from 'vitest';
import { buildReport } from '../../../../node/src/load/aggregate/build-report.ts';
import {
  flawsBeyondLostNodes,
  hasOwnDelays,
  isLimitedByTarget,
  limitOf,
  longestOwnDelayMs,
} from '../../../../node/src/load/judge/blame.ts';
import { found, type MeasurementCode } from '../../../../node/src/load/judge/measurement-codes.ts';
import type { Finding, RunReport } from '../../../../node/src/load/result/schema/report.ts';
import { input } from '../result/sample.ts';

const sound = buildReport(input());
const findingsOf = (codes: readonly (MeasurementCode | Finding)[]): Finding[] =>
  codes.map((code) => (typeof code === 'string' ? found(code, code) : code));

/** A run of 2,000 iterations with a median of 5 s, whose latest request was `lateMs` late. */
function runWith(codes: readonly (MeasurementCode | Finding)[], lateMs = 0, rest: object = {}): RunReport {
  const findings = findingsOf(codes).map((finding) => ({ ...finding, source: 'measurement' as const }));
  const isDegraded = findings.some(({ effect }) => effect === 'missing');
  const { response, lateness } = sound.totals;
  return {
    ...sound,
    findings,
    verdict: isDegraded
      ? { kind: 'degraded', reasons: [] }
      : { kind: 'generator-limited', reasons: [], limitedBy: limitOf(findings) },
    totals: { ...sound.totals, response: { ...response, p50: 5_000 }, lateness: { ...lateness, max: lateMs } },
    ...rest,
  } as RunReport;
}
const heldBack = (figures: object): Finding => found('load_held_back', '', figures);
const ofTarget = (code: string) => ({ ...found('stop_late', ''), source: 'target', code }) as never;

it.each<[MeasurementCode[], string | undefined]>([
  [['dropped_by_target'], 'inFlight'],
  [['delayed_by_target'], 'stall'],
  [['delayed_by_target', 'dropped_at_limit'], 'inFlight'],
  [['dropped_by_target', 'cpu_short'], undefined],
])('a run with %j is limited by %s', (codes, limit) => {
  expect(limitOf(findingsOf(codes))).toBe(limit);
});

it.each<[MeasurementCode[], MeasurementCode[]]>([
  [['node_lost', 'no_majority', 'load_not_started', 'users_may_overlap'], []],
  [['node_lost', 'generator_failed'], ['generator_failed']],
  [['node_lost', 'sent_late'], ['sent_late']],
])('of %j, allowLost cannot cover %j', (codes, others) => {
  expect(flawsBeyondLostNodes(findingsOf(codes)).map(({ code }) => code)).toEqual(others);
});

describe("the generators' own delays", () => {
  it.each<[(MeasurementCode | Finding)[], boolean]>([
    [['sent_late'], true],
    [['dropped_by_target'], false],
    [['node_lost'], false],
    [['node_lost', 'sent_late'], true],
    [[heldBack({ iterations: 20 })], false],
    [[heldBack({ iterations: 21 })], true],
    [[heldBack({ iterations: 20 }), 'sent_late'], true],
  ])('are in the times of run %#: %j', (codes, hasDelays) => {
    expect(hasOwnDelays(runWith(codes))).toBe(hasDelays);
  });

  it('begin above a hundredth of the time of the users, or of the load that was held back', () => {
    const books = { ...sound.books, plannedUserMs: 1_000 };
    expect([10, 11].map((heldUserMs) => hasOwnDelays(runWith([heldBack({ heldUserMs })], 0, { books })))).toEqual([
      false,
      true,
    ]);
    const loads = [
      { name: 'large', books },
      { name: 'small', books: { ...books, fired: 100 } },
    ];
    expect(hasOwnDelays(runWith([{ ...heldBack({ iterations: 2 }), subject: 'load:small' }], 0, { loads }))).toBe(true);
  });

  it('have a known length only after pauses', () => {
    const nodes = [{ usage: { loopDelay: { max: 700 } } }, {}];
    expect(longestOwnDelayMs(runWith(['dropped_by_target'], 300))).toBe(0);
    expect(longestOwnDelayMs(runWith(['sent_late', 'dropped_by_target'], 300))).toBe(400);
    expect(longestOwnDelayMs(runWith(['read_late'], 300, { nodes }))).toBe(1_000);
    expect(longestOwnDelayMs(runWith(['sent_late', 'cpu_short'], 300))).toBe(Infinity);
  });
});

describe('the target is blamed for missing load', () => {
  it.each<[(MeasurementCode | Finding)[], number, boolean]>([
    [['dropped_by_target', 'stop_late'], 0, true],
    [['delayed_by_target', 'iterations_unanswered'], 0, true],
    [['dropped_by_target', 'sent_late'], 400, true],
    [['dropped_by_target', 'sent_late'], 401, false],
    [['dropped_by_target', 'cpu_short'], 0, false],
    [['dropped_by_target', heldBack({ iterations: 21 })], 0, false],
    [['dropped_by_target', 'node_lost'], 0, false],
    [['dropped_by_target', 'dropped_by_pauses'], 0, false],
    [['dropped_at_limit'], 0, false],
  ])('in run %#, with %j and %d ms of lateness: %s', (codes, lateMs, isBlamed) => {
    expect(isLimitedByTarget(runWith(codes, lateMs))).toBe(isBlamed);
  });

  it('at the limit in flight only if its timeline shows that it was full', () => {
    const isBlamed = (flaw: MeasurementCode, ...codes: string[]): boolean => {
      const run = runWith([flaw]);
      return isLimitedByTarget({ ...run, findings: [...run.findings!, ...codes.map(ofTarget)] });
    };
    expect(isBlamed('dropped_at_limit', 'target_slow_tail', 'target_overloaded')).toBe(true);
    expect(isBlamed('dropped_at_limit', 'target_saturated')).toBe(true);
    expect(isBlamed('dropped_at_limit', 'target_slow_tail')).toBe(false);
    expect(isBlamed('sent_late', 'target_overloaded')).toBe(false);
  });

  it("never if a region had an outage, and for a load only by its own flaws and the run's", () => {
    const run = runWith(['dropped_by_target']);
    expect(isLimitedByTarget({ ...run, verdict: { ...run.verdict, regions: ['eu'] } })).toBe(false);
    expect(isLimitedByTarget(runWith(['dropped_by_target', 'sent_late'], 0, { outages: [{}] }))).toBe(false);
    const ofLoads = [
      found('dropped_by_target', '', {}, { subject: 'load:a' }),
      found('dropped_by_pauses', '', {}, { subject: 'load:b' }),
    ];
    const isBlamed = (name: string, ...more: MeasurementCode[]): boolean =>
      isLimitedByTarget(runWith([...ofLoads, ...more]), { name, verdict: run.verdict } as never);
    expect([isBlamed('a'), isBlamed('b'), isBlamed('a', 'node_lost')]).toEqual([true, false, false]);
  });
});
