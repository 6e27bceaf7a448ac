import { describe, expect, it } from 'vitest';
import {
  maxReports,
  maxReportsPerHost,
  ProblemReporter,
} from '../../../../../node/src/consensus/transport/peers/peer-problems.ts';
import type { PeerProblem } from '../../../../../node/src/consensus/transport/transport.ts';
import { ManualClock } from '../../../../support/manual-clock.ts';

describe('problem reporter', () => {
  interface Fixture {
    readonly reporter: ProblemReporter;
    readonly seen: string[];
    readonly repeated: string[];
    readonly clock: ManualClock;
  }
  const make = (): Fixture => {
    const clock = new ManualClock();
    const [seen, repeated]: [string[], string[]] = [[], []];
    const onNew = ({ address, reason }: PeerProblem): void => void seen.push(`${address} ${reason}`);
    const onRepeated = ({ address, reason }: PeerProblem): void => void repeated.push(`${address} ${reason}`);
    return { seen, repeated, clock, reporter: new ProblemReporter({ onNew, onRepeated }, clock) };
  };

  it('reports each reason of an address once until it is cleared, even if two alternate', () => {
    const { reporter, seen, repeated } = make();
    for (let round = 0; round < 5; round += 1) {
      reporter.report('b:1', 'theirs');
      reporter.report('b:1', 'ours');
    }
    reporter.report('c:1', 'ours');
    expect(seen).toEqual(['b:1 theirs', 'b:1 ours', 'c:1 ours']);
    expect(repeated).toEqual(Array.from({ length: 4 }, () => ['b:1 theirs', 'b:1 ours']).flat());
    reporter.clear('b:1');
    reporter.report('b:1', 'ours');
    expect(seen).toHaveLength(4);
  });

  it('remembers the problems of listed peers despite thousands of unknown ones', () => {
    const { reporter, seen } = make();
    for (let index = 0; index < 1_000; index += 1) {
      reporter.report('b:1', 'wrong id');
      reporter.report(`unknown-${index}`, 'wrong secret');
    }
    expect(seen.filter((line) => line.startsWith('b:1'))).toHaveLength(1);
  });

  it('limits the new problems from one host to a number in each minute', () => {
    const { reporter, seen, repeated, clock } = make();
    for (let index = 0; index < 1_000; index += 1) reporter.report('b:1', `name ${index}`, '10.0.0.9');
    expect(seen).toHaveLength(maxReportsPerHost);
    expect(repeated).toHaveLength(1_000 - maxReportsPerHost);
    reporter.report('10.0.0.8', 'another version', '10.0.0.8');
    expect(seen.at(-1)).toBe('10.0.0.8 another version');
    clock.advance(60_000);
    reporter.report('b:1', 'name 999', '10.0.0.9');
    expect(seen.at(-1)).toBe('b:1 name 999');
  });

  it('marks problems as claimed if an incoming connection caused them', () => {
    const reported: PeerProblem[] = [];
    const record = (problem: PeerProblem): void => void reported.push(problem);
    const reporter = new ProblemReporter({ onNew: record, onRepeated: record }, new ManualClock());
    for (const host of ['10.0.0.9', '10.0.0.9', null]) reporter.report('b:1', 'another version', host);
    expect(reported.map(({ isClaimed = false }) => isClaimed)).toEqual([true, true, false]);
  });

  it('limits the new problems from all hosts, but not those that this node finds itself', () => {
    const { reporter, seen } = make();
    for (let index = 0; index < 1_000; index += 1) reporter.report(`host-${index}`, 'another version', `host-${index}`);
    expect(seen).toHaveLength(maxReports);
    reporter.report('b:1', 'wrong secret');
    expect(seen.at(-1)).toBe('b:1 wrong secret');
  });
});
