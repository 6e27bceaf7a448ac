import fc from 'fast-check';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { limitBlocking } from '../../../../../node/src/lib/work-limit.ts';
import { checkExpression } from '../../../../../node/src/load/syntax/expression/check.ts';
import { compileProgram } from '../../../../../node/src/load/syntax/expression/program.ts';
import { Origin } from '../../../../../node/src/load/generator/http/origin.ts';
import { HeaderSelection } from '../../../../../node/src/load/generator/http/header-selection.ts';
import { RequestTemplate } from '../../../../../node/src/load/generator/protocols/request/request-template.ts';
import {
  compileCondition,
  compileList,
  compileValue,
  Message,
} from '../../../../../node/src/load/generator/scenario/values/expressions.ts';
import type { Random } from '../../../../../node/src/load/generator/scenario/values/random.ts';
import type { Variables } from '../../../../../node/src/load/generator/scenario/values/variables.ts';
import { someVariables } from '../../generator/scenario/a-response.ts';
import { changed, planOf, problemsOf } from '../a-plan.ts';

const tenMillion = 10_000_000;
const times = (text: string, count: number, separator = ''): string => Array<string>(count).fill(text).join(separator);
const nested = (depth: number, inner = '1'): string => '['.repeat(depth) + inner + ']'.repeat(depth);

function variablesOf(json: Readonly<Record<string, string>> = {}): Variables {
  const variables = someVariables({ c: 'a'.repeat(tenMillion) });
  for (const [name, text] of Object.entries({ xs: `[${times('1', 1000, ',')}]`, ...json }))
    variables.set(name, text, true);
  return variables;
}

const valueOf = (source: string, variables: Variables): string => variables.get(source) ?? variables.problem;

describe('an expression', () => {
  const variables = variablesOf({ deep: nested(5000), deeper: nested(20_000), exact: nested(1e5, '9007199254740993') });

  it.each([
    [`size(${times('c', 12, '+')})`, '120000000'],
    ['size(c.split(""))', '10000000'],
    ['(c.substring(9000001) + "bcd" + c).indexOf("bcd")', '999999'],
    ['c.matches("^a+b")', 'false'],
    ['xs.all(x, c.startsWith("a") && !c.substring(0, 99999).contains("b"))', 'true'],
    ['xs.filter(x, x in xs).size()', '1000'],
    ['deep == deep && size(toJson(deep)) == 10001 && size(deeper) == 1', 'true'],
  ])('%s stays within the limits', (source, value) => {
    expect(valueOf(source, variables)).toBe(value);
  });

  it.each([
    [`size((${times('c', 13, '+')}).split(""))`, 'too much work'],
    [`size(${times('c', 60, '+')})`, 'too large'],
    ['xs.map(x, c + "x").size()', 'too much work'],
    ['xs.exists(x, c + "x" == "") || true', 'too much work'],
    // JavaScript's own searches need hours for these.
    ['c.contains(c.substring(9000000) + "b" + c.substring(9000000))', 'too much work'],
    ['c.lastIndexOf(c.substring(9000000) + "b")', 'too much work'],
    ['[toJson(c)].all(json, xs.all(x, parseJson(json) != ""))', 'too much work'],
    ['[bytes(c)].all(b, xs.all(x, b.indexOf("a") == 0))', 'too much work'],
    ['xs.all(x, xs.all(y, true))', 'more than 100000 rounds'],
    ['deeper == deeper', 'more than 10000 levels'],
    ['[deeper]', 'more than 10000 levels'],
    ['size(exact)', 'nested too deeply'],
  ])('%s fails', (source, why) => {
    expect(valueOf(source, variables)).toContain(why);
    expect(valueOf('size(xs)', variables)).toBe('1000');
  });

  it('fails once the generator has been blocked for seconds, until it has had a short turn', () => {
    vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] });
    let nowMs = 0;
    vi.spyOn(performance, 'now').mockImplementation(() => nowMs);
    const lift = limitBlocking();
    onTestFinished(() => void (lift(), vi.restoreAllMocks(), vi.useRealTimers()));
    const afterTurnOf = (ms: number): string => {
      nowMs += ms;
      vi.advanceTimersToNextTimer();
      return valueOf('size(c)', variables);
    };
    const blocked = expect.stringContaining('blocked the generator') as string;
    expect([5_000, 5_000, 1_500, 100].map(afterTurnOf)).toEqual(['10000000', blocked, blocked, '10000000']);
  });
});

