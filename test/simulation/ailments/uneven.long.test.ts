import { describe, expect, it } from 'vitest';
import type { RunReport } from '../../../node/src/load/result/schema/report.ts';
import { byDepth } from '../../support/depth.ts';
import { begunIn, perSecond } from './checker/log.ts';
import { scoreCapacity, searchCapacity } from './mechanisms/capacity.ts';
import { capacityOf } from './mechanisms/case.ts';
import { reportOf, simulateCase } from './mechanisms/run-seed.ts';
import { faultsOf, score } from './mechanisms/score.ts';
import { drawQueue, drawReplay } from './mechanisms/uneven.ts';

/** Tune the judges only with lower seeds. */
const firstSeed = 500_000;
const seeds = (length: number): readonly number[] => Array.from({ length }, (_, at) => firstSeed + at);
const uses = { sound: [0.5, 0.8, 0.8], overloaded: [1.2, 1.5], searched: [1.5, 2.5] };

/** A queue that chance forms does make responses slow, so a sentence about times alone is no such claim. */
const claimsOfOverload = ({ episodes = [], stages = [], held }: RunReport): readonly string[] => [
  ...episodes.map(({ code }) => code).filter((code) => !code.startsWith('target_slow')),
  ...stages.filter(({ leavesBacklog }) => leavesBacklog).map(() => 'a backlog'),
  ...(held?.limit ? [held.limit.text] : []),
];

describe('with random arrivals', () => {
  /** Also expects the rates of each report to be true. */
  const claimsAbout = (some: readonly number[]): readonly string[] =>
    some.flatMap((seed) => {
      const simulated = simulateCase(drawQueue(seed, uses.sound));
      const report = reportOf(simulated);
      expect(report.held?.ratePerSecond ?? 0, `seed ${seed}`).toBeLessThanOrEqual(simulated.run.rate);
      for (const stage of report.stages?.filter(({ isBlended }) => !isBlended) ?? []) {
        const count = begunIn(simulated.log, stage).length;
        const error = Math.abs(stage.offeredPerSecond - perSecond(count, stage));
        expect(error, `seed ${seed}`).toBeLessThan(perSecond(3 + count / 50, stage));
      }
      const claims = claimsOfOverload(report);
      return claims.length === 0 ? [] : `${seed}: ${claims.join()}`;
    });

  it('at most one sound queue in a hundred gets a claim of overload', () => {
    const count = byDepth({ all: 10, soak: 500 });
    const claimed = claimsAbout(seeds(count));
    expect(claimed.length, claimed.join('\n')).toBeLessThanOrEqual(count / 100);
  });

  it('the queues that once got such a claim get none', () => {
    expect(claimsAbout([54, 56, 59, 62, 91, 107, 153, 179, 229, 248, 316, 398])).toEqual([]);
  });

  it('the offered rate of a stage includes the time before its first arrival', () => {
    const simulated = simulateCase(drawQueue(500_494, uses.sound));
    expect(reportOf(simulated).stages![0]!.offeredPerSecond).toBeCloseTo(simulated.log.length / simulated.run.seconds);
  });

  it('a slow time names the burst with which it began', () => {
    const { findings = [] } = reportOf(simulateCase(drawQueue(179, uses.sound)));
    expect(findings.map(({ text }) => text).join()).toContain('beginning with a burst of random arrivals');
  });

  it('nine of ten overloads are told, once they amount to a hundred requests', () => {
    const runs = seeds(byDepth({ all: 8, soak: 200 }))
      .map((seed) => ({ ...drawQueue(seed, uses.overloaded), shape: 'steady' as const }))
      .filter((run) => (run.rate - capacityOf(run)) * run.seconds >= 100);
    const missed = runs.filter((run) => !claimsOfOverload(reportOf(simulateCase(run))).includes('target_overloaded'));
    expect(missed.length, missed.map(({ seed }) => seed).join()).toBeLessThanOrEqual(Math.ceil(runs.length / 10));
  });

  it('a lucky window does not hold a rate above the capacity', () => {
    const run = drawQueue(31, uses.overloaded);
    expect(reportOf(simulateCase(run)).held!.ratePerSecond).toBeLessThan(capacityOf(run) * 1.1);
  });

  it('a search finds the capacity of a queue within a tenth', async () => {
    for (const seed of seeds(byDepth({ all: 1, soak: 20 }))) {
      const drawn = drawQueue(seed, uses.searched, [50, 100]);
      const target = { ...drawn, shape: 'steady' as const, seconds: 60, timeoutMs: 30_000 };
      const capacity = await searchCapacity(target);
      expect.soft([capacity.arrivals, ...faultsOf(scoreCapacity(capacity, target))]).toEqual(['random']);
    }
  });
});

it('under timestamps, there is no false good news or stall, no held rate and no table of stages', () => {
  const marks = [200, ...seeds(byDepth({ all: 15, soak: 400 }))].flatMap((seed) => {
    const simulated = simulateCase(drawReplay(seed));
    const report = reportOf(simulated);
    expect([report.held, report.stages]).toEqual([undefined, undefined]);
    return score(report, simulated.log, simulated.run);
  });
  // In this run, a queue serves its newest requests first, so the oldest ones do hang while slow responses keep coming.
  const others = marks.filter(({ seed, kind }) => seed !== 500_288 || kind !== 'sentence');
  expect(faultsOf(others).filter((fault) => /goodNews|sentence: stall/.test(fault))).toEqual([]);
  const troubles = marks.filter(({ kind }) => kind === 'worstTold');
  const untold = faultsOf(troubles);
  expect(untold.length, untold.join('\n')).toBeLessThanOrEqual(troubles.length / 10 + byDepth({ all: 2, soak: 0 }));
});

it('takes no outage for a wave of later errors', () => {
  const { findings = [] } = reportOf(simulateCase(drawReplay(500_288)));
  expect(findings.filter(({ figures }) => figures['failedShare'] === 1)).toMatchObject([{ figures: { status: 502 } }]);
});
