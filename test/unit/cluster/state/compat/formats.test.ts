import { describe, expect, it } from 'vitest';
import { z } from 'zod';
import { command } from '../../../../../node/src/cluster/state/codec.ts';
import type { Command } from '../../../../../node/src/cluster/state/commands.ts';
import {
  firstFormat,
  formatOf,
  laterFormats,
  newestFormat,
} from '../../../../../node/src/cluster/state/compat/formats.ts';
import { decodeCommand, encodeCommand, initialState } from '../../../../../node/src/cluster/state/reducer/reducer.ts';
import { decodeSnapshot, encodeSnapshot } from '../../../../../node/src/cluster/state/snapshot.ts';
import type { ClusterState } from '../../../../../node/src/cluster/state/state.ts';
import { createReplicatedState } from '../../../../../node/src/cluster/replicated-state.ts';
import { a, agents, planOf, planText, Script } from '../reducer/script.ts';

const withNewUuid = planText.replace('/items', '"/items/${newUuid}"');
const bytes = (json: object): Buffer => Buffer.from(JSON.stringify(json));
const textOf = (data: Uint8Array): string => Buffer.from(data).toString();
const versionOf = (state: ClusterState): unknown =>
  (JSON.parse(textOf(encodeSnapshot(state))) as { readonly version: unknown }).version;

/** A leader leaves the warnings out unless the run has the newest rules. */
function withoutWarnings(whole: ReturnType<typeof planOf>) {
  const { warnings: _, ...plan } = whole;
  return plan;
}

const submission = (text: string): Command => ({
  kind: 'submitRun',
  term: 1,
  runId: 'run-1',
  submissionId: 'one',
  source: null,
  planText: text,
  plan: withoutWarnings(planOf(text)),
  planHash: 'hash',
  expected: agents,
  missing: [],
  submittedAtUnixMs: 1,
});

/** Lists a schema with one line for each value, so that a diff shows which one changed. */
function linesOf(schema: z.core.JSONSchema.JSONSchema, path: string): readonly string[] {
  const { $schema: _, additionalProperties, properties = {}, required = [], items, oneOf, anyOf, ...rest } = schema;
  const fields = Object.entries(properties).flatMap(([name, field]) =>
    linesOf(field as typeof schema, `${path}.${name}${required.includes(name) ? '' : '?'}`),
  );
  const variants = (oneOf ?? anyOf ?? []).flatMap((each, at) => linesOf(each, `${path}|${at}`));
  const elements = items === undefined ? [] : linesOf(items as typeof schema, `${path}[]`);
  const own = additionalProperties === false ? { ...rest, strict: true } : rest;
  return [`${path} ${JSON.stringify(own)}`, ...fields, ...variants, ...elements];
}

describe('formats', () => {
  it('are numbered without gaps from the first release on', () => {
    expect(laterFormats.map(({ number }) => number)).toEqual(laterFormats.map((_, at) => firstFormat + 1 + at));
  });

  it('are added for every change to the commands: add a row to formats.ts, then update the recorded schema with `vitest --update`', async () => {
    const lines = linesOf(z.toJSONSchema(command, { unrepresentable: 'any' }), 'command');
    await expect(`${lines.join('\n')}\n`).toMatchFileSnapshot(`commands-of-format-${newestFormat}.txt`);
  });

  it('store every kind of step with the keys of a request, as version 0.3.0 does', () => {
    const steps = `{ websocket: { path: "ws://a.test/live" }, steps: [{ send: { base64: AA== } }, { receive: { until: "true" } }] }`;
    const given = submission(planText.replace(/- .*\n? *request: .*/, () => `- ${steps}`));
    const encoded = encodeCommand(given);
    const request = { method: 'GET', path: 'http://a.test/live', queryParams: [], headers: [], bodyBytes: null };
    expect(JSON.parse(textOf(encoded))).toMatchObject({
      format: 22,
      plan: {
        scenarios: [
          {
            flow: [{ type: 'websocket', step: 0 }],
            steps: [
              { ...request, kind: 'websocket', body: null },
              { ...request, kind: 'send', body: 'AA==', binary: true },
              { ...request, kind: 'receive', body: null, until: 'true' },
            ],
          },
        ],
      },
    });
    expect(decodeCommand(encoded, 1)).toStrictEqual({ ...given, format: 22 });
  });

  it('find the variable wherever a plan may use it', () => {
    const used = (step: string): number | undefined => {
      const text = planText.replace('request: { method: GET, path: /items }', () => step);
      return formatOf(submission(text))?.number;
    };
    expect(used('request: { method: GET, path: "/${newUuid}" }')).toBe(7);
    expect(used('request: { method: GET, path: /, queryParams: { id: "${newUuid}" } }')).toBe(7);
    expect(used('request: { method: GET, path: /, headers: { X-Id: "a-${newUuid}" } }')).toBe(7);
    expect(used('request: { method: POST, path: /, body: "${newUuid}" }')).toBe(7);
    expect(used('request: { method: POST, path: /, json: { a: "${newUuid}" } }')).toBe(10);
    expect(
      used(`request: { method: GET, path: / }
        assertions: [{ type: jsonPath, path: $.id, expected: "\${newUuid}" }]`),
    ).toBe(7);
    expect(used('request: { method: GET, path: "/$${newUuid}/${uuid}" }')).toBeUndefined();
    const headers = planText.replace('config:', 'config:\n  customHeaders: "X-Id: ${newUuid}"');
    expect(formatOf(submission(headers))?.number).toBeGreaterThan(7);
  });
});

