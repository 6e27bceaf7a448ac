import { describe, expect, it } from 'vitest';
import type { NodeReport } from '../../../node/src/load/result/schema/report.ts';
import type { ClusterHealth } from '../../../node/src/server/api/health.ts';
import { assertLosses, leaderAmong, type Loss } from '../../support/rehearsed-run.ts';

describe('the leader in a rehearsal', () => {
  const node = (state: ClusterHealth['state'], term: number): { readonly health: ClusterHealth } => ({
    health: { state, term } as ClusterHealth,
  });

  it('is the one of the highest term', () => {
    expect(leaderAmong([node('leader', 1), node('leader', 2)])).toEqual(node('leader', 2));
    expect(leaderAmong([node('leader', 1), node('candidate', 2)])).toBeUndefined();
    expect(leaderAmong([])).toBeUndefined();
  });
});

describe('the losses in a rehearsal', () => {
  const check = (lost: readonly string[], losses: readonly Loss[]) => (): void => {
    const nodes = lost.map((node) => ({ node, lost: { fromMs: 0, toMs: 1, arrivals: 1 } }) as NodeReport);
    assertLosses({ nodes }, losses);
  };
  const killed = { node: 'a', isCertain: true };
  const warned = { node: 'b', isCertain: false };

  it('include the killed node, and may include one that has warned', () => {
    expect(check(['a'], [killed, warned])).not.toThrow();
    expect(check(['b', 'a'], [killed, warned])).not.toThrow();
    expect(check(['b'], [killed, warned])).toThrow('a was killed during the run');
  });

  it('include no other node, and no second process of the killed one', () => {
    expect(check(['a', 'c'], [killed, warned])).toThrow('only a killed node');
    expect(check(['a', 'a'], [killed])).toThrow('only a killed node');
  });
});
