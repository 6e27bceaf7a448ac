import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { extraCount } from '../../../../../../node/src/load/measure/extras.ts';
import { failuresByStep } from '../../../../../../node/src/report/text/failure-sections.ts';
import { colorsFor } from '../../../../../../node/src/report/text/layout.ts';
import { get, runFlow, type FlowRun } from './run-flow.ts';

/** The total time of each group in the report, rounded to 10 ms. */
function groupsOf(run: FlowRun): Readonly<Record<string, string>> {
  const { groups = [] } = run.report().scenarios[0]!;
  const passes = groups.map(({ name, succeeded, failed, duration }) => [
    name,
    `${succeeded} succeeded, ${failed} failed, ${Math.round(duration.max / 10) * 10} ms`,
  ]);
  return Object.fromEntries(passes) as Readonly<Record<string, string>>;
}
const outcomeOf = (run: FlowRun): string => `${run.total('answered')} answered, ${run.total('failed')} failed`;
const untilDone = { until: 'response.json.state == "done"', every: '500ms', max: 3 };

describe('a parallel forEach', () => {
  const loop = (steps: readonly object[]): object => ({
    forEach: { in: '[1, 2, 3, 4]', as: 'n', max: 9, parallel: 2 },
    steps,
  });

  it('begins a round when another ends, and gives each round its own variables', () => {
    const find = get('/find/${n}', {
      extract: [{ type: 'regex', name: 'id', regex: 'id(.)', keep: false }],
      thinkTime: '150ms',
    });
    const run = runFlow(
      {
        steps: [{ set: { id: 0 } }, { name: 'all', steps: [loop([find, get('/use/${n}/${id}')])] }, get('/last/${id}')],
      },
      (path) => ({ body: `id${path.at(-1)}`, ms: path === '/use/1/1' ? 1_000 : 100 }),
    );
    expect(run.paths.map((path, at) => `${run.timesMs[at]} ${path}`).join()).toBe(
      '0 /find/1,0 /find/2,250 /use/1/1,250 /use/2/2,350 /find/3,600 /use/3/3,700 /find/4,950 /use/4/4,1250 /last/4',
    );
    expect(groupsOf(run)).toEqual({ all: '1 succeeded, 0 failed, 1100 ms' });
  });

  it('collects into variables from outside, also from an inner loop, and keeps temporaries apart', () => {
    const count = loop([get('/count'), { set: { count: '${count + 1}' } }]);
    const collect = loop([
      { set: { id: '${n}' } },
      { set: { id: '${id * 2}' } },
      count,
      { set: { ids: '${ids + [id]}' } },
    ]);
    const last = get('/${count}/${size(ids)}/${[2, 4, 6, 8].all(each, each in ids)}');
    const run = runFlow({ steps: [{ set: { ids: '${[]}', count: 0, id: 0 } }, collect, last] }, () => ({}));
    expect(run.paths.at(-1)).toBe('/16/4/true');
  });

  it('finishes the rounds in progress after a failure, and begins no others', () => {
    const run = runFlow({ steps: [loop([get('/a/${n}'), get('/b/${n}')]), get('/never')] }, (path) => ({
      status: path === '/a/1' ? 500 : 200,
    }));
    expect([run.paths, outcomeOf(run)]).toEqual([['/a/1', '/a/2', '/b/2'], '0 answered, 1 failed']);
  });
});

describe('a computed think time', () => {
  const runWith = (thinkTime: string, body: string): FlowRun =>
    runFlow(
      { steps: [get('/', { extract: [{ type: 'jsonPath', name: 'wait', jsonPath: '$.wait' }], thinkTime }), get('/')] },
      () => ({ body: `{"wait":${body}}` }),
    );

  it.each([
    ['${wait}', '2', 2_000],
    ['${wait}', '"1.5"', 1_500],
    ['${wait}', '"300ms"', 300],
    ['${timestamp(wait) - timestamp("2026-01-01T00:00:00Z")}', '"2026-01-01T00:00:02Z"', 2_000],
    ['${wait * 2}ms', '200', 400],
    ['${wait}', '-3', 0],
  ])('%s with %s lasts %i ms', (thinkTime, body, ms) => {
    const run = runWith(thinkTime, body);
    expect(run.timesMs).toEqual([0, 100 + ms]);
    expect(run.steps.responseUs.max).toBeLessThan(110_000);
  });

  it('fails the iteration if it is no duration', () => {
    const run = runWith('${wait}', '"soon"');
    expect(outcomeOf(run)).toBe('0 answered, 1 failed');
    expect(run.steps.errorReasons.get('template_error')).toMatch(/^thinkTime: .*neither a number of seconds/);
  });
});

