import { expect, it } from 'vitest';
import { type Exchange, har, postForm, redirect } from '../../integration/import/recording.ts';
import { imported } from './imported.ts';

const postJson = (url: string, json: object, answer = '{}'): Exchange => ({
  method: 'POST',
  url,
  body: JSON.stringify(json),
  answer,
});
const uuid = '5d0c1f7e-3b4a-4c8d-9e2f-6a7b8c9d0e1f';

it.each<[string, Exchange[], RegExp]>([
  [
    'an id in a hidden input with a plain name',
    [
      { ...postForm('/projects', { name: 'Winter' }), answer: '<form><input type=hidden name=project value=3></form>' },
      postForm('/tasks', { project: '3' }),
    ],
    /project: \$\{project\}/,
  ],
  [
    'the id of a row that a change returns in a list',
    [postJson('/notes', { title: 'Door' }, '[{"id":4,"title":"Door"}]'), { url: '/notes/4' }],
    /\$\[0\]\.id[^]*\/notes\/\$\{noteId\}/,
  ],
  [
    'a long number under a plain name',
    [{ url: '/', answer: '{"receipt":48151623}' }, postJson('/pay', { proof: '48151623' })],
    /proof: '\$\{string\(receipt\)\}'/,
  ],
  [
    'an id within a GraphQL query',
    [
      postJson('/graphql', { query: 'mutation { addCard { id } }' }, '{"data":{"addCard":{"id":"8"}}}'),
      postJson('/graphql', { query: 'mutation { star(id: 8) }' }),
    ],
    /star\(id: \$\{cardId\}\)/,
  ],
  [
    'the id of a redirect, and not a switch with the same number',
    [
      { url: '/', answer: '<form><input type=hidden name=issues value=1></form>' },
      { ...postForm('/issues', { subject: 'Door' }), ...redirect('/issues/1') },
      { url: '/issues/1' },
      postForm('/issues/1', { issues: '1' }),
    ],
    /path: \/issues\/\$\{issueId\}[^]*issues: '1'/,
  ],
  [
    'an id that no response gave, whatever its name',
    [postJson('/notes', { clientId: uuid })],
    /clientId: '\$\{uuid\}'/,
  ],
  [
    'a password that only its input marks as one',
    [{ url: '/', answer: '<input type=password id=p>' }, postJson('/enter', { u: 'mia', p: 'a tiger' })],
    /p: '\$\{secret.password\}'/,
  ],
])('gives a variable to %s', async (_, exchanges, expected) => {
  expect((await imported(har(exchanges))).plan).toMatch(expected);
});

it('warns if a login page sends no password that it recognizes', async () => {
  const file = har([{ url: '/', answer: '<input type=password>' }, postJson('/enter', { a: 'mia', b: 'tiger' })]);
  expect((await imported(file)).untranslated).toContain('POST www.shop.example/enter');
});

it.each(['Use password: hunter now', 'It is plum-Tree-88 now'])('asserts no text with a secret: %s', async (note) => {
  const file = har([
    postJson('/enter', { password: 'plum-Tree-88' }),
    postJson('/notes', { note }, JSON.stringify({ note })),
  ]);
  expect((await imported(file)).plan).not.toMatch(/hunter|plum/);
});

it('gives no mark without a replay to a text that may have to match, or that has no room for it', async () => {
  const file = har([
    { url: '/', answer: '<input name=title maxlength=14>' },
    postForm('/trips', { title: 'Night train', city: 'New York', note: 'Window seat' }),
  ]);
  expect((await imported(file)).plan).toMatch(/Night train\s+city: New York\s+note: Window seat \$\{noteMark\}/);
});
