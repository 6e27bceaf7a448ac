import { describe, expect, it } from 'vitest';
import { apply, decodeCommand, initialState } from '../../../../../node/src/cluster/state/reducer/reducer.ts';
import { decodeSnapshot, encodeSnapshot } from '../../../../../node/src/cluster/state/snapshot.ts';
import type { ClusterState } from '../../../../../node/src/cluster/state/state.ts';
import { compileAssertion } from '../../../../../node/src/load/generator/scenario/response/assertion.ts';
import { shortName } from '../../../../../node/src/load/plan/limits.ts';
import type { Assertion, Plan } from '../../../../../node/src/load/plan/plan.ts';
import { secretsIn } from '../../../../../node/src/load/plan/secrets.ts';
import { agents } from '../../../cluster/state/reducer/script.ts';
import { aResponse, someVariables } from '../../generator/scenario/a-response.ts';
import { inStep, minimal, planOf, problemsOf } from '../a-plan.ts';
import { toStoredPlan } from '../../../../../node/src/load/plan/shape/stored-plan.ts';

const afterLogin = (assertion: string): string => `${inStep('extract: [{type: jsonPath, name: token, jsonPath: $.a}]')}\
      - request: {method: GET, path: /}
        assertions: [${assertion}]
`;
const withHeaders = (headers: string): string =>
  afterLogin('').replace('10s', () => `10s\n  customHeaders: ${headers}`);
const lastAssertion = ({ scenarios }: Plan): Assertion => scenarios[0]!.steps.at(-1)!.assertions[0]!;
const holds = (assertion: Assertion, body: string): boolean =>
  compileAssertion(assertion).passes(aResponse({ body, variables: someVariables({ token: 'T' }) }));
const submission = ({ warnings: _onlyUnderNewRules, ...plan }: Plan) =>
  ({
    kind: 'submitRun',
    term: 1,
    runId: 'run-1',
    submissionId: 'one',
    source: null,
    planText: '',
    plan,
    planHash: 'hash',
    expected: agents,
    missing: [],
    submittedAtUnixMs: 1,
  }) as const;

describe('in the fields that the Rust tool takes literally', () => {
  it.each([
    ['{type: bodyContains, text: "Dear ${customer}"}', 'Dear ${customer}'],
    ['{type: bodyContains, text: "${user.name}"}', '${user.name}'],
    ['{type: bodyContains, text: "${}"}', '${}'],
    ['{type: bodyMatches, regex: "^[${]+x{2}$"}', '{$xx'],
    [`{type: jsonPath, path: "$['\${layout}']", expected: 1}`, '{"${layout}": 1}'],
    [`{type: jsonPath, path: "$.a[?@ == '\${layout}']"}`, '{"a": ["x", "${layout}"]}'],
  ])('what cannot be evaluated is refused, and $${ is its text: %s', (assertion, body) => {
    expect(problemsOf(afterLogin(assertion)).join()).toContain('$${');
    const plan = planOf(afterLogin(assertion.replace('${', '$$${')));
    expect([holds(lastAssertion(plan), body), holds(lastAssertion(plan), '{}')]).toEqual([true, false]);
  });

  it.each([
    ['${base64Url(token)}', 'VA'],
    ["${token + 'x'}", 'Tx'],
    ["${string('token' in vars)}", 'true'],
    ['${string(bytes(token + "xy").substring(1))}', 'xy'],
  ])('%s is evaluated', (text, body) => {
    const plan = planOf(afterLogin(JSON.stringify({ type: 'bodyContains', text })));
    expect([holds(lastAssertion(plan), body), holds(lastAssertion(plan), '')]).toEqual([true, false]);
  });

  it.each([
    [withHeaders('"A: ${tokn}"'), 'no step sets ${tokn} (for text, write $${tokn}); did you mean ${token}?'],
    [withHeaders('"A: ${API_KEY}"'), '${env.API_KEY}'],
    [withHeaders('"A: ${token, B: }"'), 'has no closing brace'],
    [withHeaders('"A: ${secrets.key}"'), 'did you mean secret.NAME?'],
    [afterLogin('{type: bodyMatches, regex: "${Token}"}'), 'did you mean ${token}?'],
    [afterLogin('{type: jsonPath, path: "$[${position}]"}'), 'sets ${position}'],
    [afterLogin('{type: jsonPath, path: $.a, expected: "${customer}"}'), 'sets ${customer}; add it to "variables"'],
  ])('a mistake is refused: %#', (text, message) => {
    expect(problemsOf(text)).toEqual([expect.stringContaining(message)]);
  });
});

describe('a run that version 0.1.0 started', () => {
  const text = '${user} ${env.KEY} $${a} ${';
  const base = planOf(minimal);
  const assertions = [
    { type: 'bodyContains', text },
    { type: 'jsonPath', path: `$['${text}']`, expected: null },
  ] as const;
  const [scenario] = base.scenarios;
  const written: Plan = {
    ...base,
    headers: [{ name: 'X', value: text }],
    scenarios: [{ ...scenario!, steps: [{ ...scenario!.steps[0]!, assertions }] }],
  };
  const stateAfter = (plan: Plan, format?: number): ClusterState => {
    const entry = Buffer.from(JSON.stringify({ ...submission(plan), plan: toStoredPlan(plan), format }));
    return apply(initialState, decodeCommand(entry, 1), { index: 1, term: 1 }).state;
  };
  const state = stateAfter(written);

  it('has no variables in these fields', () => {
    const { plan } = state.run!;
    const body = JSON.stringify({ [text]: 1 });
    expect(plan.scenarios[0]!.steps[0]!.assertions.map((each) => holds(each, body))).toEqual([true, true]);
    expect(secretsIn(plan)).toEqual([]);
    expect(stateAfter(written, 10).run!.plan).toEqual(written);
  });

  it('is converted once, whether it comes from the log or from a snapshot', () => {
    const snapshot = encodeSnapshot(state);
    expect(decodeSnapshot(snapshot)).toEqual(state);
    const { run, ...rest } = JSON.parse(Buffer.from(snapshot).toString()) as { run: object };
    const asItWrote = { ...rest, version: 6, run: { ...run, plan: toStoredPlan(written) } };
    expect(decodeSnapshot(Buffer.from(JSON.stringify(asItWrote)))).toEqual(state);
  });
});

it('the texts of metadata can have any length', () => {
  const long = '😀'.repeat(300);
  const { metadata } = planOf(`${minimal}metadata: {name: ${long}, tenant: ${long}, run_id: ${long}, tags: [${long}]}`);
  expect(metadata).toMatchObject({ name: long, tenant: long, runId: long, tags: [long] });
  expect(shortName(long)).toBe(`${'😀'.repeat(98)}...`);
  expect(shortName('a'.repeat(200))).toHaveLength(200);
});
