import { describe, expect, it } from 'vitest';
import { z } from 'zod';
import { command } from '../../../../node/src/cluster/state/codec.ts';
import type { Command } from '../../../../node/src/cluster/state/commands.ts';
import { baseFormat, laterFormats, newestFormat } from '../../../../node/src/cluster/state/formats.ts';
import {
  apply,
  decodeCommand,
  encodeCommand,
  initialState,
} from '../../../../node/src/cluster/state/reducer/reducer.ts';
import { decodeSnapshot, encodeSnapshot } from '../../../../node/src/cluster/state/snapshot.ts';
import type { ClusterState } from '../../../../node/src/cluster/state/state.ts';
import { createReplicatedState } from '../../../../node/src/cluster/replicated-state.ts';
import { a, agents, planOf, planText } from './reducer/script.ts';

const bytes = (json: object): Buffer => Buffer.from(JSON.stringify(json));
const textOf = (data: Uint8Array): string => Buffer.from(data).toString();
const versionOf = (state: ClusterState): unknown =>
  (JSON.parse(textOf(encodeSnapshot(state))) as { readonly version: unknown }).version;

const submission = (text: string): Command => ({
  kind: 'submitRun',
  term: 1,
  runId: 'run-1',
  submissionId: 'one',
  source: null,
  planText: text,
  plan: planOf(text),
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
  it('are numbered without gaps from the base format on', () => {
    expect(laterFormats.map(({ number }) => number)).toEqual(laterFormats.map((_, at) => baseFormat + 1 + at));
  });

  it('are added for every change to the commands: add a row to formats.ts, then update the recorded schema with `vitest --update`', async () => {
    const lines = linesOf(z.toJSONSchema(command, { unrepresentable: 'any' }), 'command');
    await expect(`${lines.join('\n')}\n`).toMatchFileSnapshot(`commands-of-format-${newestFormat}.txt`);
  });

  it('store every kind of step with the keys of a request', () => {
    const steps = `{ websocket: { path: "ws://a.test/live" }, steps: [{ send: { base64: AA== } }, { receive: { until: "true" } }] }`;
    const given = submission(planText.replace(/- .*\n? *request: .*/, () => `- ${steps}`));
    const encoded = encodeCommand(given);
    const request = { method: 'GET', path: 'http://a.test/live', queryParams: [], headers: [], bodyBytes: null };
    expect(JSON.parse(textOf(encoded))).toMatchObject({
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
    expect(decodeCommand(encoded, 1)).toStrictEqual({ ...given, format: baseFormat });
  });
});

describe('a command', () => {
  it('states the base format, which no release before 0.10.0 reads', () => {
    expect(JSON.parse(textOf(encodeCommand({ kind: 'markRunning', term: 1, runId: 'r' })))).toMatchObject({
      format: 29,
    });
  });

  it.each([
    planText.replace('target: 50', 'stages: [{ target: 5, duration: 6s }]'),
    `${planText}thresholds: [{ metric: responseTime, expect: p99.9 < 1s, from: 2s }]\n`,
  ])('survives the log: %#', (text) => {
    expect(decodeCommand(encodeCommand(submission(text)), 1)).toEqual({ ...submission(text), format: baseFormat });
  });

  it('of 0.9.0 has the baseline that its tags describe, unless they are damaged or newer', () => {
    // 0.9.0 wrote this for `{ each: step, expect: p95 < baseline + 10% }`.
    const origin =
      '{"resolved":3737388045,"split":[{"first":1,"count":1,"each":"step","baseline":{"factor":1.1,"offset":0}}]}';
    const stored = (tag: string, format: number) => {
      const text = `metadata: { tags: ['tutti.thresholds=${tag}', 'tutti.baseline=r-1'] }
config: { baseUrl: 'http://127.0.0.1:1', duration: 20s }
load: { model: rps, target: 100 }
scenarios: [{ name: buy, steps: [{ name: log in, request: { path: / } }, { name: new, request: { path: / } }] }]
thresholds: [{ metric: responseTime, expect: p99 < 1s }, { metric: responseTime, expect: p95 < 105ms, step: log in }]`;
      const json = JSON.parse(textOf(encodeCommand(submission(text)))) as object;
      return (decodeCommand(bytes({ ...json, format }), 1) as Extract<Command, { kind: 'submitRun' }>).plan;
    };
    expect(stored(origin, 28)).toMatchObject({
      baseline: { kind: 'unused', name: 'r-1' },
      thresholds: [{ limit: 1_000 }, { limit: 105, step: 'log in' }],
      baselineThresholds: [{ each: 'step', statistic: 'p95', baseline: { factor: 1.1 } }],
    });
    for (const tag of ['{', 'null', '{"split":7}']) expect(stored(tag, 28).baselineThresholds).toBeUndefined();
    expect(stored(origin, 29).baseline).toBeUndefined();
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
  it('has the base format from the start, and after commands and snapshots of earlier releases', () => {
    const replicated = createReplicatedState();
    const announced = { readable: newestFormat, needed: baseFormat };
    expect(replicated.formats()).toEqual(announced);
    replicated.stateMachine.apply(bytes({ kind: 'markRunning', term: 1, runId: 'r' }), { index: 1, term: 1 });
    expect(replicated.formats()).toEqual(announced);
    const old = { version: 6, run: null, submissions: [], sources: [], sourceProblem: null };
    expect(versionOf(decodeSnapshot(bytes(old)))).toBe(baseFormat);
  });

  it.each([1, 2])('keeps a newer format for good, even if its command is refused in term %i', (term) => {
    const format = baseFormat + 1;
    const { state } = apply(initialState, { ...submission(planText), format }, { index: 1, term });
    const later = apply(state, { kind: 'markRunning', term, runId: 'r', format: baseFormat }, { index: 2, term });
    expect(versionOf(later.state)).toBe(format);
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
