import { generateKeyPairSync } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { buffer } from 'node:stream/consumers';
import { expect, it, onTestFinished } from 'vitest';
import { CodeThread } from '../../../../node/src/load/generator/code/code-thread.ts';
import { checkPlanHere } from '../../../../node/src/load/validate/check-plan.ts';
import { type TriedStep, tryScenario } from '../../../../node/src/load/run/trial/try-scenario.ts';
import { RunSecrets } from '../../../../node/src/load/secrets/run-secrets.ts';

const pem = String(
  generateKeyPairSync('ec', { namedCurve: 'P-256' }).privateKey.export({ type: 'pkcs8', format: 'pem' }),
);
const secrets = { 'secret.word': 'marmalade sandwich', 'secret.pem': pem };

/** Runs one iteration of each list of steps, all with the same thread. */
async function play(source: string, lists: readonly string[], isAllowed = true) {
  const bodies: Buffer[] = [];
  const target = createServer(
    (request, response) => void buffer(request).then((body) => response.end(String(bodies.push(body)))),
  );
  await once(target.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void target.close());
  const text = `version: "1.0"
config: { baseUrl: "http://127.0.0.1:${(target.address() as AddressInfo).port}", duration: 1s }
load: { model: rps, target: 5 }
code: a.ts
scenarios: [${lists.map((steps, at) => `{ name: s${at}, steps: [${steps}, { request: { method: GET, path: / } }] }`).join()}]`;
  const files = { 'a.ts': btoa(source), 'b.ts': btoa(`import './a.ts'; export enum Size { large = 7 }`) };
  const plan = await checkPlanHere(text, 'plan', files);
  const printed: string[] = [];
  const options = { isAllowed, secrets: new RunSecrets(plan, secrets), environment: {} };
  const code = await CodeThread.load(plan, { ...options, print: (line) => printed.push(line) });
  onTestFinished(() => code.close());
  const steps: TriedStep[] = [];
  const listener = { onStep: (step: TriedStep) => steps.push(step), onDecision: () => undefined };
  const ends = [];
  for (const each of plan.scenarios) ends.push(await tryScenario(plan, each, listener, { seed: 1, secrets, code }));
  const failures = ends.map(({ failure }) => failure && `${failure.category}: ${failure.reason}`);
  return { plan, bodies: bodies.filter(({ length }) => length > 0), printed, steps, ends, failures };
}

it('loads nothing without the permission', async () => {
  const loading = (isAllowed: boolean) =>
    play(`export const f = () => 1;\nthrow new Error('ran');`, ['{ call: f }'], isAllowed);
  await expect(loading(false)).rejects.toThrow('this machine does not allow code');
  await expect(loading(true)).rejects.toThrow('a.ts, line 2: ran');
});

it('passes JSON and bytes, keeps a state for each user, and shares the variables of the module', async () => {
  const source = `let calls = 0;
    export const bytes = () => new Uint8Array([0, 255, 128]);
    export async function count(input: object, { state }) {
      return { ...input, size: (await import('./b')).Size.large, own: (state.n = (state.n ?? 0) + 1), all: ++calls };
    }`;
  const post = (body: string): string => `{ request: { method: POST, path: /, body: "\${${body}}" } }`;
  const count = `{ call: count }, { call: count, with: { id: 12345678901234567890, n: "\${1 + 1}" }, as: c }, ${post('c')}`;
  const { bodies } = await play(source, [count, count, `{ call: bytes, as: b }, ${post('b')}, ${post('base64(b)')}`]);
  expect(bodies.map((body) => body.toString('latin1'))).toEqual([
    '{"id":"12345678901234567890","n":2,"size":7,"own":2,"all":2}',
    '{"id":"12345678901234567890","n":2,"size":7,"own":2,"all":4}',
    '\x00\xff\x80',
    'AP+A',
  ]);
});

