import { describe, expect, it } from 'vitest';
import { describeRun } from '../../../../node/src/cli/plan/validate.ts';
import { get, mix, rate as ownRate, users } from '../../load/plan/a-mix.ts';
import { withWarnings } from '../../../../node/src/load/validate/warnings/plan-warnings.ts';
import { changed, minimal, planOf, refusalsOf } from '../../load/plan/a-plan.ts';

const rate = (load: string, config = ''): string =>
  changed('{model: concurrent}', load).replace('duration: 10s', `duration: 60s${config}`);
/** Lists why a plan is refused, or else the warnings that the command prints. */
const remarksOn = (text: string): readonly string[] =>
  refusalsOf(text).length > 0
    ? refusalsOf(text).map((each) => `refused: ${each}`)
    : describeRun(withWarnings(planOf(text))).flatMap((line) => /^warning +(.*)/.exec(line)?.[1] ?? []);
const thinking = (text: string, time: string): string => `${text}        thinkTime: ${time}\n`;

describe('what tutti validate says of a run', () => {
  it('is the number of its requests', () => {
    expect(describeRun(planOf(rate('{model: rps, target: 5}')))).toEqual([
      'requests  300 in 300 iterations, if all succeed',
    ]);
  });

  it('is a plot of a load that changes, and its exact area', () => {
    const lines = describeRun(
      planOf(rate('{model: rps, stages: [{target: 100, duration: 30s}, {target: 0, duration: 30s}]}')),
    );
    const half = '▁▂▃▄▅▆▇█';
    expect(lines[0]).toMatch(new RegExp(`^load {6}[${half}]{60}$`));
    const plot = lines[0]!.slice(10);
    expect([plot[0], plot[29], plot[30], plot[59]]).toEqual(['▁', '█', '█', '▁']);
    expect(lines.slice(1)).toEqual([
      `          0:00${' '.repeat(52)}1:00`,
      'requests  3,000 in 3,000 iterations, if all succeed',
    ]);
  });

  it('is the least and the most that a flow sends, and what else the plan does', () => {
    const text = `${changed('{model: concurrent}', '{model: rps, target: 5, iterations: 10}').replace('duration: 10s', 'proxy: ann:sample@proxy:3128')}
      - { ${get}, repeat: { until: response.status == 200, max: 5 } }
      - if: user > 1
        steps: [{ forEach: { in: '[1]', as: a, max: 3 }, parallel: [{ ${get} }, { ${get} }] }]
        else: [{ ${get}, repeat: { times: 2 } }]
    config: { retryCount: 2 }
setup: [{ ${get} }]`;
    expect(describeRun(planOf(text))).toEqual([
      'requests  20 to 120 in 10 iterations, if all succeed',
      'setup     1 request before the load, not counted in the results',
      'flow      2 to 12 requests in an iteration of "look"',
      'retries   up to 2 for each request of "look", which add to these numbers',
      'proxy     ***@proxy:3128',
    ]);
  });

  it('is a limit if users think between their requests', () => {
    const text = thinking(changed('duration: 10s', 'duration: 60s\n  workers: 4'), '{min: 1s, max: 3s}');
    expect(describeRun(planOf(text))).toEqual(['requests  at most about 120, because of the think time']);
  });

  it.each([
    [
      'too few workers for the rate',
      thinking(rate('{model: rps, target: 75}', '\n  workers: 25'), '3s'),
      'refused: 25 iterations at a time with 3s of think time allow 8.3 iterations/s, not 75; set load.maxInFlight or config.workers to more than 225, or shorten thinkTime',
    ],
    [
      'iterations that are longer than the run',
      thinking(minimal, '20s'),
      'an iteration of "look" has 20s of think time, so a run of 10s is too short to reach a steady load; set config.duration or load.duration to at least 40s',
    ],
    [
      'iterations that are longer than the graceful stop',
      thinking(minimal.replace('duration: 10s', 'duration: 10m'), '35s'),
      'an iteration of "look" has 35s of think time, but gets only 30s to finish after the load, so the last ones are cut short; set config.gracefulStop to 40s',
    ],
    [
      'Basic credentials that are not encoded',
      changed('path: /', 'path: /, headers: {Authorization: "Basic ann:${user}"}'),
      'refused: "Step 1" has a user and a password after "Basic" without base64; write "auth: { type: basic, user: ..., password: ... }" in its scenario, or take a wrong header from a variable',
    ],
    [
      'a path in typographic quotes',
      changed('path: /', 'path: “/”'),
      'refused: the path of "Step 1" begins with a typographic quote; write " or no quotes, or put a / before a quote that belongs to the path',
    ],
  ])('is a remark on %s', (_, text, remark) => {
    expect(remarksOn(text)).toEqual([remark]);
  });

  it.each([
    [1, 0],
    [2, 1],
  ])('counts no rows for users that get none of %d iterations', (iterations, count) => {
    const text = `config: { baseUrl: 'https://shop.example' }
load: { model: concurrent, users: 2, iterations: ${iterations} }
scenarios:
  - name: shop
    dataFile: { rows: [{ id: a }], strategy: unique }
    steps: [{ request: { path: '/login/\${id}' }, cache: { ttl: 60m } }, { request: { path: / } }]`;
    expect(refusalsOf(text)).toHaveLength(count);
  });

  it.each([
    ['/?a=1${extra}', '&debug=1', 1],
    ['/?a=${user}${extra}', '&debug=1&b=2', 1],
    ['/?a=1&${extra}', 'debug=1', 0],
    ['/?a=1&${extra}', '&debug=1', 0],
    ['/?a=${urlEncode(extra)}', '&debug=1', 0],
    ['/?a=${extra}', 'this & that=1', 0],
    ['/${extra}', '&debug=1', 0],
  ])('refuses %s with %s only if the parameter would become part of a value', (path, extra, count) => {
    const text = `${changed('path: /', `path: '${path}'`)}\nvariables: { extra: '${extra}' }`;
    expect(refusalsOf(text)).toEqual(Array<unknown>(count).fill(expect.stringContaining('write &${extra}')));
  });

  it.each([
    ['{model: rps, target: 75, maxInFlight: 225}', 0],
    ['{model: rps, target: 75, maxInFlight: 25, iterations: 25}', 0],
    ['{model: rps, maxInFlight: 200, stages: [{target: 75, duration: 30s}, {target: 75, duration: 3s}]}', 1],
    ['{model: rps, maxInFlight: 200, stages: [{target: 75, duration: 1s}, {target: 0, duration: 1s}]}', 0],
  ])('is a refusal only if the limit of %s is certain to be reached', (load, count) => {
    expect(refusalsOf(thinking(rate(load), '3s'))).toHaveLength(count);
  });
});

