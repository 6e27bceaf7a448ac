import { expect, it } from 'vitest';
import { timingsOf } from '../../../node/src/server/own-consensus.ts';
import { timingProfiles } from '../../../node/src/consensus/raft/types.ts';
import { readSettings } from '../../../node/src/settings/read.ts';
import type { Settings } from '../../../node/src/settings/schema.ts';

const of = (settings: Partial<Settings>): unknown => timingsOf(settings as Settings);
const custom = (heartbeat: string, election: string): unknown =>
  timingsOf(
    readSettings({ CLUSTER_TIMINGS: 'custom', CLUSTER_HEARTBEAT_MS: heartbeat, CLUSTER_ELECTION_TIMEOUT_MS: election }),
  );

it('CLUSTER_TIMINGS selects a profile, the measured timings, or custom ones', () => {
  expect(of({ timings: 'lan' })).toBe(timingProfiles.lan);
  expect(of({ timings: 'wan' })).toBe(timingProfiles.wan);
  expect(of({ timings: 'auto' })).toBe('auto');
  expect(custom('100', '600')).toMatchObject({
    heartbeatMs: 100,
    electionTimeoutMinMs: 600,
    electionTimeoutMaxMs: 1_200,
  });
  expect(() => custom('100', '199')).toThrow('CLUSTER_HEARTBEAT_MS');
});

it('the election timeout may be a range', () => {
  expect(custom('150', '300-500')).toMatchObject({
    heartbeatMs: 150,
    electionTimeoutMinMs: 300,
    electionTimeoutMaxMs: 500,
  });
  for (const bad of ['500-300', '300-300', '300-', '-500', '20-500', '300-60001', '300-400-500'])
    expect(() => custom('10', bad)).toThrow(/CLUSTER_ELECTION_TIMEOUT_MS.*such as 300-500/);
});
