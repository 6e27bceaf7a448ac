import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { generatorSlew, nodeSlew, SlewingClock } from '../../../../node/src/load/schedule/slewing-clock.ts';

describe('SlewingClock', () => {
  it('begins with the first measurement', () => {
    const clock = new SlewingClock({ startMs: 1_000, errorMs: 0.5 }, 900, nodeSlew);
    expect(clock.runMs(900)).toBe(-100);
    expect(clock.runMs(3_500)).toBe(2_500);
    expect(clock.errorMs(900)).toBe(0.5);
  });

  it('ignores a measurement that agrees within its error', () => {
    const clock = new SlewingClock({ startMs: 1_000, errorMs: 1 }, 0, nodeSlew);
    clock.observe({ startMs: 1_000.8, errorMs: 1 }, 500);
    expect(clock.startMs(500)).toBe(1_000);
    clock.observe({ startMs: 1_000.8, errorMs: 1 }, 5_000);
    expect(clock.startMs(1e6)).toBe(1_000);
  });

  it('moves towards a different measurement by at most 500 ppm, until it is within the error', () => {
    const clock = new SlewingClock({ startMs: 1_000, errorMs: 1 }, 0, nodeSlew);
    clock.observe({ startMs: 1_011, errorMs: 1 }, 10_000);
    expect(clock.startMs(10_000)).toBe(1_000);
    expect(clock.startMs(12_000)).toBeCloseTo(1_001, 9);
    expect(clock.startMs(100_000)).toBe(1_010);
  });

  it('adopts a measurement at once before the run has begun', () => {
    const clock = new SlewingClock({ startMs: 1_000, errorMs: 1 }, 0, nodeSlew);
    clock.observe({ startMs: 1_011, errorMs: 1 }, 500);
    expect(clock.startMs(500)).toBe(1_010);
    expect(clock.errorMs(500)).toBe(2);
    // By the new measurement the run has already begun, so a step would start many arrivals at once.
    clock.observe({ startMs: 900, errorMs: 1 }, 950);
    expect(clock.startMs(950)).toBe(1_010);
  });

  it('never deviates by more than 500 ppm once the run has begun, whatever it measures', () => {
    const measured = fc.record({
      afterMs: fc.double({ min: 0, max: 10_000, noNaN: true }),
      startMs: fc.double({ min: 0, max: 5_000, noNaN: true }),
      errorMs: fc.double({ min: 0, max: 50, noNaN: true }),
    });
    fc.assert(
      fc.property(fc.array(measured, { maxLength: 20 }), (measurements) => {
        const clock = new SlewingClock({ startMs: 1_000, errorMs: 1 }, 0, nodeSlew);
        let nowMs = 1_000;
        let runMs = clock.runMs(nowMs);
        for (const { afterMs, startMs, errorMs } of measurements) {
          nowMs += afterMs;
          const next = clock.runMs(nowMs);
          expect(Math.abs(next - runMs - afterMs)).toBeLessThanOrEqual(afterMs * nodeSlew + 1e-6);
          clock.observe({ startMs, errorMs }, nowMs);
          expect(clock.runMs(nowMs)).toBe(next);
          // The reported error covers the start according to the latest measurement.
          expect(Math.abs(clock.startMs(nowMs) - startMs) + errorMs).toBeLessThanOrEqual(
            clock.errorMs(nowMs) + errorMs + 1e-6,
          );
          runMs = next;
        }
      }),
    );
  });

  it('follows an exact start by 5 ms per second in a generator', () => {
    const clock = new SlewingClock({ startMs: 1_000, errorMs: 0 }, 0, generatorSlew);
    clock.observe({ startMs: 1_011, errorMs: 0 }, 10_000);
    expect([10_000, 12_000, 13_000].map((nowMs) => clock.startMs(nowMs))).toEqual([1_000, 1_010, 1_011]);
  });

  it('adds 50 ppm to its error while there are no measurements', () => {
    const clock = new SlewingClock({ startMs: 0, errorMs: 1 }, 0, nodeSlew);
    expect(clock.errorMs(100_000)).toBeCloseTo(6, 9);
  });
});