describe('conditions and loops', () => {
  it('take the branch that the values choose, and no more elements than max', () => {
    const odd = { if: 'n % 2 == 1', steps: [get('/odd/${n}')], else: [get('/even/${n}')] };
    const run = runFlow({
      steps: [
        { set: { numbers: [1, 2, 3, 4], none: [] } },
        { forEach: { in: 'numbers', as: 'n', max: 3 }, steps: [odd] },
        { forEach: { in: 'none', as: 'n', max: 3 }, steps: [get('/never')] },
      ],
    });
    expect(run.paths).toEqual(['/odd/1', '/even/2', '/odd/3']);
    expect(run.report().scenarios[0]!.steps.map(({ requests }) => requests)).toEqual([2, 1, 0]);
  });

  it('poll through 404, think only after the last round, and measure the whole wait', () => {
    const run = runFlow(
      { steps: [get('/job', { name: 'poll', repeat: untilDone, thinkTime: '1s' }), get('/next')] },
      (_, count) => (count < 3 ? { status: 404 } : { body: '{"state":"done"}' }),
    );
    expect(run.timesMs).toEqual([0, 600, 1_200, 2_300]);
    expect(run.report().scenarios[0]!.steps[0]).toMatchObject({ failed: 0, statuses: { 404: 2, 200: 1 } });
    expect(groupsOf(run)).toEqual({ 'poll (total)': '1 succeeded, 0 failed, 1300 ms' });
    expect(run.steps.latenessUs.max).toBeLessThan(2_000);
  });

  it('fail a step that reaches max, and say why', () => {
    const run = runFlow({ steps: [get('/job', { repeat: untilDone }), get('/never')] }, () => ({
      body: '{"state":"new"}',
    }));
    expect(run.paths).toEqual(['/job', '/job', '/job']);
    expect(outcomeOf(run)).toBe('0 answered, 1 failed');
    expect(run.steps.failed).toBe(1);
    expect(run.steps.errorReasons.get('assertion_failed')).toContain('was still false after 3 rounds');
  });

  it('give each round the values of the round before', () => {
    const extract = ['page', 'next'].map((name) => ({ type: 'jsonPath', name, jsonPath: '$.next', keep: false }));
    const steps = [{ set: { page: 1 } }, get('/${page}', { extract, repeat: { until: 'next == 4', max: 9 } })];
    const run = runFlow({ steps }, (path) => ({ body: `{"next":${Number(path.slice(1)) + 1}}` }));
    expect(run.paths).toEqual(['/1', '/2', '/3']);
  });

  it('count every failed round of `times`, but let only the last end the iteration', () => {
    const run = runFlow({ steps: [get('/', { repeat: { times: 3 } })] }, (_, count) => ({
      status: count < 3 ? 500 : 200,
    }));
    expect(run.steps).toMatchObject({ requests: 3, failed: 2 });
    expect(outcomeOf(run)).toBe('1 answered, 0 failed');
  });

  it('fail the next step with the reason if an expression has no value', () => {
    const run = runFlow({ steps: [get('/'), { set: { zero: 0 } }, { if: '1 / zero > 0', steps: [get('/never')] }] });
    expect(run.report().scenarios[0]!.steps[1]).toMatchObject({ requests: 0, failed: 1, notBuilt: 1 });
    expect(run.steps.errorReasons.get('template_error')).toMatch(/^if: .*zero/);
  });

  it('cut a long reason, and show no part of a secret wherever the cut falls', () => {
    const token = 'Zq8'.repeat(20);
    const reasonOf = (...steps: readonly object[]): string =>
      [...runFlow({ steps }).steps.errorReasons.values()].join();
    for (let words = 0; words < 45; words += 5) {
      const set = { token, key: `${'word '.repeat(words)}${token}${' word'.repeat(200)}` };
      const reason = reasonOf({ set }, get("/${ {'a': 1}[key] }"));
      expect(reason).toContain('no such key');
      expect(reason).not.toContain('Zq8');
    }
    const until = `${'user < 0 || '.repeat(70)}false`;
    expect(reasonOf(get('/', { repeat: { until, max: 1 } }))).toMatch(/^repeat: user < 0.{400,490}$/);
  });

  it('give the reason of each step in the text report', () => {
    const steps = ['${1 / user}', '${randomElement([])}'].map((value) => get(`/${value}`, { onFailure: 'continue' }));
    const report = runFlow({ steps }).report();
    const text = [report.totals.errorReasons!.template_error, ...failuresByStep(report, colorsFor(false), 200)].join();
    expect(['division by zero', 'nothing to choose from'].map((why) => text.split(why).length - 1)).toEqual([1, 1]);
  });

  it('let other steps go on during a long loop without requests, and do not overflow the stack', () => {
    const count = { repeat: { times: 200 }, steps: [{ repeat: { times: 100 }, steps: [{ set: { n: '${n + 1}' } }] }] };
    const run = runFlow({ steps: [{ set: { n: 0 } }, { parallel: [count, get('/during/${n}')] }, get('/after/${n}')] });
    expect(Number(run.paths[0]!.split('/')[2])).toBeLessThan(100);
    expect(run.paths[1]).toBe('/after/20000');
  });

  it('end with the run', () => {
    const run = runFlow({ steps: [get('/', { repeat: { times: 1_000, every: '1s' } })] });
    expect(run.timesMs.at(-1)).toBeLessThan(31_000);
    expect(run.report().books).toMatchObject({ fired: 1, unanswered: 1, balanced: true });
  });
});

