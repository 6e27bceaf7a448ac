import { describe, expect, it } from 'vitest';
import {
  afterEnd,
  allRecoveredMs,
  decide,
  type HostHealth,
  type Patience,
} from '../../../../node/src/api-server/hosts/decide.ts';

const patience: Patience = { failures: 3, recoveredAfterMs: 10_000, pauses: { firstMs: 100, maxMs: 1_000 } };
const nowMs = 100_000;
const healthy = (id: string): HostHealth => ({ id, isRunning: true, startedMs: 0, failures: 0, dueMs: Infinity });
const ended = (id: string, failures: number, dueMs: number): HostHealth => ({
  id,
  isRunning: false,
  startedMs: nowMs - 10,
  failures,
  dueMs,
});
const nothing = { start: [], replace: [], create: 0, againMs: Infinity };

describe('decide', () => {
  it('leaves hosts alone that run, also if there are more than wanted', () => {
    expect(decide([healthy('a'), healthy('b')], 1, nowMs, patience)).toEqual(nothing);
  });

  it('creates the hosts that are missing', () => {
    expect(decide([], 3, nowMs, patience)).toEqual({ ...nothing, create: 3 });
  });

  it('starts an ended host again when its pause is over', () => {
    const hosts = [healthy('a'), ended('b', 1, nowMs), ended('c', 1, nowMs + 50)];
    expect(decide(hosts, 3, nowMs, patience)).toEqual({ ...nothing, start: ['b'], againMs: nowMs + 50 });
  });

  it('replaces one hopeless host at a time', () => {
    const hosts = [healthy('a'), healthy('b'), healthy('c'), ended('d', 3, nowMs + 50), ended('e', 3, nowMs + 60)];
    expect(decide(hosts, 5, nowMs, patience)).toMatchObject({ replace: ['d'], create: 1, start: [] });
  });

  it('keeps the old disks without a healthy majority, because they may hold the only copy of the log', () => {
    const both = [healthy('a'), ended('b', 9, nowMs), ended('c', 9, nowMs)];
    expect(decide(both, 3, nowMs, patience)).toEqual({ ...nothing, start: ['b', 'c'] });
    expect(decide([ended('a', 9, nowMs)], 1, nowMs, patience)).toEqual({ ...nothing, start: ['a'] });
    expect(decide([healthy('a'), ended('b', 9, nowMs)], 2, nowMs, patience)).toEqual({ ...nothing, start: ['b'] });
  });

  it('counts a host as healthy only after it has run for a while, and then decides again', () => {
    const young = { ...healthy('b'), startedMs: nowMs - 1 };
    const decision = decide([healthy('a'), young, ended('c', 3, Infinity)], 3, nowMs, patience);
    expect(decision).toEqual({ ...nothing, againMs: nowMs - 1 + patience.recoveredAfterMs });
  });
});

describe('afterEnd', () => {
  const random = (): number => 0;
  const after = (failures: number, ranMs: number, exitCode: number | null): object =>
    afterEnd({ startedMs: nowMs - ranMs, failures }, { exitCode, nowMs, random }, patience);

  it('makes the pauses grow with each failure in a row', () => {
    expect(after(0, 10, 1)).toEqual({ failures: 1, dueMs: nowMs + 100 });
    expect(after(1, 10, null)).toEqual({ failures: 2, dueMs: nowMs + 200 });
    expect(after(9, 10, 0)).toEqual({ failures: 10, dueMs: nowMs + 1_000 });
  });

  it('forgets the failures of a host that has run for a while', () => {
    expect(after(2, 10_000, 1)).toEqual({ failures: 1, dueMs: nowMs + 100 });
  });

  it('starts a host at once that was told to restart', () => {
    expect(after(2, 10, 134)).toEqual({ failures: 0, dueMs: nowMs });
  });
});

it('allRecoveredMs waits until every host has been running for a while', () => {
  expect(allRecoveredMs([healthy('a'), { ...healthy('b'), startedMs: 500 }], patience)).toBe(10_500);
  expect(allRecoveredMs([healthy('a'), ended('b', 1, nowMs)], patience)).toBe(Infinity);
  expect(allRecoveredMs([], patience)).toBe(Infinity);
});
