import { describe, expect, it } from 'vitest';
import { LeaderChanges } from '../../../../node/src/cli/cluster/leader-changes.ts';

type NodeAnswer = Parameters<LeaderChanges['observe']>[0][number];
const answer = (
  node_id: string,
  leader_id: string | null,
  term = 1,
  problems: NodeAnswer['problems'] = [],
): NodeAnswer => ({ node_id, leader_id, term, problems });

describe('LeaderChanges', () => {
  it('reports nothing while the leader stays the same, nor before the first leader', () => {
    const changes = new LeaderChanges();
    expect(changes.observe([], 0)).toBeNull();
    expect(changes.observe([answer('a', null)], 1)).toBeNull();
    expect(changes.observe([answer('a', 'b')], 2)).toBeNull();
    expect(changes.observe([answer('b', 'b'), answer('a', 'b')], 3)).toBeNull();
  });

  it('reports once that the leader is lost, then that the majority is, then the new leader and the time without one', () => {
    const changes = new LeaderChanges();
    changes.observe([answer('a', 'b')], 0);
    expect(changes.observe([answer('c', null), answer('a', null)], 1_000)).toMatch(/^no leader known to a, c;/);
    expect(changes.observe([answer('a', null), answer('c', null)], 1_500)).toBeNull();
    const other = { address: '', reason: 'another problem' };
    const alone = answer('a', null, 1, [other, { address: '', reason: 'too few; start them', no_quorum: 'too few' }]);
    expect(changes.observe([alone], 2_000)).toMatch(/^too few; without a leader/);
    expect(changes.observe([], 2_500)).toMatch(/^no node answers/);
    expect(changes.observe([answer('a', 'b', 2)], 5_200)).toMatch(/^b is now the leader, after 4\.2 s/);
    expect(changes.observe([answer('a', 'b', 2)], 5_700)).toBeNull();
  });

  it('reports a new leader even if it missed the election, and ignores nodes that are still in an earlier term', () => {
    const changes = new LeaderChanges();
    changes.observe([answer('a', 'a')], 0);
    expect(changes.observe([answer('a', 'a', 1), answer('b', 'c', 2)], 500)).toMatch(/^c is now .* of a$/);
    expect(changes.observe([answer('a', 'a', 2), answer('b', null, 3)], 900)).toMatch(/^no leader known to a, b/);
  });
});
