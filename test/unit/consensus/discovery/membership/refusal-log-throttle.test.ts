import { describe, expect, it } from 'vitest';
import { RefusalLogThrottle } from '../../../../../node/src/consensus/discovery/membership/refusal-log-throttle.ts';

const promotion = '"d" becomes a voter';
const behind = { code: 'NOT_CAUGHT_UP', message: 'd lacks the log' } as const;
const wrong = { code: 'CHANGE_IMPOSSIBLE', message: 'there is no d' } as const;

/** Returns the seconds at which a change that is refused every second is logged. */
function loggedAt(
  refusals: RefusalLogThrottle,
  refusal: Parameters<RefusalLogThrottle['shouldLog']>[1],
  fromMs: number,
  toMs: number,
) {
  const reported: number[] = [];
  for (let ms = fromMs; ms < toMs; ms += 1_000) if (refusals.shouldLog(promotion, refusal, ms)) reported.push(ms);
  return reported;
}

describe('a membership change that is refused', () => {
  it('is logged at once if the refusal is permanent, and after half a minute if it should have passed', () => {
    expect(loggedAt(new RefusalLogThrottle(), wrong, 0, 60_000)).toEqual([0]);
    expect(loggedAt(new RefusalLogThrottle(), behind, 0, 60_000)).toEqual([30_000]);
  });

  it('is logged again for another reason, and every ten minutes', () => {
    const refusals = new RefusalLogThrottle();
    expect(loggedAt(refusals, wrong, 0, 10_000)).toEqual([0]);
    expect(loggedAt(refusals, { ...wrong, message: 'd has no address' }, 10_000, 1_300_000)).toEqual([
      10_000, 610_000, 1_210_000,
    ]);
    expect(loggedAt(new RefusalLogThrottle(), behind, 0, 700_000)).toEqual([30_000, 630_000]);
  });

  it('is forgotten after a minute without an attempt', () => {
    const refusals = new RefusalLogThrottle();
    expect(loggedAt(refusals, wrong, 0, 1_000)).toEqual([0]);
    expect(loggedAt(refusals, wrong, 59_000, 60_000)).toEqual([]);
    expect(loggedAt(refusals, wrong, 119_000, 120_000)).toEqual([119_000]);
  });

  it('has another half minute after it has succeeded', () => {
    const refusals = new RefusalLogThrottle();
    expect(loggedAt(refusals, behind, 0, 29_000)).toEqual([]);
    refusals.forget(promotion);
    expect(loggedAt(refusals, behind, 29_000, 60_000)).toEqual([59_000]);
  });
});
