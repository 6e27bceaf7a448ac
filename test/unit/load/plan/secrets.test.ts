import fc from 'fast-check';
import { expect, test } from 'vitest';
import { parsePlan } from '../../../../node/src/load/plan/parse.ts';
import type { PlanProblem } from '../../../../node/src/load/plan/plan.ts';
import { planOf } from './a-plan.ts';
import { byDepth } from '../../../support/depth.ts';

/** Every place of a plan that may hold a secret has one, in every style of YAML. */
const plan = `version: "1.0"
config:
  baseUrl: https://shop.example
  duration: 10s
  timeout: 5s
  customHeaders: 'Authorization: Bearer hunter2secret, X-Key: hunter2secret, Cookie: a=hunter2secret\\,b=hunter2secret'
load: { model: rps, target: 5 }
scenarios:
  - name: look
    steps:
      - request:
          method: POST
          path: /login?token=hunter2secret
          queryParams: { key: hunter2secret, other: 'hunter2secret' }
          headers:
            Authorization: Bearer hunter2secret
            X-Key: "hunter2secret hunter2secret"
          body: '{"user": "me", "password": "hunter2secret", "id": "\${iteration}"}'
        assertions:
          - { type: bodyContains, text: hunter2secret }
          - { type: bodyMatches, regex: 'password=(hunter2secret)' }
          - { type: jsonPath, path: "$.users[?@.token == 'hunter2secret']", expected: hunter2secret }
          - { type: headerExists, header: Set-Cookie }
      - request: { method: POST, path: https://shop.example/?t=hunter2secret, body: hunter2secret hunter2secret }
      - request:
          method: POST
          path: /
          body: |
            token: hunter2secret
            hunter2secret
      - request: { method: POST, path: /, json: { password: hunter2secret, more: [hunter2secret] } }
      - request: { method: POST, path: /, form: { password: 'hunter2secret', other: hunter2secret } }
      - request: { method: POST, path: /, multipart: [{ name: password, value: hunter2secret }] }
        extract: [{ type: regex, name: a, regex: 'hunter2secret(.)' }, { type: css, name: b, css: '[a=hunter2secret]' }]
`;

function problemsWithoutSecrets(text: string): readonly PlanProblem[] {
  const result = parsePlan(text);
  const problems = result.ok ? [] : result.problems;
  expect(JSON.stringify(problems), text).not.toMatch(/hunter|secret/);
  return problems;
}

test('the plan of these tests is valid', () => {
  expect(planOf(plan).scenarios).toHaveLength(1);
});

test.each([
  [
    'a colon is missing in customHeaders',
    'Authorization: Bearer hunter2secret, X',
    'Authorization Bearer hunter2secret, X',
  ],
  ['the only colon of customHeaders is in a value', 'Authorization: Bearer hunter', 'Authorization Bearer hunter:'],
  ['a comma in customHeaders is not escaped', '\\,b=', ',b='],
  ['a colon is missing in headers', 'Authorization: Bearer hunter2secret\n', 'Authorization Bearer hunter2secret: \n'],
  ['a comma in braces is not in quotes', '{ key: hunter2secret,', '{ key: a,hunter2secret,'],
  ['a body has a comma in braces', 'body: hunter2secret hunter', 'body: a,hunter2secret, b: hunter'],
  ['a header is a number', 'customHeaders:', 'customHeaders: 12 #'],
  ['the headers are text', 'headers:\n            Authorization: Bearer', 'headers: Bearer'],
  ['the base URL has a password', 'https://shop.example\n', 'https://me:hunter2secret@shop.example\n'],
  ['the base URL has a token', 'https://shop.example\n', 'https://shop.example?hunter2secret\n'],
  ['the base URL has no scheme', 'https://shop.example\n', 'me:hunter2secret@shop.example\n'],
  ['a URL has a password', 'https://shop.example/?t=', 'https://hunter2secret@shop.example/'],
  ['a password starts with *', 'text: hunter', 'text: *hunter'],
  ['a password starts with !', 'text: hunter', 'text: !hunter'],
  ['a password starts with |', 'X-Key: "hunter2secret hunter2secret"', 'X-Key: |hunter2secret'],
  ['a password contains a backslash', 'X-Key: "hunter', 'X-Key: "\\hunter'],
  ['a body contains ${', '"password": "', '"password": "${'],
  ['a regular expression is not complete', 'secret)', 'secret'],
  ['the word after a type is missing', "bodyMatches, regex: '", 'bodyMatch '],
  ['a comma in a form is not in quotes', 'form: { password: ', 'form: { password: a,'],
  ['a selector is not complete', "css: '[a=hunter2secret]'", "css: '[a=hunter2secret'"],
  [
    'the parts of a form are texts',
    'multipart: [{ name: password, value: hunter2secret }]',
    'multipart: [hunter2secret]',
  ],
  ['a request is text', '- request: { method: POST, path: https', '- request: https'],
])('no message quotes a secret if %s', (_fault, from, to) => {
  expect(plan).toContain(from);
  expect(problemsWithoutSecrets(plan.replace(from, () => to)).length).toBeGreaterThan(0);
});

test('no edit of a plan makes a message quote a secret', () => {
  const put = fc.oneof(
    fc.constantFrom(
      '',
      ' ',
      ': ',
      ':',
      ',',
      ', ',
      '"',
      "'",
      '{',
      '}',
      '[',
      ']',
      '\n',
      '\n  ',
      '${',
      '}',
      '*',
      '&',
      '!',
    ),
    fc.constantFrom('%', '@', '|', '>', '#', '- ', '\t', '\\', '\\x', '---\n', '?', '//me:', '://', ':80', '(', '\r'),
  );
  const edit = fc.record({ at: fc.nat(plan.length), cut: fc.nat(3), put });
  fc.assert(
    fc.property(fc.array(edit, { minLength: 1, maxLength: 3 }), (edits) => {
      const edited = edits.reduce(
        (text, { at, cut, put: added }) => text.slice(0, at) + added + text.slice(at + cut),
        plan,
      );
      problemsWithoutSecrets(edited);
    }),
    { numRuns: byDepth({ quick: 50, all: 500 }) },
  );
});