describe('the steps of a plan', () => {
  const formatWith = (step: string): number | undefined =>
    formatOf(
      submission(planText.replace('request: { method: GET, path: /items }', (given) => `${given}\n        ${step}`)),
    )?.number;

  it.each([
    'extract: [{ type: cookie, name: a, cookie: b }]',
    'extract: [{ type: jsonPath, name: a, jsonPath: "$[${user}]" }]',
    'assertions: [{ type: jsonPath, path: "$[${user}]" }]',
    'assertions: [{ type: statusCode, expected: 2xx }]',
    'followRedirects: false',
    'cache: { ttl: 1m }\n      - request: { method: GET, path: / }',
    'assertions: [{ type: headerExists, header: ETag, expected: a }]',
    'assertions: [{ type: bodyContains, text: "${user}" }]',
    'assertions: [{ type: bodyMatches, regex: "a${user}" }]',
  ])('need the newer format: %s', (step) => {
    expect(formatWith(step)).toBe(10);
  });

  it.each(['json: []', 'form: { a: b }', 'multipart: [{ name: a, value: b }]'])('need the newer format: %s', (body) => {
    const text = planText.replace('path: /items', () => `path: /items, ${body}`);
    expect(formatOf(submission(text))?.number).toBe(10);
  });

  it.each([
    'extract: [{ type: xpath, name: a, xpath: /a }]',
    'extract: [{ type: url, name: a }]',
    'assertions: [{ type: xpath, path: /a, not: true }]',
    'thinkTime: 1s\n      - request: { method: PURGE, path: / }',
  ])('need format 24: %s', (step) => {
    expect(formatWith(step)).toBe(24);
  });

  it.each(['connections: perIteration', 'pool: { maxLifetime: 1m }'])('need format 24 with %s', (key) => {
    expect(formatOf(submission(planText.replace('config:', `config:\n  ${key}`)))?.number).toBe(24);
  });

  const expecting = (expression: string): string => `assertions: [{ type: expression, expect: '${expression}' }]`;
  const extracting = 'extract: [{ type: jsonPath, name: response, jsonPath: $.a }]';

  it.each([
    [expecting('response.path == "/"'), 23],
    [expecting('(response) [ "url" ] != ""'), 23],
    [expecting('base64Url(response.body) != ""'), 23],
    ['repeat: { until: \'"a" in response.cookies\', max: 2 }', 23],
    ['if: base64Url(user) != ""', 23],
    ['if: randomNormal(1, 0.5) > 1.0', 24],
    [expecting('resolveUrl(response.url, "a") != ""'), 24],
    ['thinkTime: 1s\n      - set: { a: "${xmlEscape(user)}" }', 24],
    ['assertions: [{ type: bodyContains, text: "${user} ${xmlEscape(user)} ${randomNormal(1, 1)}" }]', 10],
    ['if: parseJson(string(user)) != 1', 23],
    ['thinkTime: 1s\n      - set: { a: ["${base64Url(user)}"] }', 23],
    [expecting('response.json.response.path == "response.url + base64Url(1)" && response["status"] > 0'), 20],
    [`${extracting}\n      - { if: response.path == "/", set: { a: "\${response.url}" } }`, 20],
  ])('need the format of what their expressions use: %s', (step, format) => {
    expect(formatWith(step)).toBe(format);
  });

  it.each([
    ['{ receive: { until: message.bytes.contains("a") } }', 23],
    [`{ receive: {}, ${expecting('size(message["bytes"]) > 0')} }`, 23],
    ['{ set: { message: { bytes: 1 } } }, { if: message.bytes > 0, receive: { until: message.json.bytes > 0 } }', 22],
  ])('need the newer format for the bytes of a message: %s', (steps, format) => {
    expect(formatWith(`thinkTime: 1s\n      - { websocket: { path: / }, steps: [${steps}] }`)).toBe(format);
  });

  it('can be read by every version if they use only what version 0.1.0 knows', () => {
    const assertions = `
          - { type: statusCode, expected: 200 }
          - { type: headerExists, header: ETag, expected: "*" }
          - { type: jsonPath, path: $.a, expected: "\${user}" }
          - { type: bodyMatches, regex: '\\\${2}' }`;
    expect(formatWith(`assertions:${assertions}`)).toBeUndefined();
  });
});

