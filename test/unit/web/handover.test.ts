import { describe, expect, it } from 'vitest';
import { type Draft, emptyDraft, readHandover, writeHandover } from '../../../node/src/web/connection/handover.ts';

const draft: Draft = {
  ...emptyDraft,
  form: 'plan',
  planText: 'name: "a&b=c #d + 100% ü"\n',
  files: [{ name: 'users.csv', base64: 'a+/=' }],
  key: '1-2',
};

describe('the handover to another node', () => {
  it('carries the token and the draft unchanged through a URL', () => {
    const { hash } = new URL(`http://127.0.0.1/#${writeHandover('a+b/c=', 'n1', draft)}`);
    expect(readHandover(hash.slice(1))).toEqual({ token: 'a+b/c=', from: 'n1', draft, leftBehind: [] });
    expect(readHandover(writeHandover(null, 'n1', draft)).token).toBeNull();
  });

  it('names what is too large for a URL', () => {
    const large = 'x'.repeat(1_000_000);
    expect(readHandover(writeHandover('t', 'n1', { ...draft, files: [{ name: 'big', base64: large }] }))).toMatchObject(
      { token: 't', draft: { planText: draft.planText, files: [] }, leftBehind: ['big'] },
    );
    expect(readHandover(writeHandover('t', 'n1', { ...draft, planText: large }))).toMatchObject({
      draft: { planText: null },
      leftBehind: ['the plan', 'users.csv'],
    });
  });

  it.each(['', '{', 'null', '[]', ...[{ form: 'x' }, { planText: 1 }, { files: [null] }].map(changed)])(
    'ignores the draft %s',
    (json) => expect(readHandover(`draft=${encodeURIComponent(json)}`).draft).toBeNull(),
  );
});

function changed(change: object): string {
  return JSON.stringify({ ...emptyDraft, ...change });
}
