import { createHmac } from 'node:crypto';
import fc from 'fast-check';
import { afterEach, describe, expect, it, vi } from 'vitest';
import {
  compileCondition,
  compileList,
  compileSet,
  Message,
} from '../../../../../node/src/load/generator/scenario/values/expressions.ts';
import { JsonTemplate } from '../../../../../node/src/load/generator/scenario/values/json-template.ts';
import { Variables, type VariableSources } from '../../../../../node/src/load/generator/scenario/values/variables.ts';
import { checkExpression } from '../../../../../node/src/load/syntax/expression/check.ts';
import { parseTemplate } from '../../../../../node/src/load/syntax/template.ts';
import { TrafficMask } from '../../../../../node/src/load/secrets/traffic-mask.ts';
import { aResponse } from '../../generator/scenario/a-response.ts';

function variablesOf(iteration = 17, sources: Partial<VariableSources> = {}): Variables {
  const secrets = { 'env.KEY': 'sample-key', 'secret.a-b': 'sample-file' };
  const variables = new Variables({ unixMs: () => 1_700_000_000_123, uuid: () => 'u', secrets, seed: 1, ...sources });
  variables.begin(iteration, 4);
  for (const [name, text] of Object.entries({ page: '7', 'n-1': 'whole', tag: 'a b/é' })) variables.set(name, text);
  const json = {
    n: '5',
    price: '9.5',
    long: '9007199254740993',
    ids: '[1,9007199254740993]',
    odd: '{"constructor":1}',
  };
  for (const [name, text] of Object.entries(json)) variables.set(name, text, true);
  return variables;
}

const render = (text: string, variables = variablesOf()): string =>
  variables.render(parseTemplate(text)) ?? variables.problem;

it('randomNormal follows a bell curve', () => {
  const values = Array.from({ length: 5000 }, (_, at) => Number(render('${randomNormal(n, 0.5)}', variablesOf(at))));
  for (const [limit, share] of [
    [4, 0.023],
    [4.5, 0.159],
    [5, 0.5],
    [5.5, 0.841],
  ] as const)
    expect(Math.abs(values.filter((value) => value < limit).length / 5000 - share)).toBeLessThan(0.02);
});

