import { readdirSync, readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { parse } from 'yaml';
import { maskPlan } from '../../../../node/src/load/secrets/mask-plan.ts';
import { maskStoredPlan } from '../../../../node/src/load/secrets/mask-stored-plan.ts';
import { planShape } from '../../../../node/src/load/plan/shape/plan-shape.ts';
import { toStoredPlan } from '../../../../node/src/load/plan/stored.ts';
import { parsePlan } from '../../../../node/src/load/plan/parse.ts';

interface Parts {
  readonly top?: string;
  readonly config?: string;
  readonly scenario?: string;
  readonly request?: string;
  readonly step?: string;
  readonly path?: string;
}

const indented = (text: string, blanks: number): string => text.replace(/^/gm, ' '.repeat(blanks));

const planWith = ({ top = '', config = '', scenario = '', request = '', step = '', path = '/items' }: Parts): string =>
  `version: '1.0'
${top}
config:
  baseUrl: https://shop.example
  duration: 10s
${indented(config, 2)}
load: { model: rps, target: 1.50 }
scenarios:
  - name: visit
${indented(scenario, 4)}
    steps:
      - request:
          method: POST
          path: ${path}
${indented(request, 10)}
${indented(step, 8)}
`;

/** Each of these valid plans contains the secret `hunter2`, or the number 7654321. */
const ways: Readonly<Record<string, Parts>> = {
  'a plain header': { request: 'headers:\n  Authorization: Bearer hunter2' },
  'a header with an innocent name': { request: 'headers:\n  X-Customer: hunter2' },
  'a header in braces and quotes': { request: `headers: { "Authorization": 'Basic hunter2', Cookie: "a=hunter2" }` },
  'a header without a scheme': { request: 'headers: { X-Api-Key: hunter2 more }' },
  'a header with escapes': { request: 'headers: { "\\x41uthorization": "hun\\x74er2" }' },
  'a header on the next lines': { request: 'headers:\n  Authorization:\n    Bearer\n    hunter2' },
  'a folded header': { request: 'headers:\n  Authorization: >-\n    Bearer\n    hunter2' },
  'a header with an explicit key': { request: 'headers:\n  ? Authorization\n  : hunter2' },
  'a header that is a number': { request: 'headers: { X-Pin: 7654321 }' },
  'a header with a tag': { request: 'headers: { X-Pin: !!str 7654321 }' },
  'a header with the tag of a number': { request: 'headers: { X-Pin: !!int 7654321 }' },
  'a header beside a variable': { request: "headers: { Authorization: 'hunter2:${user}' }" },
  'an alias of a description': { top: 'metadata: { description: &key hunter2 }', request: 'headers: { X-A: *key }' },
  'an alias of a harmless header': { request: 'headers: { Accept: &key hunter2, X-A: *key }' },
  'an alias whose anchor is reused': {
    top: 'metadata: { name: &key a, description: &key hunter2 }',
    request: 'body: *key',
  },
  'an alias of a list': { top: 'metadata: { tags: &keys [hunter2] }', request: 'json: { keys: *keys }' },
  'an anchor in a body': { request: 'json: { a: &key hunter2 }', step: 'name: *key' },
  customHeaders: { config: "customHeaders: 'Accept:text/html, Authorization: Bearer hunter2,X-A:hunter2'" },
  'customHeaders with a comma in a value': { config: 'customHeaders: X-A:a\\,Accept:hunter2' },
  'customHeaders whose comma is not escaped': { config: 'customHeaders: Authorization:a,hunter2:b' },
  'customHeaders over two lines': { config: 'customHeaders: >-\n  Accept:text/html,\n  X-A:hunter2' },
  'a body of any text': { request: 'body: hunter2' },
  'a body in JSON': { request: `body: '{"user":"\${user}","pin":7654321,"a":["x\\"hunter2"],"n":\${iteration}}'` },
  'a body that is broken JSON': { request: `body: '{"a":"b","hunter2":'` },
  'a body as a block': { request: 'body: |\n  <login>\n    <pw>hunter2</pw>\n  </login>' },
  'a body as a form': { request: 'body: "user=a&pw=hunter2"' },
  json: { request: 'json:\n  login:\n    - { pw: hunter2, pin: 7654321 }' },
  'json that is one text': { request: 'json: hunter2' },
  'json without a blank after the colon': { request: 'json: {password:hunter2}' },
  'json with the keys of a plan': { request: 'json: { name: hunter2, method: hunter2, path: hunter2 }' },
  form: { request: 'form: { pw: [hunter2, 7654321] }' },
  multipart: { request: 'multipart:\n  - { name: pw, value: hunter2 }' },
  queryParams: { request: 'queryParams: { sig: hunter2 }' },
  'a signed link': { path: '/items?hmac=hunter2' },
  'a query': { path: '/items?page=1&sig=hunter2&x=1' },
  'a query without a name': { path: '/items?hunter2' },
  'a query in base64': { path: '/items?hunter2==' },
  'a query of a whole URL': { path: '"https://other.example/a?X-Amz-Signature=hunter2"' },
  'a parameter of a path': { path: '/items;jsessionid=hunter2' },
  'a token in a path': { path: '/hooks/T01/aB3dEhunter2fG5hI6jK7lM8/send' },
  'a URL with a password in a description': { top: 'metadata: { description: "see https://ann:hunter2@a.example/" }' },
  'a URL with a query in a name': { step: 'name: GET https://a.example/?key=hunter2' },
  'a password in a description': { top: 'metadata:\n  description: |\n    Log in with\n    password: hunter2' },
  'a bearer token in a description': { top: 'metadata: { description: send Bearer hunter2hunter2 }' },
  'a credential that is repeated': { request: 'form: { password: hunter2 }', step: 'name: log in with hunter2' },
  'a credential that is repeated in a path': { request: 'headers: { Authorization: hunter2/x }', path: '/hunter2%2Fx' },
  'rows of test data': { scenario: 'dataFile:\n  rows:\n    - { name: hunter2, pin: 7654321 }' },
  'the content of test data': { scenario: 'dataFile:\n  content: |\n    user,pw\n    ann,hunter2' },
  'an assertion': { step: 'assertions: [{ type: jsonPath, path: $.token, expected: hunter2 }]' },
  'an assertion of a header': { step: 'assertions: [{ type: headerExists, header: Set-Cookie, expected: hunter2 }]' },
  variables: { top: 'variables: { a: hunter2, b: [7654321] }' },
  auth: { config: 'auth: { type: basic, user: ann, password: hunter2 }', step: 'name: with hunter2' },
  'the password of a proxy': { config: 'proxy: ann:hunter2@proxy.example:3128' },
  'the default of an extraction': { step: 'extract: [{ type: jsonPath, name: a, jsonPath: $.a, default: hunter2 }]' },
  'an expression': { step: `assertions: [{ type: expression, expect: 'response.json.token == "hunter2"' }]` },
  comments: { top: '# hunter2', request: '# hunter2\nheaders: # hunter2\n  Accept: a # hunter2\n# hunter2' },
  'a comment on a block': { request: 'body: | # hunter2\n  a' },
};

const secret = /hunter2|hun\\x74er2|7654321/;

describe.each(Object.entries(ways))('a secret in %s', (_way, parts) => {
  const text = planWith(parts);

  it('is hidden, and the rest stays', () => {
    expect(parsePlan(text)).toMatchObject({ ok: true });
    expect(text).toMatch(secret);
    expect(maskPlan(text)).not.toMatch(secret);
    expect(parse(maskPlan(text))).toMatchObject({ config: { baseUrl: 'https://shop.example' }, load: { target: 1.5 } });
  });

  it('is hidden in the parsed plan, which keeps its shape', () => {
    const parsed = parsePlan(text);
    const masked = parsed.ok && maskStoredPlan(toStoredPlan(parsed.plan));
    expect(planShape.parse(masked)).toMatchObject({ baseUrl: 'https://shop.example', scenarios: [{ name: 'visit' }] });
    // Parsing turns an alias into a copy, and the rest of a value after a comma into the name of a header.
    if (!/\*key|a,hunter2/.test(text)) expect(JSON.stringify(masked)).not.toMatch(secret);
    for (const { rows } of planShape.parse(masked).tables ?? []) expect(rows).toBe('***');
  });

  it.each([
    ['with the line breaks of Windows', (plan: string) => `\ufeff${plan.replaceAll('\n', '\r\n')}`],
    ['in JSON', (plan: string) => JSON.stringify(parse(plan))],
    ['in a Markdown fence', (plan: string) => `\`\`\`yaml\n${plan}\`\`\`\n`],
    ['with no-break spaces', (plan: string) => plan.replace(/^ +/gm, (blanks) => '\u00a0'.repeat(blanks.length))],
    ['that names a version of YAML', (plan: string) => `%YAML 1.1\n---\n${plan}`],
    ['between document markers', (plan: string) => `# hunter2\n--- # hunter2\n${plan}...\n# hunter2\n`],
  ])('is hidden in a plan %s', (how, rewrite) => {
    // JSON has no aliases, so a value that is repeated in a description is recognized only by its name.
    if (how === 'in JSON' && /\*key/.test(text)) return;
    const masked = maskPlan(rewrite(text));
    expect(masked).not.toMatch(secret);
    expect(masked).toContain('shop.example');
  });
});

it('keeps variables, keys, harmless headers and the form of the plan', () => {
  const request = `headers: { Content-Type: application/json, Authorization: 'Bearer \${secret.key}', X-Key: abc }
body: '{"user": "\${user}", "password": "secret", "remember": true}'`;
  const masked = maskPlan(planWith({ request, path: '/winter-jackets-for-men-2026/${user}?q=${uuid}&page=2' }));
  expect(masked).toContain('load: { model: rps, target: 1.50 }');
  expect(masked).toContain("path: '/winter-jackets-for-men-2026/${user}?q=${uuid}&page=***'");
  expect(masked).toContain("{ Content-Type: application/json, Authorization: 'Bearer ${secret.key}', X-Key: '***' }");
  expect(masked).toContain(`body: '{"user": "\${user}", "password": "***", "remember": true}'`);
});

it.each([
  'https://ann:hunter2@shop.example/a',
  'https://hunter2@shop.example',
  'https://ann:a/hunter2@shop.example',
  'https://ann:a@hunter2@shop.example',
  '${env.SCHEME}://ann:hunter2@shop.example',
])('hides the credentials in the URL %s, though no valid plan has them', (baseUrl) => {
  expect(maskPlan(`config:\n  baseUrl: ${baseUrl}`)).toMatch(/:\/\/\*\*\*@shop\.example/);
});

it('hides the values of keys that it does not know', () => {
  const plan = planWith({
    top: 'a: hunter2',
    config: 'b: [hunter2]',
    scenario: 'c: hunter2',
    step: 'd: { e: hunter2 }',
  });
  expect(maskPlan(plan)).not.toMatch(secret);
});

it.each(['a: [hunter2', 'a: &a [*a, hunter2]', 'a: hunter2\n---\nb: c', ''])('hides all of the text %j', (text) => {
  expect(maskPlan(text)).toBe('***\n');
});

it('keeps the names, the load and the thresholds of every example', () => {
  for (const file of readdirSync('examples').filter((name) => name.endsWith('.yaml'))) {
    const text = readFileSync(`examples/${file}`, 'utf8');
    const outline = (plan: string): unknown => {
      const { load, thresholds, scenarios } = parse(plan) as Record<string, { name: string }[]>;
      return { load, thresholds, names: scenarios!.map(({ name }) => name) };
    };
    expect(outline(maskPlan(text)), file).toEqual(outline(text));
  }
});
