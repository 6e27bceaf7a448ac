import { describe, expect, it } from 'vitest';
import {
  type Draft,
  emptyDraft,
  mayCarryToken,
  readHandover,
  writeHandover,
} from '../../../node/src/web/connection/handover.ts';

const draft: Draft = {
  ...emptyDraft,
  form: 'plan',
  planText: 'name: "a&b=c #d + 100% ü"\n',
  files: [{ name: 'users.csv', base64: 'a+/=' }],
  fileName: 'shop.yaml',
  key: '1-2',
};

describe('the handover to another node', () => {
  it('carries the token and the draft unchanged', () => {
    const luggage = writeHandover('a+b/c=', 'n1', draft);
    expect(readHandover(luggage)).toEqual({ token: 'a+b/c=', from: 'n1', draft, leftBehind: [] });
    expect(readHandover(writeHandover(null, 'n1', draft)).token).toBeNull();
  });

  it.each([
    ['http://127.0.0.1:8080', 'http://10.0.0.2:8080', false],
    ['https://a.example', 'http://127.0.0.1.example', false],
    ['http://127.0.0.1:8081', 'http://127.0.0.1:8082', true],
    ['http://localhost:8080', 'https://10.0.0.2:8080', true],
    ['http://10.0.0.1:8080', 'http://10.0.0.2:8080', true],
  ])('from %s to %s carries the token: %s', (from, to, carries) => {
    expect(mayCarryToken(from, to)).toBe(carries);
  });

  it('writes nothing that the user entered into the address', () => {
    expect(writeHandover('secret', 'n1', draft).fragment).toBe('from=n1&with=token&with=plan&with=files');
  });

  it('names what is left behind if the browser resets the name of the window', () => {
    expect(readHandover({ ...writeHandover('secret', 'n1', draft), windowName: '' })).toEqual({
      token: null,
      from: 'n1',
      draft: null,
      leftBehind: ['the API token', 'the plan', 'the data files'],
    });
    expect(readHandover({ ...writeHandover(null, 'n1', emptyDraft), windowName: '' }).leftBehind).toEqual([]);
  });

  it('takes a token from the address, and the name of the window only after a move', () => {
    const luggage = { ...writeHandover('old', 'n1', draft), fragment: 'token=printed' };
    expect(readHandover(luggage)).toEqual({ token: 'printed', from: null, draft: null, leftBehind: [] });
  });

  it.each([
    '',
    '{',
    'null',
    '[]',
    ...[{ form: 'x' }, { planText: 1 }, { fileName: 1 }, { files: [null] }].map(changed),
  ])('ignores the draft %s', (json) => {
    const windowName = `draft=${encodeURIComponent(json)}`;
    expect(readHandover({ fragment: 'from=n1', windowName }).draft).toBeNull();
  });
});

function changed(change: object): string {
  return JSON.stringify({ ...emptyDraft, ...change });
}
