import { describe, expect, it } from 'vitest';
import { customTimings, rungOf, timingsForRung, timingsProblem } from '../../../../node/src/consensus/raft/timings.ts';
import { timingProfiles } from '../../../../node/src/consensus/raft/types.ts';
import { Rig, sent, timings } from './rig.ts';

describe('timings', () => {
  it('of lan and wan match docs/reference/settings.md', () => {
    const [lan, wan] = [timingProfiles.lan, timingProfiles.wan];
    expect([lan.heartbeatMs, lan.electionTimeoutMinMs, lan.electionTimeoutMaxMs]).toEqual([50, 150, 300]);
    expect([wan.heartbeatMs, wan.electionTimeoutMinMs, wan.electionTimeoutMaxMs]).toEqual([250, 2_500, 5_000]);
  });

  it('allow two heartbeats before an election in every profile, every step of auto, and every valid custom setting', () => {
    const all = [...Object.values(timingProfiles), ...[5, 10, 20, 40, 80, 160, 320, 640].map(timingsForRung)];
    for (const one of [...all, customTimings(20, 100)]) expect(timingsProblem(one)).toBeNull();
    expect(timingsProblem(customTimings(50, 99))).toMatch('less than 2 heartbeats of 50 ms');
    expect(timingsProblem({ ...timingProfiles.lan, electionTimeoutMaxMs: 150 })).toMatch('otherwise, votes split');
    expect(timingsProblem({ ...timingProfiles.lan, heartbeatMs: Number.NaN })).toMatch('above 0 ms');
  });

  it('by measurement equal those of lan on a fast network, and are never shorter', () => {
    expect(timingsForRung(rungOf(0))).toEqual(timingProfiles.lan);
    expect(timingsForRung(rungOf(4.9))).toEqual(timingProfiles.lan);
  });

  it('by measurement give an election ten round trips, or five long ones, up to a limit', () => {
    for (const roundTripMs of [1, 7, 33, 90, 250, 640]) {
      expect(timingsForRung(rungOf(roundTripMs)).electionTimeoutMinMs).toBeGreaterThanOrEqual(
        (roundTripMs > 160 ? 5 : 10) * roundTripMs,
      );
    }
    expect(rungOf(1e9)).toBe(640);
    expect(rungOf(Infinity)).toBe(640);
  });

  it('of two nodes whose measurements differ by a factor of two differ by one step, and neither deposes the other', () => {
    for (let roundTripMs = 1; roundTripMs < 640; roundTripMs *= 1.1) {
      const [far, near] = [rungOf(roundTripMs), rungOf(roundTripMs / 2)];
      expect(far / near).toBeLessThanOrEqual(2);
      expect(timingsForRung(near).electionTimeoutMinMs).toBeGreaterThanOrEqual(1.5 * timingsForRung(far).heartbeatMs);
    }
  });
});

describe('a change of timings', () => {
  const slow = timingsForRung(160);

  it("lengthens or shortens a follower's current wait", () => {
    const rig = new Rig();
    rig.heartbeat('n2', 1);
    rig.step({ kind: 'timings', timings: slow });
    expect(rig.core.deadlineMs() - rig.nowMs).toBeGreaterThanOrEqual(slow.electionTimeoutMinMs);
    rig.step({ kind: 'timings', timings });
    expect(rig.core.deadlineMs() - rig.nowMs).toBeLessThanOrEqual(timings.electionTimeoutMaxMs);
  });

  it('applies to a leader from its next heartbeat on, and to check-quorum at once', () => {
    const rig = new Rig();
    rig.lead();
    rig.step({ kind: 'timings', timings: slow });
    expect(rig.core.deadlineMs() - rig.nowMs).toBeLessThanOrEqual(timings.heartbeatMs);
    expect(sent(rig.tick(), 'heartbeat')).toHaveLength(2);
    expect(rig.core.deadlineMs() - rig.nowMs).toBe(slow.heartbeatMs);
    rig.nowMs += timings.electionTimeoutMaxMs;
    rig.step({ kind: 'tick' });
    expect(rig.status.role).toBe('leader');
  });
});