describe('a template', () => {
  it.each([
    ['${n-1} ${n - 1} ${vars["n-1"]}', 'whole 4 whole'],
    ['${int(page) + user + iteration}', '28'],
    ['${price * 2} ${n * 1.5} ${n / 2}', '19 7.5 2'],
    ['${long + 2} ${ids[1]} ${ids.map(id, id + 1)}', '9007199254740995 9007199254740993 [2,9007199254740994]'],
    ['${{"a}": [n]}}$${n}${"${"}', '{"a}":[5]}${n}${'],
    ['${has(vars.n)} ${has(vars.other)} ${"n-1" in vars}', 'true false true'],
    ['${odd.constructor}', '1'],
    ['${urlEncode(tag)} ${base64("ann:" + page)} ${hex("é")}', 'a%20b%2F%C3%A9 YW5uOjc= c3a9'],
    ['${sha256("abc")}', 'ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad'],
    ['${resolveUrl("http://a/b/c?q", "../d e?x#f")} ${resolveUrl("https://a", "//g")}', 'http://a/d%20e?x https://g/'],
    ['${xmlEscape("<a&\\n\\x01")} ${xmlEscape(n)}', '&lt;a&amp;&#10;\ufffd 5'],
    // The example of RFC 7636, appendix B.
    [
      '${base64Url(sha256("dBjftJeZ4CVP-mB92K27uhbUJU1p1r_wW1gFWFOEjXk"))}',
      'E9Melhoa2OwvFrEMTJguCHaoeK1t8URWbuGJSstw-cM',
    ],
    ['${base64(hmacSha256(env.KEY, tag))}', createHmac('sha256', 'sample-key').update('a b/é').digest('base64')],
    ['${size(secret["a-b"])} ${toJson(tag)}', '11 "a b/é"'],
    ['${now()} ${formatDate(timestamp, "unix")}', '2023-11-14T22:13:20.123Z 1700000000'],
    ['${formatDate(now() + duration("24h"), "DD.MM.YYYY HH:mm:ss.SSS")}', '15.11.2023 22:13:20.123'],
    ['${ids.filter(id, id < n).exists(id, ids.all(other, other >= id))} ${".map(x,"}', 'true .map(x,'],
    ['${ids.map(id, id < n, id * 2)}', '[2]'],
    ['${ids.join(",")} ${[tag, true].join()}', '1,9007199254740993 a b/étrue'],
    ['${parseJson("[9007199254740993, 2]")[0] + parseJson(page)} ${parseJson(b"1.5") * 2}', '9007199254741000 3'],
    // RegExp would need centuries for this.
    ['${(randomString(60, "a") + "!").matches("^(a+)+$")} ${tag.matches("^a")}', 'false true'],
  ])('%s is %s', (text, expected) => {
    expect(render(text)).toBe(expected);
  });

  it.each([
    ['${other + 1}', '${other} is not set'],
    ['${vars.other}', '${other} is not set'],
    ['${odd.missing}', 'there is no odd.missing'],
    ['${ids[2]}', 'index out of bounds'],
    ['${tag + n}', 'the types do not match (no such overload: string + int); convert a value'],
    ['${parseJson(tag)}', 'the argument of parseJson is not JSON'],
    ['${parseJson("[9007199254740993")}', 'the argument of parseJson is not JSON'],
    ['${parseJson("[9007199254740993, .5]")}', 'the argument of parseJson is not JSON'],
    ['${resolveUrl(tag, tag)}', 'must be a complete URL'],
    ['${randomNormal(1, -0.5)}', 'must not be negative'],
    ['${n / 0}', 'division by zero'],
    ['${price / 0}', 'its value is not a text, a finite number'],
    ['${randomElement([])}', 'there is nothing to choose from'],
    ['${[randomString(999).split("")].map(xs, xs.map(x, xs.exists(y, false)))}', 'its loops take more than'],
    ['${[randomString(9999)].map(s, s.split("").map(x, s))}', 'longer than 10 MiB'],
    ['${[randomString(9999)].map(s, size(s.split("").join(s)))}', 'longer than 10 MiB'],
  ])('%s fails and says why', (text, why) => {
    expect(render(text)).toContain(`the expression ${text.slice(2, -1)} failed: `);
    expect(render(text)).toContain(why);
  });

  it('keeps the type of an expression that is a whole value in JSON', () => {
    const json = JSON.stringify({ a: '${n + 1}', b: '${page + "\\""}', c: 'x${ids}', d: '${ids.map(id, id)}' });
    expect(new JsonTemplate(json).render(variablesOf())).toBe(
      '{"a":6,"b":"7\\"","c":"x[1,9007199254740993]","d":[1,9007199254740993]}',
    );
  });
});

