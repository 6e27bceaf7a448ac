import { describe, expect, it } from 'vitest';
import { maskPlan } from '../../../../node/src/load/secrets/mask-plan.ts';
import { planShape } from '../../../../node/src/load/plan/shape/plan-shape.ts';
import { secretsIn } from '../../../../node/src/load/plan/secrets.ts';
import { templateExpressions } from '../../../../node/src/load/plan/template/used-variables.ts';
import { minimal, planOf, problemsOf } from './a-plan.ts';
import { fromStoredPlan, toStoredPlan } from '../../../../node/src/load/plan/shape/stored-plan.ts';

const get = 'request: { method: GET, path: / }';
const inStream = (step: string, keys = ''): string =>
  `{ ${get}, stream: { format: sse }, ${keys} steps: [{ ${step} }] }`;
const using = (text: string): string => `{ request: { method: GET, path: '/${text}' } }`;
const withSteps = (...steps: readonly string[]): string =>
  minimal.replace('- request: {method: GET, path: /}', () => steps.map((step) => `- ${step}`).join('\n      '));

const everything = `version: "1.0"
config:
  baseUrl: http://shop.example
  httpVersion: 2
  proxy: ann:sample-1@proxy.example:3128
  auth: { type: oauth2, tokenUrl: /token, clientId: shop, clientSecret: sample-2 }
load: { model: concurrent, iterations: rows }
variables: { size: 5 }
setup:
  - { ${get}, extract: [{ type: jsonPath, name: ids, jsonPath: '$[*]', pick: all }] }
teardown:
  - ${using('${hmacSha256("sample-3", ids)}')}
scenarios:
  - name: all
    dataFile: { rows: [{ a: 1 }, { a: 2 }] }
    config: { timeout: 5s, retryCount: 2 }
    auth: { type: basic, user: '\${a}', password: sample-4 }
    steps:
      - set: { id: '\${hex(env.A)}', token: sample-5 }
      - { name: poll, ${get}, repeat: { until: response.status == 200, every: 1s, max: 3 } }
      - if: id != secret['b-c'] && token != "sample-6"
        name: both
        thinkTime: 1s
        steps:
          - parallel: [{ request: { method: GET, path: /, headers: { X-Key: sample-7 } } }]
        else:
          - forEach: { in: ids, as: each }
            request: { method: POST, path: /, json: { a: '\${env["C"] + string(each)}' } }
      - websocket: { path: wss://live.example/ }
        steps:
          - send: { json: { a: sample-8 } }
          - receive:
thresholds:
  - { metric: responseTime, step: both, expect: p95 < baseline + 10% }
  - { metric: responseTime, step: poll (total), expect: max < 5s }
`;

describe('a plan with flow', () => {
  const plan = planOf(everything);
  const [scenario] = plan.scenarios;

  it('has a row for each step that sends or receives, and a tree that points to them', () => {
    expect(scenario!.steps.map(({ name, kind, timeoutMs }) => `${name} ${kind} ${timeoutMs!}`)).toEqual([
      'poll request 5000',
      'Step 2 request 5000',
      'Step 3 request 5000',
      'Step 4 websocket 5000',
      'Step 5 send 5000',
      'Step 6 receive 5000',
    ]);
    expect(scenario!.groups!.map(({ name }) => name)).toEqual(['poll (total)', 'both', 'Parallel 1']);
    const step = (index: number): unknown => ({ type: 'step', step: index });
    expect(scenario!.flow).toMatchObject([
      { type: 'set' },
      { type: 'repeat', group: 0, everyMs: 1000, max: 3, steps: [step(0)] },
      {
        type: 'if',
        steps: [
          { type: 'group', group: 1, steps: [{ type: 'parallel', group: 2, steps: [step(1)] }] },
          { type: 'pause' },
        ],
        else: [{ type: 'forEach', max: 100, steps: [step(2)] }],
      },
      { type: 'scope', step: 3, steps: [step(4), step(5)] },
    ]);
  });

  it('fits the log without its thresholds for a baseline, and names the secrets of all its expressions', () => {
    const { baselineThresholds, ...logged } = plan;
    expect(fromStoredPlan(planShape.parse(toStoredPlan(logged)))).toStrictEqual(logged);
    expect(baselineThresholds).toMatchObject([{ position: 0, baseline: { factor: 1.1, offset: 0 } }]);
    expect(plan).toMatchObject({ load: { iterations: 2 }, httpVersion: '2', thresholds: [{ limit: 5000 }] });
    expect(secretsIn(plan).toSorted()).toEqual(['env.A', 'env.C', 'secret.b-c']);
  });

  it('can be shared without its credentials', () => {
    const masked = maskPlan(everything);
    expect(masked).not.toMatch(/sample-\d/);
    expect(masked).toContain('until: response.status == 200');
    expect(masked).toContain('name: both');
  });
});