it.each([
  ['selfSigned: true', 28],
  ['header: Proxy-Authorization', 28],
  ['selfSigned: false, header: Authorization', 20],
])('auth of the type google with %s needs format %d', (keys, format) => {
  const auth = `auth: { type: google, audience: 'https://shop.example/*', ${keys} }`;
  expect(formatOf(submission(planText.replace('config:', `config:\n  ${auth}`)))?.number).toBe(format);
});

it.each([
  ['{ audience: a }', 23],
  ['{}', 20],
])('auth with the form %s needs format %d', (form, format) => {
  const auth = `auth: { type: oauth2, tokenUrl: /token, clientId: a, form: ${form} }`;
  expect(formatOf(submission(planText.replace('config:', `config:\n  ${auth}`)))?.number).toBe(format);
});

it.each([
  [{ files: [{ name: 'a', content: '' }] }, 14],
  [{ connections: 'perUser' }, 16],
  [{ connections: 'perUser', largeFiles: [{ path: 'a', bytes: 1, sha256: '' }] }, 17],
] as const)('a plan with %j needs format %d', (keys, format) => {
  const given = { ...submission(planText), plan: { ...planOf(planText), ...keys } };
  expect(formatOf(given)?.number).toBe(format);
});

it.each([
  ['perIteration', '{}', 23],
  ['perUser', '{ cookies: perIteration }', 23],
  ['perIteration', '{ cookies: perUser }', undefined],
  ['perUser', '{}', undefined],
])('a plan with cookies: %s and a scenario with the config %s needs format %s', (cookies, config, format) => {
  const text = planText
    .replace('config:', `config:\n  cookies: ${cookies}`)
    .replace('steps:', `config: ${config}\n    steps:`);
  expect(formatOf(submission(text))?.number).toBe(format);
});

describe('a load that changes over time', () => {
  const curved = submission(planText.replace('target: 50', 'stages: [{ target: 5, duration: 6s }]'));

  it('needs its format in a plan and in a change', () => {
    expect(curved.kind === 'submitRun' && formatOf(curved)?.number).toBe(11);
    const terms = { ratePerSecond: 5, workers: null, durationMs: 1 };
    const change = { kind: 'changeLoad', term: 1, runId: 'r', submissionId: 's', source: null, planHash: 'h' } as const;
    expect(formatOf({ ...change, terms })).toBe(null);
    const { curve } = curved.kind === 'submitRun' ? curved.plan.load : {};
    expect(formatOf({ ...change, terms: { ...terms, curve: curve! } })?.number).toBe(11);
  });

  it('survives the log', () => {
    expect(decodeCommand(encodeCommand(curved), 1)).toEqual({ ...curved, format: 11 });
  });
});

describe('standby load', () => {
  const standby = submission(planText.replace('scenarios:', 'standby: { rps: 5 }\nscenarios:'));

  it('needs its format, in a plan and to stop it', () => {
    expect(formatOf(standby)?.number).toBe(12);
    expect(formatOf({ kind: 'endStandby', runId: 'run-1' })?.number).toBe(12);
    expect(formatOf(submission(planText.replace('scenarios:', 'standby: { rps: 0 }\nscenarios:')))).toBe(null);
  });
});