describe.each(['UTC', 'Europe/Berlin', 'America/St_Johns'])('on a machine in %s', (zone) => {
  afterEach(() => vi.unstubAllEnvs());

  // These go beyond the cases of conformance.test.ts.
  it('expressions have the values of the specification', () => {
    vi.stubEnv('TZ', zone);
    const values = {
      'timestamp("2024-07-01T00:30:00Z").getDayOfYear()': '182',
      'timestamp("2024-03-31T02:30:00Z").getHours("UTC")': '2',
      'timestamp("2024-03-31T00:30:00Z").getHours("Africa/Cairo")': '2',
      'timestamp("0050-12-31T23:30:00Z").getFullYear("Europe/Berlin")': '51',
      'timestamp("1969-12-31T23:59:59.9999Z")': '1969-12-31T23:59:59.999Z',
      'timestamp("2024-01-01T00:00:00.000002Z") > timestamp("2024-01-01T00:00:00.000001Z")': 'true',
      '(duration("1h") + now()).getHours()': '23',
      'duration("1s") - duration("1.5s") == duration("-500ms")': 'true',
      'timestamp("Thu, 29 Feb 2024 22:13:20 GMT")': '2024-02-29T22:13:20.000Z',
      'timestamp("31 Jan 2024 23:13:20 -0100")': '2024-02-01T00:13:20.000Z',
      'timestamp("2024-07-01 02:30:00+02")': '2024-07-01T00:30:00.000Z',
      'timestamp("2024-07-01 00:30:00 EST")': '2024-07-01T05:30:00.000Z',
      'hex(b"€\\xff")': 'e282acff',
      '"straße É".upperAscii() + "É".lowerAscii()': 'STRAßE ÉÉ',
      '"\\uffff" < "😀"': 'true',
      '{"constructor": 1, "__proto__": 2}': '{"constructor":1,"__proto__":2}',
      '[1 in {"1": 0}, "toString" in odd, [1u] == dyn([1.0]), [].all(e, e > 0)]': '[false,false,true,true]',
      '[type(ids[0]) == int, type([2.0][0]) == double, type(price) == double]': '[true,true,true]',
    };
    for (const [source, value] of Object.entries(values)) expect(render(`\${${source}}`), source).toBe(value);
    const failing = [
      ...['""', '"0b1"', '"0X1"', '1e20'].map((value) => `int(${value})`),
      ...['"0x10"', '"1e999"'].map((value) => `double(${value})`),
      ...[
        '2024-02-30T00:00:00Z',
        '2023-02-29 00:00:00Z',
        '2024-07-01T00:30:00.000',
        '30 Feb 2024 00:00:00 GMT',
        'July 1, 2024 00:30:00',
      ].map((text) => `timestamp("${text}")`),
      'duration("s") > duration("0s")',
      'now().getMilliseconds("Nowhere")',
    ];
    for (const source of failing) expect(render(`\${${source}}`)).toContain(`${source} failed: `);
  });
});

it('the methods of texts count in code points', () => {
  const text = (maxLength: number): fc.Arbitrary<string> =>
    fc.string({ unit: fc.constantFrom('a', 'b', '😀', 'a'.repeat(33)), maxLength });
  fc.assert(
    fc.property(text(12), text(3), fc.nat(), (whole, part, position) => {
      const points = Array.from(whole);
      const at = position % (points.length + 1);
      const starts = [...points.keys(), points.length].filter((each) => points.slice(each).join('').startsWith(part));
      const variables = variablesOf();
      variables.set('a', whole);
      variables.set('b', part);
      variables.set('i', String(at), true);
      const source = 'size(a), a.indexOf(b, i), a.lastIndexOf(b, i), a.substring(i), a.split(b), a.split(b, 2).join(b)';
      expect(JSON.parse(render(`\${[${source}, a.endsWith(b)]}`, variables))).toEqual([
        points.length,
        starts.find((each) => each >= at) ?? -1,
        starts.findLast((each) => each <= at) ?? -1,
        points.slice(at).join(''),
        part === '' ? points : whole.split(part),
        whole,
        whole.endsWith(part),
      ]);
    }),
    { numRuns: 500 },
  );
});

describe('random values', () => {
  const text = '${randomString(12)} ${randomInt(1, 9000000000000000000)} ${fake("email")}';

  it('follow from the seed and the iteration', () => {
    expect(render(text)).toBe(render(text));
    expect(render(text)).toMatch(/^\w{12} \d+ \S+@example\.\w+$/);
    expect(render(text, variablesOf(17, { seed: 2 }))).not.toBe(render(text));
    expect(render(text, variablesOf(17 + 2 ** 32))).not.toBe(render(text));
  });

  it('do not repeat, and cover their range evenly', () => {
    const all = Array.from({ length: 3000 }, (_, at) =>
      render('${randomInt(1, 3)}${randomString(9)}', variablesOf(at)),
    );
    expect(new Set(all).size).toBe(3000);
    for (const digit of '123') expect(all.filter((each) => each.startsWith(digit)).length).toBeGreaterThan(900);
  });
});