describe('a request', () => {
  function render(request: string, variables: Variables): string {
    const plan = planOf(`variables: { c: a }\n${changed('{method: GET, path: /}', `{ method: POST, ${request} }`)}`);
    const options = { isHead: false, keepBody: false, keepHeaders: HeaderSelection.all };
    const template = new RequestTemplate(plan, plan.scenarios[0]!.steps[0]!, options, (url) => new Origin(url));
    const body = template.render(variables, null as unknown as Random)?.body as Buffer | undefined;
    return body?.toString() ?? variables.problem;
  }
  const fields = (count: number): string => Array.from({ length: count }, (_, at) => `f${at}: '\${c}'`).join(', ');

  it.each([
    ['body', `path: /, body: '${times('${c}', 60)}'`, '500 MiB'],
    ['JSON', `path: /, json: [${times("'${c + c}'", 2, ',')}]`, '10 MiB'],
    ['path', `path: '/${times('${c}', 6)}'`, '50 MiB'],
    ['query', `path: /, queryParams: { ${fields(6)} }`, '50 MiB'],
    ['headers', `path: /, headers: { ${fields(6)} }`, '50 MiB'],
    ['form', `path: /, form: { a: '${times('${c}', 60)}' }`, '500 MiB'],
    ['multipart form', `path: /, multipart: [{ name: a, value: '${times('${c}', 60)}' }]`, '500 MiB'],
  ])('with too long a %s fails', (_part, request, limit) => {
    expect(render(request, variablesOf())).toContain(`longer than ${limit}`);
  });

  it('keeps a character whole where a long body is cut into pieces', () => {
    const c = 'a😀'.repeat(400_000);
    expect(render("path: /, body: '${c}'", someVariables({ c })) === c).toBe(true);
  });

  it('encodes a form of any length as browsers do', () => {
    fc.assert(
      fc.property(fc.string({ unit: 'binary' }), fc.string(), fc.constantFrom(1, 70_000), (any, ascii, length) => {
        const c = any + ascii.padEnd(length, `${ascii}😀`);
        expect(render("path: /, form: { a: '${c}' }", someVariables({ c }))).toBe(
          String(new URLSearchParams({ a: c })),
        );
      }),
      { numRuns: 20 },
    );
  });
});

it('a value that a loop of steps doubles or nests ends at a limit', () => {
  for (const [json, why] of [
    ['["${a}","${a}"]', 'longer than 10 MiB'],
    [`"\${${nested(30, 'dyn(a)')}}"`, 'more than 10000 levels'],
  ] as const) {
    const variables = variablesOf({ a: nested(9000) });
    const compute = compileValue(json);
    for (let value, round = 0; round < 1000 && (value = compute(variables)) !== null; round++)
      variables.assign('a', value);
    expect(variables.problem).toContain(why);
  }
});

describe('for large and deep values', () => {
  const size = fc.constantFrom(0, 1, 3000, 60_000);
  const scalar = fc.constantFrom('1', '-0.5', '1e999', '9'.repeat(99), 'null', 'true', '"a😀"', '"\\ud800"', '{}');
  const json = fc.oneof(
    scalar,
    fc.tuple(fc.constantFrom('a', ' ', '%', '9', '😀', '\\u0000', '('), size).map(([unit, n]) => `"${unit.repeat(n)}"`),
    fc.tuple(scalar, size).map(([item, n]) => `[${times(item, n, ',')}]`),
    fc.tuple(scalar, size).map(([item, n]) => nested(n, item)),
    fc.tuple(scalar, size).map(([item, n]) => '{"a":'.repeat(n) + item + '}'.repeat(n)),
    size.map((n) => `{${Array.from({ length: n }, (_, at) => `"${at}":0`).join()}}`),
  );
  const sources = [
    ...'== < in + - * / % &&'.split(' ').map((operator) => `a ${operator} b`),
    ...'size int uint double bool string bytes timestamp type randomElement urlEncode urlDecode base64 hex sha256 toJson'
      .split(' ')
      .map((name) => `${name}(a)`),
    ...'randomInt randomString formatDate hmacSha256'.split(' ').map((name) => `${name}(a, b)`),
    ...'contains startsWith endsWith matches indexOf lastIndexOf substring split join'
      .split(' ')
      .map((name) => `a.${name}(b)`),
    ...'a.trim() a.upperAscii() now().getHours(a) a[b] {a:b} [a,b] -a has(a.a.a) a==a a.map(x,x) [a].exists(x,b)'.split(
      ' ',
    ),
  ];

  it('each operation gives a value or says why it has none', () => {
    const lists = sources.map((source) => compileList(`[${source}]`));
    const ofMessage = compileCondition('message.json == b || message.json != b', 'message');
    fc.assert(
      fc.property(json, json, (a, b) => {
        const variables = someVariables();
        for (const [name, text] of Object.entries({ a, b }))
          variables.set(name, text.startsWith('"') ? (JSON.parse(text) as string) : text, !text.startsWith('"'));
        for (const evaluate of [...lists, (each: Variables) => ofMessage.test(each, new Message(a))]) {
          variables.problem = '';
          if (evaluate(variables) === null) expect(variables.problem).toMatch(/^the expression .{1,100} failed: .{5}/s);
        }
      }),
      { numRuns: 30 },
    );
  });
});

describe('the check of a plan', () => {
  it('says what is wrong with a deep or long expression', () => {
    const shapes = [
      ['(', ')'],
      ['[', ']'],
      ['{1:', '}'],
      ['dyn(', ')'],
      ['!', ''],
      ['', '.a'],
      ['', '+1'],
      ['"', ''],
      ['\\"', ''],
    ];
    for (const [before, after] of shapes) {
      for (const count of [400, 50_000]) {
        const source = `${before!.repeat(count)}user${after!.repeat(count)} + ""`;
        const text = changed('path: /}', `path: /, body: '\${${source}}'}`);
        expect(problemsOf(text).join(), before! + after!).toMatch(/expression|1000 characters|closing brace|types/);
      }
    }
  });

  it('accepts only what can be compiled, even where the library cannot tell the types', () => {
    const doubling = `.map(a,${times('{a:', 25)}a${'}'.repeat(25)})`;
    for (const source of ['[].all(e, e > 0) && has() && x.map(x) && has(1)', `[1]${doubling.repeat(5)}`]) {
      expect(checkExpression(source, { typeOf: () => null }).problems).toEqual([]);
      expect(() => compileProgram(source)).not.toThrow();
    }
  });
});
