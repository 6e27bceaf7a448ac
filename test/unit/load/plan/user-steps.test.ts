import { describe, expect, it } from 'vitest';
import { Variables } from '../../../../node/src/load/generator/scenario/values/variables.ts';
import { journeyMs, requestsOf } from '../../../../node/src/load/plan/estimates.ts';
import { flowOf, stepsAtOnce, variablesUnsetAt } from '../../../../node/src/load/plan/flow.ts';
import { variablesIn } from '../../../../node/src/load/plan/template/used-variables.ts';
import { inStep, minimal, planOf, problemsOf } from './a-plan.ts';

const get = (path: string, more = ''): string => `{request: {method: GET, path: '${path}'}, ${more}}`;
const extract = (name: string): string => `extract: [{type: header, name: ${name}, header: x}]`;
/** A plan whose only step extracts `order`, with further keys in its scenario. */
const withKeys = (...lines: string[]): string =>
  inStep(extract('order')) + lines.map((line) => `    ${line}\n`).join('');
const paced = (text: string, pacing: string): string => text.replace('concurrent', `concurrent, pacing: '${pacing}'`);

describe('onStart, finally and onStop', () => {
  const whole = withKeys(
    `onStop: [${get('/${token}', 'if: env.A == "1"')}]`,
    `finally: [${get('/${token}/${order}', "if: has(vars.order), thinkTime: '${env.B}'")}]`,
    `onStart: [${get('/', extract('token'))}, {thinkTime: '\${env.C}'}]`,
  );

  it('become rows in the order in which they run, and rename no step', () => {
    const scenario = planOf(whole).scenarios[0]!;
    expect(scenario.steps.map(({ name }) => name)).toEqual(['onStart 1', 'Step 1', 'finally 1', 'onStop 1']);
    expect(scenario.flow).toEqual([{ type: 'step', step: 1 }]);
    expect(requestsOf(scenario)).toEqual({ least: 1, most: 2 });
  });

  it('are not stored if they are empty', () => {
    expect(planOf(`${minimal}    onStart: []\n    finally: []\n    onStop: []\n`)).toEqual(planOf(minimal));
  });

  it('ask the machine for their secrets', () => {
    const names = [...variablesIn(planOf(paced(whole, '${env.D}')))];
    expect(names.sort()).toEqual(['env.A', 'env.B', 'env.C', 'env.D', 'order', 'token']);
  });

  it('get no general header whose variable they lack', () => {
    const plan = planOf(whole);
    const unset = plan.scenarios[0]!.steps.map((step) => [...variablesUnsetAt(plan, step)]);
    expect(unset).toEqual([['token', 'order'], ['order'], [], ['order']]);
  });

  it.each([
    ['an iteration can fail before it is set', `finally: [${get('/${order}')}]`],
    ['belongs to an iteration', `onStop: [${get('/${order}')}]`],
    ['belongs to an iteration', `onStop: [${get('/${order}', 'if: has(vars.order)')}]`],
    ['belongs to an iteration', `onStop: [${get('/${a}')}]\n    dataFile: {rows: [{a: 1}]}`],
    ['no earlier step of the scenario sets ${order}', `onStart: [${get('/${order}')}]`],
    ['has no effect in "onStart"', `onStart: [${get('/', 'cache: {ttl: 1m}')}]`],
    ['is already the name of', `onStop: [${get('/', 'name: Step 1')}]`],
    ['onStop[0].request.bodyFile', 'onStop: [{request: {method: POST, path: /, bodyFile: gone.bin}}]'],
  ])('are refused with: %s', (message, line) => {
    expect(problemsOf(withKeys(line))).toEqual([expect.stringContaining(message)]);
  });
});

describe('computed pauses', () => {
  it.each([
    ['${retry-after}', '250', 0],
    ['${retry-after}ms', '0.25', 0],
    ['${randomInt(2, 2)}m', '120', 120_000],
    ['${randomNormal(500, 0)}ms', '0.5', 500],
  ])('computes %s in seconds', (written, seconds, estimateMs) => {
    const scenario = planOf(inStep(`${extract('retry-after')}\nthinkTime: ${written}`)).scenarios[0]!;
    const variables = new Variables({ unixMs: () => 0, uuid: () => '' });
    variables.set('retry-after', '250');
    expect(variables.get(scenario.steps[0]!.thinkTime!.expression!)).toBe(seconds);
    expect(journeyMs(scenario)).toBe(estimateMs);
  });

  it.each([
    ['must be a single ${...}', inStep('thinkTime: ${user}m30s')],
    ['must be a number of seconds', inStep('thinkTime: ${user > 1}')],
    ['because a unit follows it', inStep('thinkTime: ${now() - now()}s')],
    ['sets ${wait}', inStep('thinkTime: ${wait}')],
    ['has(vars.order) ? ... : ...', paced(withKeys(), '${order}')],
  ])('are refused with: %s', (message, text) => {
    expect(problemsOf(text)).toEqual([expect.stringContaining(message)]);
  });
});

describe('forEach with parallel', () => {
  const loop = (more: string): string => `forEach: {in: '[1]', as: n, ${more}}`;

  it('counts its rounds as steps at the same time, and stores no default', () => {
    expect(stepsAtOnce(flowOf(planOf(inStep(loop('parallel: 6, max: 4'))).scenarios[0]!))).toBe(4);
    expect(planOf(inStep(loop('parallel: 1'))).scenarios[0]!.flow![0]).not.toHaveProperty('parallel');
  });

  it('cannot send messages on a socket around it', () => {
    const socket = `      - {websocket: {path: /}, steps: [{send: {text: a}, ${loop('parallel: 2')}}]}\n`;
    expect(problemsOf(minimal + socket)).toEqual([expect.stringContaining('messages have one order')]);
  });
});
