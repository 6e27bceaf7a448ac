import { createServer, type Server, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { WebSocketServer } from 'ws';
import { planFile } from './support/plan-file.ts';
import { tutti } from './support/tutti.ts';

const directory = mkdtempSync(join(tmpdir(), 'tutti-try-'));
const [hookToken, linkToken] = ['x7Kq2mZ9vB4nR8tY1wLp5cJd', '9f86d081884c7d659a2feaa0c55ad015'];
let server: Server;
let file: string;
let events: ServerResponse;
beforeAll(async () => {
  server = createServer((request, response) => {
    if (request.url === '/moved') return void response.writeHead(302, { location: '/' }).end();
    if (request.url === `/hooks/${hookToken}`)
      return void response.writeHead(302, { location: `/confirm/${linkToken}` }).end(`Go to /confirm/${linkToken}`);
    if (request.url === '/served?by=ann') response.setHeader('X-Served-By', 'shop-b');
    if (request.url === '/locked') return void response.writeHead(409).end('the issue is locked');
    if (request.url === '/long') return void response.end(JSON.stringify({ text: 'a '.repeat(900), orderId: 7 }));
    if (request.url === '/events') {
      events = response;
      return void response.writeHead(200, { 'content-type': 'text/event-stream' }).write('data: 1\n\n');
    }
    if (request.url === '/break') events.destroy();
    response.end(
      request.url === '/login'
        ? '{"token":"top-secret-1","renewalToken":"top-secret-2"}'
        : 'a page \u001b[2J of the shop',
    );
  });
  new WebSocketServer({ server }).on('connection', (socket) => socket.close(4001));
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  file = planFile(
    directory,
    `version: "1.0"
config: { baseUrl: "http://127.0.0.1:${(server.address() as AddressInfo).port}", duration: 1h }
load: { model: rps, target: 1000 }
scenarios:
  - name: member
    steps:
      - name: log in
        request: { method: GET, path: /login }
        extract:
          - { type: jsonPath, name: token, jsonPath: $.token }
          - { type: jsonPath, name: next, jsonPath: $.renewalToken }
      - name: look
        request: { method: GET, path: /, headers: { Authorization: "Bearer \${token}" } }
  - name: guest
    steps:
      - name: look
        request: { method: GET, path: / }
        assertions: [{ type: statusCode, expected: 404 }]
      - request: { method: GET, path: /later }
`,
  );
});
afterAll(() => {
  server.close();
  server.closeAllConnections();
  rmSync(directory, { recursive: true, force: true });
});

const planWith = (steps: string): string =>
  planFile(
    mkdtempSync(join(directory, 'plan-')),
    `version: "1.0"
config: { baseUrl: "http://127.0.0.1:${(server.address() as AddressInfo).port}", duration: 5h }
load: { model: rps, target: 1 }
${steps}`,
  );

const withoutTimes = (text: string): string => text.replace(/ +[\d.]+ m?s\b/g, ' …').replace(/http:\/\/[\d.:]+/g, '…');

it('tutti try shows the values of the written splits, without secrets', async () => {
  const plan = planFile(
    mkdtempSync(join(directory, 'plan-')),
    `config:
  baseUrl: http://127.0.0.1:${(server.address() as AddressInfo).port}
  duration: 5h
  splitBy: { instance: { header: X-Served-By }, tenant: '\${account.tenant}', note: '\${note}' }
load: { model: rps, target: 1 }
data: { account: { rows: [{ name: ann, tenant: north }] } }
setup: [{ name: prepare, request: { path: / } }]
scenarios:
  - name: member
    steps:
      - name: log in
        request: { path: /login }
        extract:
          - { type: jsonPath, name: token, jsonPath: $.token }
          - { type: regex, name: note, regex: '(top-secret-1)' }
      - { name: look, request: { path: '/served?by=\${account.name}' } }
`,
  );
  const { code, stdout, stderr } = await tutti(['try', plan]);
  expect(code, stderr).toBe(0);
  expect(stdout.match(/splits: .*/g)).toEqual([
    'splits: instance has no value, tenant = north, note has no value',
    'splits: instance = shop-b, tenant = north, note = ***',
  ]);
});

it('tutti try prints a line for each step, and the traffic of the step that failed; it can skip the pauses', async () => {
  // The test would time out in any of these pauses.
  const plan = planWith(`setup:
  - { name: prepare, request: { method: GET, path: / }, thinkTime: 10m }
scenarios:
  - name: member
    steps:
      - name: log in
        request: { method: GET, path: /login }
        thinkTime: 10m
        extract:
          - { type: jsonPath, name: token, jsonPath: $.token }
          - { type: jsonPath, name: cart, jsonPath: $.cart }
          - { type: regex, name: field, regex: '(renewal)' }
      - if: 1 > 2
        steps: [{ thinkTime: 10m }]
        else: [{ thinkTime: 10m }]
      - request: { method: GET, path: /moved }
      - { name: comment, request: { method: POST, path: /locked, body: hello } }
      - request: { method: GET, path: /later }
`);
  const { code, stdout, stderr } = await tutti(['try', plan, '--no-think-time']);
  expect(code, stderr).toBe(1);
  expect(withoutTimes(stdout).replace(/^ {3}[<>] [\w-]+: .*\n/gm, '')).toMatchInlineSnapshot(`
    "setup
    1. prepare  200 …
    setup: succeeded

    scenario member
    1. log in   200 …  token = ***  cart: not found in the response  field = renewal
       > GET …/login
       < 200 in …
       <
       < {"token":"***","renewalToken":"***"}
    - if 1 > 2: false
    2. Step 2   302 → 200 …  GET …/moved  ended at /
    3. comment  409 …
       > POST …/locked
       >
       > hello
       < 409 in …
       <
       < the issue is locked
       FAILED: client_error: the target responded with status 409
    member: FAILED in step 3, so 1 later step did not run
    "
  `);
});

it('tutti try shows the responses that explain a missing value or a failed loop', { tags: 'long' }, async () => {
  const plan = planWith(`scenarios:
  - name: buyer
    steps:
      - repeat: { times: 3 }
        steps: [{ request: { path: /long }, extract: [{ type: jsonPath, name: id, jsonPath: $.id }] }]
      - repeat: { until: word == "done", max: 2 }
        steps: [{ request: { path: / }, extract: [{ type: regex, name: word, regex: page }] }]
`);
  const { stdout } = await tutti(['try', plan]);
  expect(stdout.match(/< \{"text".*\n.*\n {3}Add --verbose/g)).toHaveLength(1);
  expect(stdout).toMatch(/< a page .*\n- FAILED/);
  expect(stdout).not.toContain('orderId');
  expect((await tutti(['try', plan, '--verbose'])).stdout).toContain('"orderId":7');
});

it(
  'tutti try names the step and the category of a failure that follows the inner steps',
  { tags: 'long' },
  async () => {
    const plan = planWith(`scenarios:
  - name: watcher
    steps:
      - name: feed
        request: { method: GET, path: /events }
        stream: { format: sse }
        steps:
          - { name: break it, request: { method: GET, path: /break } }
          - thinkTime: 300ms
`);
    const { code, stdout, stderr } = await tutti(['try', plan]);
    expect(code, stderr).toBe(1);
    expect(stdout).toMatch(/^- FAILED in step 1 \(feed\): reset_error: \w.*\n {3}> GET \S+\/events\n[^]* {3}< 200 /m);
    expect(stdout).toMatch(/\nwatcher: FAILED in step 1\n$/);
  },
);

it(
  'tutti try --verbose shows one iteration of each scenario, and ends with 1 if one fails',
  { tags: 'long' },
  async () => {
    const { code, stdout, stderr } = await tutti(['try', file, '--verbose']);
    expect(code).toBe(1);
    expect(stdout).toContain('1. log in\n   > GET http://127.0.0.1');
    expect(stdout).toContain('   < {"token":"***","renewalToken":"***"}\n');
    expect(stdout).toMatch(/█ first byte [\d.]+ m?s.*\n {3}token = \*{3}\n {3}next = \*{3}\n/);
    expect(stdout).toContain('   > Authorization: Bearer ***\n');
    expect(stdout).toContain('   < a page \\u001b[2J of the shop\n');
    expect(stdout).toContain('\nmember: succeeded\n');
    expect(stdout).toContain('   FAILED: assertion 1: the status is 404; found status 200\n');
    expect(stdout).toContain('\nguest: FAILED in step 1, so 1 later step did not run\n');
    expect(stdout).not.toContain('top-secret');
    expect(stderr).toBe('*** hides values that look like secrets; add --show-secrets to see them\n');
  },
);

it('tutti try shows a single scenario, with its secrets if asked', { tags: 'long' }, async () => {
  const { code, stdout, stderr } = await tutti(['try', file, '--scenario', 'member', '--show-secrets', '--verbose']);
  expect(code).toBe(0);
  expect(stdout).toContain('   > Authorization: Bearer top-secret-1\n');
  expect(stdout).not.toContain('guest');
  expect(stderr).toBe('');
  const unknown = await tutti(['try', file, '--scenario', 'members']);
  expect(unknown).toMatchObject({ code: 104, stdout: '' });
  expect(unknown.stderr).toContain('choose one of "member", "guest"');
});

it('tutti try keeps names and values on their lines, and hides what reports hide', { tags: 'long' }, async () => {
  const plan = planFile(
    mkdtempSync(join(directory, 'names-')),
    `version: "1.0"
config: { baseUrl: "http://127.0.0.1:${(server.address() as AddressInfo).port}", duration: 1h }
load: { model: rps, target: 1 }
scenarios:
  - name: "s\\npassed"
    steps:
      - name: "a\\npassed"
        request: { method: POST, path: "/\${env.SHOP}", headers: { X-Shop: "\${env.SHOP}" }, body: "in \${env.SHOP}" }
      - request: { method: GET, path: /login }
        assertions:
          - { type: jsonPath, path: $.token, expected: hunter2 }
          - { type: bodyContains, text: "b\\npassed" }
`,
  );
  const { code, stdout, stderr } = await tutti(['try', plan, '--verbose'], { PLAN_ENV: 'SHOP', SHOP: 'north end' });
  expect(code, stderr).toBe(1);
  expect(stdout).toContain('1. a\\npassed\n');
  expect(stdout).toContain('   > X-Shop: ***\n');
  const brief = await tutti(['try', plan], { PLAN_ENV: 'SHOP', SHOP: 'north end' });
  expect(brief.stdout).toMatch(/^1\. a\\npassed [^]*b\\npassed/m);
  expect(stdout + brief.stdout).not.toMatch(/^passed|north|hunter2/m);
});

it('tutti try runs the setup and the teardown, and shows each decision', { tags: 'long' }, async () => {
  const withFlow = planFile(
    directory,
    `version: "1.0"
config:
  baseUrl: "http://127.0.0.1:${(server.address() as AddressInfo).port}"
  duration: 1h
  auth: { type: bearer, token: "\${key}" }
load: { model: rps, target: 1 }
variables: { pages: "1" }
setup:
  - request: { method: GET, path: /login }
    extract: [{ type: jsonPath, name: key, jsonPath: $.token }]
teardown:
  - request: { method: DELETE, path: /all }
scenarios:
  - name: reader
    steps:
      - set: { names: [a, b, c] }
      - if: int(pages) > 1
        steps:
          - forEach: { in: names, as: name, max: 2 }
            steps:
              - request: { method: GET, path: "/\${name}" }
                repeat: { until: 'name == "a"', max: 1 }
`,
  );
  const { code, stdout, stderr } = await tutti(['try', withFlow, '--var', 'pages=2', '--verbose']);
  expect(code, stderr).toBe(1);
  const outline = stdout.split('\n').filter((line) => /^(?:\S| {3}(?:FAILED|> (?:GET|DELETE|Auth)))/.test(line));
  expect(outline.join('\n').replace(/http:\/\/[\d.:]+|[\d.]+ m?s$/gm, '…')).toMatchInlineSnapshot(`
    "setup
    1. Step 1
       > GET …/login
    setup: succeeded
    scenario reader
    - set names = ["a","b","c"]
    - if int(pages) > 1: true
    - forEach in names: 2 elements; the rest exceed max and are skipped
    - element 1 of 2: name = a
    1. Step 1
       > GET …/a
       > Authorization: Bearer ***
    - round 1 of at most 1, until name == "a": true
    - Step 1 (total) took …
    - element 2 of 2: name = b
    1. Step 1
       > GET …/b
       > Authorization: Bearer ***
       FAILED: assertion_failed: repeat: name == "a" was still false after 1 round
    - round 1 of at most 1, until name == "a": false
    - Step 1 (total) failed after …
    reader: FAILED in step 1
    teardown
    1. Step 1
       > DELETE …/all
       > Authorization: Bearer ***
    teardown: succeeded"
  `);
  expect(stdout).not.toContain('top-secret');
});

it('tutti try follows a user from onStart to onStop, and masks its row', { tags: 'long' }, async () => {
  const plan = planWith(`data:
  account: { rows: [{ name: ann, password: top-secret-3, wait: 600 }], per: user }
scenarios:
  - name: member
    onStart: [{ name: enter, request: { method: GET, path: '/?as=\${account.name}' }, thinkTime: '\${account.wait}' }]
    steps: [{ name: work, request: { method: GET, path: / } }]
    finally: [{ name: tidy, request: { method: GET, path: / } }, { set: { a: 1 }, thinkTime: '\${account.wait}' }]
    onStop: [{ name: leave, request: { method: POST, path: /locked, body: '\${base64(account.password)}' } }]
`);
  const { code, stdout, stderr } = await tutti(['try', plan, '--no-think-time']);
  expect(withoutTimes(stdout).match(/^\S.*/gm), stderr).toEqual([
    '- first row of account: account.name = ann, account.password = ***, account.wait = 600',
    'onStart:',
    '1. enter  200 …',
    'steps:',
    '2. work   200 …',
    'finally:',
    '3. tidy   200 …',
    'onStop:',
    '4. leave  409 …',
    'member: FAILED in step 4',
  ]);
  expect(stdout).toContain('> ***');
  expect(code).toBe(1);
});

it('tutti try mentions an early close that fails no step', { tags: 'long' }, async () => {
  const plan = planWith(`scenarios:
  - { name: a, steps: [{ websocket: { path: / }, steps: [{ request: { method: GET, path: / }, thinkTime: 200ms }] }] }
`);
  const { code, stdout } = await tutti(['try', plan]);
  expect(stdout).toContain('ended early: the target closed the WebSocket with code 4001');
  expect(code).toBe(0);
});

it('tutti try hides the tokens in written paths and in redirects, but not the ids in variables', async () => {
  const [orderId, uuid] = ['507f1f77bcf86cd799439a1b', '3f2b8c1e-9d4a-4e7b-a6c5-1b2d3e4f5a6b'];
  const plan = planWith(`data: { order: { rows: [{ id: ${orderId} }] } }
scenarios:
  - name: a
    steps: [{ request: { path: /hooks/${hookToken} } }, { request: { path: '/shops/${uuid}/orders/\${order.id}' } }]`);
  const { stdout, stderr } = await tutti(['try', plan, '--verbose']);
  expect(stdout).not.toMatch(new RegExp(`${hookToken}|${linkToken}`));
  expect(stdout).toMatch(/> GET \S+\/hooks\/\*\*\*\n[^]*> GET \S+\/confirm\/\*\*\*\n/);
  expect(stdout).toContain(`/shops/${uuid}/orders/${orderId}`);
  expect(stderr).toContain('--show-secrets');
});