describe('groups', () => {
  it('leave out think times, and parallel steps last as long as the slowest', () => {
    const page = { name: 'page', parallel: [get('/slow'), get('/fast', { thinkTime: '2s' })] };
    const run = runFlow(
      { steps: [{ name: 'visit', steps: [get('/', { thinkTime: '1s' }), page, get('/last')] }] },
      (path) => ({
        ms: path === '/slow' ? 300 : 100,
      }),
    );
    expect(run.timesMs).toEqual([0, 1_100, 1_100, 3_200]);
    expect(groupsOf(run)).toEqual({ visit: '1 succeeded, 0 failed, 500 ms', page: '1 succeeded, 0 failed, 300 ms' });
  });

  it('fail once if several parallel steps fail, unless these may fail', () => {
    const answer = (path: string): object => ({ status: path === '/bad' ? 500 : 200 });
    const flow = (more: object): object => ({
      steps: [{ name: 'page', parallel: [get('/bad', more), get('/bad', more), get('/good')] }, get('/next')],
    });
    const strict = runFlow(flow({}), answer);
    expect(strict.steps).toMatchObject({ requests: 3, failed: 2, failedIterationsUs: { count: 1 } });
    expect(groupsOf(strict)).toEqual({ page: '0 succeeded, 1 failed, 100 ms' });
    const lenient = runFlow(flow({ onFailure: 'continue' }), answer);
    expect(lenient.steps).toMatchObject({ requests: 4, failed: 2 });
    expect(outcomeOf(lenient)).toBe('1 answered, 0 failed');
  });
});

it('a user whose iteration fails waits the think times that it skips', () => {
  const rounds = { repeat: { times: 3 }, steps: [get('/', { thinkTime: '1s' })] };
  const steps = [{ name: 'group', steps: [rounds], thinkTime: '500ms' }];
  const closed = { config: { workers: 1, duration: '8s' }, load: { model: 'concurrent' } };
  expect(runFlow({ steps }, () => ({ status: 500 }), closed).timesMs).toEqual([0, 3_600, 7_200]);
});

describe('retries', () => {
  const config = { timeout: '3s', retryCount: 2, retryDelay: '200ms' };

  it('count every attempt as a request, and their waits neither as response time nor as lateness', () => {
    const run = runFlow({ config, steps: [get('/')] }, (_, count) => [{ status: 503 }, { ms: 60_000 }, {}][count - 1]!);
    expect(run.timesMs).toEqual([0, 300, 3_500]);
    expect(run.steps).toMatchObject({ requests: 3, failed: 2 });
    expect([extraCount(run.steps, 'retries'), extraCount(run.steps, 'retriedSteps')]).toEqual([2, 1]);
    expect(outcomeOf(run)).toBe('1 answered, 0 failed');
    expect(run.steps.responseUs.max).toBeLessThan(105_000);
    expect(run.steps.latenessUs.max).toBeLessThan(2_000);
  });

  it.each([
    [429, 3],
    [502, 3],
    [504, 3],
    [500, 1],
    [404, 1],
  ])('send a request that always gets %i %i times', (status, times) => {
    const run = runFlow({ config, steps: [get('/')] }, () => ({ status }));
    expect(run.paths).toHaveLength(times);
    expect(outcomeOf(run)).toBe('0 answered, 1 failed');
  });

  it('leave a status alone that the step expects', () => {
    const steps = [get('/', { assertions: [{ type: 'statusCode', expected: 429 }] })];
    expect(runFlow({ config, steps }, () => ({ status: 429 })).paths).toHaveLength(1);
  });

  it.each([
    ['2', 2_000],
    ['Sun, 01 Mar 2026 12:00:01 GMT', 1_000],
    ['Sun Mar  1 12:00:01 2026', 1_000],
    ['3600', 3_000],
    ['0', 200],
    ['soon', 200],
  ])('wait for Retry-After: %s', (value, waitMs) => {
    const now = vi.spyOn(Date, 'now').mockReturnValue(Date.UTC(2026, 2, 1, 12));
    onTestFinished(() => now.mockRestore());
    const answer = (_: string, count: number): object =>
      count === 1 ? { status: 429, headers: [`Retry-After: ${value}`] } : {};
    expect(runFlow({ config, steps: [get('/')] }, answer).timesMs).toEqual([0, 100 + waitMs]);
  });

  it('use the timeout of the step before that of the scenario', () => {
    const run = runFlow({ config, steps: [get('/', { timeout: '1s' })] }, () => ({ ms: 2_000 }));
    expect(run.timesMs).toEqual([0, 1_200, 2_400]);
  });
});