describe('thresholds', () => {
  const given = submission(`${planText}thresholds: [{ metric: responseTime, expect: p99.9 < 1s, from: 2s }]\n`);

  it('need their format, in a plan, in measurements and to stop the run', () => {
    expect(formatOf(given)?.number).toBe(15);
    expect(formatOf(submission(`${planText}thresholds: []\n`))).toBe(null);
    const region = { region: 'eu', measurements: [] };
    const count = { kind: 'countIntervals', runId: 'run-1', intervals: [] } as const;
    expect(formatOf({ ...count, regions: [region] })).toBe(null);
    expect(formatOf({ ...count, regions: [{ ...region, windows: [] }] })?.number).toBe(15);
    const stop = { reason: 'stopped', atMs: 1, deadlineMs: 2 } as const;
    expect(formatOf({ kind: 'beginDraining', runId: 'run-1', stop })).toBe(null);
    expect(formatOf({ kind: 'beginDraining', runId: 'run-1', stop: { ...stop, threshold: 0 } })?.number).toBe(15);
  });

  it('survive the log', () => {
    expect(decodeCommand(encodeCommand(given), 1)).toEqual({ ...given, format: 15 });
  });
});

describe('a command', () => {
  it('has the same bytes as in the first release unless it uses a newer format', () => {
    const given = submission(planText);
    expect(textOf(encodeCommand(given))).toBe(JSON.stringify(given).replace('"kind":"request",', ''));
  });

  it('names the newer format that it uses', () => {
    expect(decodeCommand(encodeCommand(submission(withNewUuid)), 1)).toMatchObject({ format: 7 });
  });

  it('from a newer version throws DATA_TOO_NEW, whatever its content', () => {
    const newer = bytes({ kind: 'desire', term: 1, format: newestFormat + 1 });
    expect(() => decodeCommand(newer, 12)).toThrow(
      expect.objectContaining({
        code: 'DATA_TOO_NEW',
        message: expect.stringMatching(/^the command of entry 12 was written by a newer version/) as string,
      }),
    );
  });

  it('that is unknown without a newer format breaks an invariant', () => {
    expect(() => decodeCommand(bytes({ kind: 'desire', term: 1 }), 12)).toThrow('invariant violated');
  });
});

describe('the replicated state', () => {
  it('keeps the first format, which every version can read, until a command uses a newer one', () => {
    const script = Script.running();
    expect(script.state.format).toBe(firstFormat);
    expect(versionOf(script.state)).toBe(6);
    expect(Object.keys(JSON.parse(textOf(encodeSnapshot(script.state))) as object)).toEqual([
      'run',
      'sourceProblem',
      'sources',
      'submissions',
      'version',
    ]);
  });

  it('keeps a newer format for good, across snapshots, later commands and runs', () => {
    const script = new Script();
    script.submit('one', 'run-1', withNewUuid);
    expect(versionOf(script.state)).toBe(7);
    script.state = decodeSnapshot(encodeSnapshot(script.state));
    script.abort();
    script.submit('two', 'run-2');
    expect(script.state).toMatchObject({ format: 7, run: { id: 'run-2' } });
  });

  it('takes the newer format from a refused command too, because that is in the log as well', () => {
    const script = Script.running();
    expect(script.submit('two', 'run-2', withNewUuid)).toMatchObject({ code: 'RUN_IN_PROGRESS' });
    expect(script.state.format).toBe(7);
    const stale = new Script();
    expect(stale.commit(submission(withNewUuid), 2)).toMatchObject({ code: 'STALE_COMMAND' });
    expect(stale.state).toEqual({ ...initialState, format: 7 });
  });

  it('announces its format to peers only if some version cannot read it', () => {
    const replicated = createReplicatedState();
    const apply = (given: Command): unknown =>
      replicated.stateMachine.apply(encodeCommand(given), { index: 1, term: given.term });
    apply(submission(planText));
    expect(replicated.formats()).toEqual({ readable: newestFormat, needed: null });
    apply(submission(withNewUuid));
    expect(replicated.formats()).toEqual({ readable: newestFormat, needed: 7 });
  });

  it('refuses a snapshot from a newer version', () => {
    const snapshot = { version: newestFormat + 1, anything: a };
    expect(() => decodeSnapshot(bytes(snapshot))).toThrow(
      expect.objectContaining({
        code: 'DATA_TOO_NEW',
        message: expect.stringMatching(/^the snapshot was written by a newer version/) as string,
      }),
    );
  });
});
