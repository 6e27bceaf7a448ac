import { expect, it } from 'vitest';
import { planWarnings } from '../../../../node/src/load/validate/warnings/plan-warnings.ts';
import { textsOf } from '../../../support/sent-warnings.ts';
import { runAgainst } from '../generator/simulated-site.ts';
import { minimal, planOf, refusalsOf } from '../plan/a-plan.ts';

const withOrder = (request: string, config = ''): string => `${minimal.replace('10s', () => `10s${config}`)}\
      - set: {id: 1}
      - name: order
        request: ${request}
`;

it.each([
  ['{path: "/orders/X"}', '$id', '${id}'],
  ['{path: "/orders/X"}', ':id', '${id}'],
  ['{path: "/orders/X"}', '{id}', '${id}'],
  ['{path: "/orders?of=X"}', '{{id}}', '${id}'],
  ['{path: /orders, queryParams: {at: "X"}}', '$timestamp', '${timestamp}'],
  ['{path: /orders, headers: {Authorization: "Bearer X"}}', '#{id}', '${id}'],
  ['{method: POST, path: /orders, body: "id X, again X"}', '$id', '${id}'],
  ['{method: POST, path: /orders, json: {note: "Order X"}}', '{{id}}', '${id}'],
])('refuses %s with %s, and both of its spellings work', (request, sent, instead) => {
  const textWith = (placeholder: string): string => withOrder(request.replaceAll('X', () => placeholder));
  expect(refusalsOf(textWith(sent))).toEqual([
    `"order" sends the text ${sent} (for the text, write \${'${sent}'}); for the value of the variable, write ${instead}`,
  ]);
  expect([instead, `\${'${sent}'}`].flatMap((each) => refusalsOf(textWith(each)))).toEqual([]);
  const requests: string[] = [];
  const plan = planOf(textWith(`\${'${sent}'}`).replace('concurrent', 'concurrent, iterations: 1'));
  runAgainst({ responseMs: (_, each) => requests.push(decodeURIComponent(each)) }, plan);
  expect(requests.join()).toContain(sent);
});

it('refuses a column without braces', () => {
  const data = 'dataFile: {rows: [{email: ann@example.com}]}';
  const text = minimal.replace('name: look', `name: look\n    ${data}`).replace('path: /', 'path: /$email');
  expect(refusalsOf(text)).toEqual([expect.stringContaining('write ${email}')]);
});

it.each([
  '{method: GET, path: "/orders/${id}?price=$5&of=$$id&other=$id_token"}',
  `{method: POST, path: /, headers: {Content-Type: application/json}, body: '{"query": "($id: ID!) { a(id: $id) }"}'}`,
  '{method: POST, path: /schemas, json: {$id: a}}',
  '{method: POST, path: /u/:user, json: {group: $user, subject: "Hello {{user}}"}}',
  '{path: /graphql, queryParams: {query: "query($id: ID!) { a(id: $id) }"}}',
  '{method: POST, path: /db, json: {statement: "MATCH (n {id: $id})", parameters: {id: "${id}"}}}',
  '{method: POST, path: /templates, json: {subject: "{{name}}", text: "Hello #{name}"}}',
  '{method: POST, path: /orders, body: an order}',
  '{method: POST, path: /orders, form: {id: 1}}',
])('accepts %s without a warning', (request) => {
  expect([refusalsOf(withOrder(request)), planWarnings(planOf(withOrder(request)))]).toEqual([[], []]);
});

it('warns of JSON and forms without a Content-Type', () => {
  const warningsOf = (body: string, config = ''): readonly string[] =>
    textsOf(planWarnings(planOf(withOrder(`{method: POST, path: /orders, body: '${body}'}`, config))));
  const ofJson =
    '"order" sends JSON without a Content-Type, which many servers refuse; add the header, or write the body under "json"';
  expect(warningsOf('user=a&password=b')).toEqual([ofJson.replace('JSON', 'a form').replace('json', 'form')]);
  expect(warningsOf('{"id": 1}')).toEqual([ofJson]);
  expect(warningsOf('{"id": 1}', '\n  customHeaders: content-type:a/b')).toEqual([]);
});