describe('a condition', () => {
  it('sees the response, and asks only for what it reads', () => {
    const source = 'response.status == 200 && response.json.a.id == long && response.headers["X-Id"] == page';
    const condition = compileCondition(source, 'response');
    expect(condition).toMatchObject({ needsBody: true, neededHeaders: ['x-id'] });
    const test = (body: string): unknown => condition.test(variablesOf(), aResponse({ headers: ['x-id: 7'], body }));
    expect(['9007199254740993', '9007199254740992', '?'].map((id) => test(`{"a":{"id":${id}}}`))).toEqual([
      true,
      false,
      null,
    ]);
    expect(compileCondition('!("etag" in response.headers)', 'response')).toMatchObject({ needsBody: false });
  });

  it('sees an event or a message, and otherwise a variable of that name', () => {
    const variables = variablesOf();
    variables.set('message', 'hi');
    const event = compileCondition('event.type == "end" && !has(event.json.error) && message == "hi"', 'event');
    expect(event.test(variables, new Message('{}', 'end'))).toBe(true);
    expect(event.test(variables, new Message('{"error":null}', 'end'))).toBe(false);
    expect(compileCondition('message.json', 'message').test(variables, new Message('1'))).toBe(null);
    expect(variables.problem).toContain('neither true nor false');
  });
});

describe('a binary message', () => {
  // The message is a view into a larger buffer, as the messages of a connection are.
  const head = Buffer.from([0x78, 0xff, 0x7b, 0xc3]);
  const bytes = Buffer.concat([head, Buffer.from('{"to":"Zoë"}x')]).subarray(1, -1);
  const problemsOf = (source: string): unknown =>
    checkExpression(source, { binding: 'message', result: 'bool', typeOf: () => null }).problems;

  it.each([
    ['message.bytes.contains("Zoë") && !message.bytes.contains("x")', true],
    ['message.bytes.indexOf("}") == 15 && message.bytes.substring(0, 2) == b"\\xff{"', true],
    [`parseJson(message.bytes.substring(message.bytes.indexOf('{"'))).to.substring(1) == "oë"`, true],
    ['message.bytes.contains(tag.substring(1)) || tag.substring(1) + "x" == ""', false],
    ['size(message.bytes.substring(message.bytes.indexOf("absent"))) > 0', null],
    ['size(message.bytes.substring(0, 17)) > 0', null],
    ['parseJson(message.bytes) == 1', null],
  ])('%s is %s', (source, expected) => {
    expect(problemsOf(source)).toEqual([]);
    expect(compileCondition(source, 'message').test(variablesOf(), { body: '', json: null, bytes })).toBe(expected);
  });

  it('has the same methods as any other bytes', () => {
    expect(problemsOf('message.bytes.contains("a") && sha256(message.text).contains("a")')).toEqual([]);
  });
});

describe('a value that is computed from a secret', () => {
  it('is hidden, also after further steps and in the iterations that follow a setup', () => {
    const setup = variablesOf();
    const values = Object.entries({ a: '"${base64(env.KEY)}"', b: '"${hex(a)}"', open: '"${hex(tag)}"' });
    expect(compileSet(values.map(([name, value]) => ({ name, value })))(setup)).toBe(true);
    const variables = variablesOf(1, { shared: structuredClone(setup.export()) });
    const [element] = compileList('[sha256(b)]')(variables)!;
    const text = `${render('${a} ${b} ${sha256(a)} ${open}', variables)} ${element!.text}`;
    const mask = new TrafficMask();
    for (const secret of variables.secrets()) mask.learn(secret);
    expect(mask.withoutKnown(text)).toBe('*** *** *** 6120622fc3a9 ***');
  });

  it('is not quoted when an expression fails', () => {
    expect(render('${odd[hex(env.KEY)]}')).toMatch(/failed: the reason is hidden, because it uses a secret$/);
    expect(render('${hmacSha256("literal-sample", other)}')).toContain('hmacSha256("***", other)');
  });
});
