import { describe, expect, it } from 'vitest';
import { LeaderStory } from '../../../scripts/lib/demo-story.ts';

describe('the sentences of the demo', () => {
  it('report every change of the leader once', () => {
    const story = new LeaderStory();
    const seen = [
      { leader_id: 'c', term: 1 },
      { leader_id: 'c', term: 1 },
      { leader_id: null, term: 2 },
      { leader_id: 'b', term: 2 },
      { leader_id: 'c', term: 1 },
    ].map((health) => story.seen(health));
    expect(seen).toEqual(['c was elected leader (term 1)', null, null, 'b leads now, in place of c (term 2)', null]);
  });
});