it('fails the step of a function that misbehaves, names it, and goes on', { tags: 'long' }, async () => {
  const cases = [
    ['throws', `throw new Error('no key')`, ' (a.ts, line 1): no key'],
    ['exits', 'process.exit(3)', ' (a.ts, line 2): process.exit() would end the generator'],
    ['leaks', `void Promise.reject(new Error('lost'))`, ' (a.ts, line 3): lost (unhandled rejection'],
    ['later', `await new Promise(() => setTimeout(() => { throw 'late'; }))`, ' failed: late (uncaught in a callback)'],
    ['unfit', 'return { a: new Map() }', ' failed: the result holds a Map'],
    ['records', `record('nope', 1)`, ' (a.ts, line 6): the plan has no metric "nope"'],
    [
      'hangs',
      `await new Promise(() => (signal.onabort = () => console.log('aborted')))`,
      ' did not return within 100 ms',
    ],
    ['spins', 'for (let i = 0; i < 1e9; i++) await 0', ' blocked its thread beyond its timeout'],
    ['ends', 'process.reallyExit(1)', ' ended its thread'],
    ['getToken', `throw 'Denied'`, ' failed: Denied'],
  ] as const;
  const { failures, printed } = await play(
    cases.map(([name, body]) => `export async function ${name}(_, { signal, record }) { ${body} }`).join('\n'),
    cases.map(([name]) => `{ call: ${name}, as: x, timeout: ${/hangs|spins/.test(name) ? '100ms' : '1m'} }`),
  );
  cases.forEach(([name, , reason], at) => expect(failures[at]).toContain(`code_error: ${name}${reason}`));
  expect(printed).toContain('[hangs] aborted');
});

it('judges a measured call, whose service time leaves out the time in which code blocked it', async () => {
  const source = `let answer;
    export const query = () => new Promise((resolve) => (answer = resolve));
    export async function hog() {
      await new Promise((resolve) => setTimeout(resolve, 20));
      const from = performance.now();
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 300);
      answer({ blockedMs: performance.now() - from });
    }`;
  const query =
    '{ call: query, measured: true, as: r, assertions: [{ type: responseTime, max: 1ms }, { type: expression, expect: "response.json.blockedMs > 299" }] }';
  const { steps } = await play(source, [`{ parallel: [${query}, { call: hog }] }`]);
  const [{ ms, failedAssertions }] = steps as [TriedStep];
  expect(failedAssertions.map(({ number }) => number)).toEqual([1]);
  expect(ms).toBeLessThan(Number.parseFloat(failedAssertions[0]!.found) - 298);
});

it('masks secrets in what code returns, throws and prints, also after the call', async () => {
  const source = `let done;
    export function leak(input) {
      console.log(input, btoa(input.word));
      done = new Promise((resolve) => setTimeout(() => { resolve(); throw new Error('late ' + input.hex.slice(0, 16)); }, 20));
      return [...input.word].reverse().join('');
    }
    export async function fail({ text }) { await done; throw new Error('bad ' + text); }`;
  const input = `{ word: "\${secret.word}", pem: "\${secret.pem}", hex: "\${bytes(secret.word)}" }`;
  const { printed, failures, ends } = await play(source, [
    `{ call: leak, with: ${input}, as: r }, { call: fail, with: { text: "\${r}" } }`,
  ]);
  const shown = [...printed, ...failures].join('\n');
  expect(shown).toMatch(/word: '\*\*\*'[^]*late \*\*\*/);
  for (const part of ['marmalade', '6d61726d', 'edalamram', btoa('marmalade'), ...pem.split('\n')[2]!.match(/.{12}/g)!])
    expect(shown).not.toContain(part);
  expect(ends[0]!.values.every(({ isSecret }) => isSecret)).toBe(true);
});

it('names measured calls after their function', async () => {
  const { plan } = await play('export const f = () => 1;', [
    '{ call: f, measured: true }, { call: f, measured: true }',
  ]);
  expect(plan.scenarios[0]!.steps.map(({ name }) => name)).toEqual(['f', 'f (2)', 'Step 3']);
});