describe('what tutti validate says of several loads', () => {
  it('is who is active when, and the requests of each', () => {
    const text = mix([
      ownRate(10, 'duration: 20s, regions: { eu: 4, us: 1 }'),
      `${users(3, 'pacing: 10s, after: 20s')}, onStart: [{ name: in, ${get} }]`,
      users(2, 'iterationsPerUser: 4, after: 50s'),
      'load: { model: rps, after: 30s, stages: [{ target: 8, duration: 8s }] }',
    ]);
    expect(describeRun(planOf(text)).join('\n')).toMatchInlineSnapshot(`
      "load      ████████████████████________________________________________  a
                ____________________████████████████████████████████████████  b
                __________________________________________________█·········  c
                ______________________________▁▂▃▄▅▆▇█______________________  d
                0:00                                                    1:00  · until its iterations end
      load      a: 10 iterations/s for 20s
                  requests: 200 in 200 iterations, if all succeed
                  regions: eu 80.0 %, us 20.0 %
      load      b: 3 concurrent users paced at 10s after 20s
                  requests: at most about 12, because of the pacing
      load      c: 2 concurrent users after 50s
                  requests: at most 8 in 8 iterations, if all succeed
      load      d: stages from 0 to 8 iterations/s for 8s after 30s
                  requests: 32 in 32 iterations, if all succeed
      flow      1 request in an iteration of "b"
      onStart   1 request for each user of "b""
    `);
  });

  const thinks = (time: string): string => `steps: [{ ${get}, thinkTime: ${time} }]`;
  const onStop = `onStop: [{ thinkTime: 10s }, { name: out, ${get} }]`;

  it.each([
    [
      `${ownRate(10, 'maxInFlight: 5')}, ${thinks('1s')}`,
      /^refused: .*load "b", 5 iterations .* set load.maxInFlight to more than 10/,
    ],
    [`${users(1, 'duration: 10s')}, ${thinks('6s')}`, /a load of 10s .* set its load.duration to at least 12s/],
    [`${users(1, 'pacing: 4s')}, ${thinks('3s')}`, null],
    [
      users(1, 'pacing: 1s, iterationsPerUser: 20, duration: 3s'),
      /^refused: .*only 3 of its 20 iterationsPerUser; .* 20s/,
    ],
    [users(1, 'pacing: 1s, iterationsPerUser: 3, duration: 3s'), null],
    [users(2, 'regions: { eu: 90, us: 10 }'), /the region "us" gets no user/],
    [users(10, 'regions: { eu: 90, us: 10 }'), null],
    [`${users(1)}, ${thinks('25s')}, ${onStop}`, /onStop may not finish; set config.gracefulStop to 40s/],
    [`${users(1, 'duration: 50s')}, ${thinks('25s')}, ${onStop}`, null],
  ])('for %s is the remark %s', (keys, remark) => {
    expect(remarksOn(mix([ownRate(1), keys]))).toEqual(remark === null ? [] : [expect.stringMatching(remark)]);
  });
});