describe('a text that an assertion looks for', () => {
  const withText = (text: string): string =>
    withSteps(`{ ${get}, assertions: [{ type: bodyContains, text: '${text}' }] }`);

  it.each(['${7*7}', '${user.name}', '${format(user)}', '${size(cart)}'])(
    '%s is refused, until it is escaped',
    (text) => {
      expect(problemsOf(withText(text))).toEqual([expect.stringContaining('(for text, write $${ instead of ${)')]);
      expect(templateExpressions(planOf(withText(`$${text}`)))).toEqual([]);
    },
  );

  it('has expressions like any other', () => {
    const expressions = ['hex(user)', 'toJson({"a": env.A})', 'user + 1'];
    expect(templateExpressions(planOf(withText(expressions.map((each) => `\${${each}}`).join(' '))))).toEqual(
      expressions,
    );
  });
});

describe('problems', () => {
  const header = `{ ${get}, extract: [{ type: header, name: my-page, header: A }, { type: header, name: page, header: B }] }`;
  const sometimes = '{ if: user > 1, set: { a: 1 } }';
  const expecting = (source: string): string => `{ ${get}, assertions: [{ type: expression, expect: '${source}' }] }`;

  it('point into the expression', () => {
    expect(problemsOf(withSteps(`{ if: user > 1 && iteraton < 5, ${get} }`))).toEqual([
      '9:27 scenarios[0].steps[0].if: no earlier step of the scenario sets iteraton; did you mean iteration?',
    ]);
  });

  it.each([
    [[using('${randomint(1, 2)}')], 'there is no function "randomint"; did you mean randomInt?'],
    [[using('${randomInt(1)}')], 'the types do not match'],
    [[using('${user +}')], 'is not a valid expression'],
    [[using('${fake("mail")}')], 'fake takes one of these in quotes: firstName'],
    [[using('${env[uuid]}')], 'env takes only a literal name'],
    [[using('${uuid.matches("(?=a)")}')], 'is not a valid RE2 regular expression'],
    [[using('${cel.bind(a, 1, 2)}')], 'there is no function "bind"'],
    [[using('${[1].map(a, [1].map(b, [1].map(c, c)))}')], 'more than 2 inside each other'],
    [[using('${response.status}')], 'there is no response here'],
    [[header, using('${page + 1}')], 'page is text, and int(page) is its number'],
    [[header, using('${size(my-page)}')], "write vars['my-page']"],
    [[expecting('response.status == "200"')], 'the types do not match'],
    [[expecting('response.code == 200')], 'response has no field "code"; use response.status'],
    [[expecting('response.body.id == 1')], 'response.body is a text; for its JSON, write response.json'],
    [[`{ if: user > 1, then: [{ ${get} }] }`], 'did you mean "steps"?'],
    [[expecting('response.status = 200')], 'compare with == or !='],
    [[expecting('response.status')], 'must be true or false'],
    [[`{ if: '\${user} > 1', ${get} }`], 'write variables without ${}'],
    [[`if: !has(vars.a)\n        ${get}`], 'put the whole expression in quotes'],
    [[`if: ! has(vars.a)\n        ${get}`], 'starts with !, which YAML removes'],
    [[`{ forEach: { in: [1, 2], as: a }, ${get} }`], 'found a list; put it in quotes'],
    [[`if: user > 1 ? true : false\n        ${get}`], 'put the whole expression in quotes'],
    [[sometimes, using('${a}')], '${a} is not always set here'],
    [[`{ forEach: { in: '[1]', as: a }, ${get} }`, using('${a}')], 'only within a loop'],
    [[`{ forEach: { in: user, as: a }, ${get} }`], 'must be a list'],
    [[`{ parallel: [{ set: { a: 1 } }, ${using('${a}')}] }`], 'in another branch'],
    [[`{ parallel: [${header}, { set: { page: 1 } }] }`], 'as does a step that runs at the same time'],
    [[`{ ${get}, repeat: { until: user > 1 } }`], 'repeat.max: is missing'],
    [[`{ repeat: { times: 9999 }, steps: [{ ${get}, repeat: { times: 9999 } }] }`], 'more than 1000000 steps'],
    [[`${'{ steps: ['.repeat(8)}{ ${get} }${'] }'.repeat(8)}`], 'nested more than 8 levels deep'],
    [[`{ steps: [{ name: a, ${get} }], name: a }`], '"a" is already the name of scenarios[0].steps[0]'],
    [
      [`{ steps: [{ ${get}, timout: 1s }] }`],
      'steps[0].steps[0].timout: unknown key "timout"; did you mean "timeout"?',
    ],
    [[`{ steps: [{ ${get} }], timeout: 1s }`], 'has no effect beside "steps"'],
    [['receive: {}'], 'needs an open socket'],
    [[`{ ${get}, steps: [{ ${get} }] }`], 'unless it has a "stream"'],
    [[inStream('send: { text: a }')], 'cannot send on a stream of events'],
    [[inStream('receive: { until: message.text == "" }')], 'there is no message here'],
    [[inStream('parallel: [receive: {}]')], 'cannot run in "parallel"'],
    [[inStream('receive: {}', 'cache: { ttl: 1m },')], 'cache: cannot be combined with "steps"'],
    [[inStream('receive: {}', 'assertions: [{ type: bodyContains, text: a }],')], 'the events go to the inner steps'],
    [[inStream('receive: { since: Step 2 }')], 'no earlier step is named "Step 2"; did you mean "Step 1"?'],
    [['websocket: { path: /, heartbeat: { every: 1s } }'], 'heartbeat: needs exactly one of text'],
    [['websocket: { path: /, heartbeat: { every: 1s, file: beat.bin } }'], 'heartbeat.file'],
    [["websocket: { path: /, reply: [{ when: 'true', text: '${pong}' }] }"], 'sets ${pong}'],
    [['set: { a: 1 }'], 'send nothing'],
    [['thinkTime: 1s'], 'send nothing'],
    [[get, '{ name: a, thinkTime: 1s }'], 'request: is missing'],
  ])('%j: %s', (steps, message) => {
    expect(problemsOf(withSteps(...steps)).join('\n')).toContain(message);
  });

  it.each([
    [[sometimes, `{ if: has(vars.a), steps: [${using('${a}')}] }`]],
    [[sometimes, using('${has(vars.a) ? a : 0}')]],
    [['thinkTime: 1s', get]],
    [[header.replace('{', '{ onFailure: continue, repeat: { until: page == "", max: 9 },')]],
    [[using('${[1, 2].join(",")}')]],
    [[sometimes, `{ if: '!has(vars.a)', set: { a: 2 } }`, using('${a}')]],
    [['{ if: user > 1, set: { a: 1 }, else: [{ set: { a: 2 } }] }', using('${a}')]],
    [[`{ parallel: [${header}] }`, using('${int(page) + size(vars["my-page"])}')]],
    [[expecting('type(response.json.a) == string && response.timeMs < 100 && "etag" in response.headers')]],
  ])('are none: %j', (steps) => {
    expect(problemsOf(withSteps(...steps))).toEqual([]);
  });
});
