import { selectAll } from 'css-select';
import fc from 'fast-check';
import { DomUtils, parseDocument } from 'htmlparser2';
import { query } from 'jsonpath-rfc9535';
import { describe, expect, it } from 'vitest';
import { whyEvaluationFailed, withWorkLimit } from '../../../../../node/src/lib/work-limit.ts';
import { decodeBody } from '../../../../../node/src/load/generator/http/body/decode-body.ts';
import { compileAssertion } from '../../../../../node/src/load/generator/scenario/response/assertion.ts';
import { CookieJar } from '../../../../../node/src/load/generator/http/cookie-jar.ts';
import { Extractor } from '../../../../../node/src/load/generator/scenario/response/extractor.ts';
import { HtmlDocument } from '../../../../../node/src/load/generator/scenario/response/html/html-document.ts';
import { compileJsonPath } from '../../../../../node/src/load/generator/scenario/response/json-path.ts';
import type { Extraction } from '../../../../../node/src/load/plan/plan.ts';
import { aResponse, someVariables } from './a-response.ts';

const seeded = { seed: 45, numRuns: 40 };
/** A hundred and fiftieth of the real limit, so that reaching it takes milliseconds. */
const smallLimit = 2_000_000;

/** Returns `done`, or why the evaluation gave up. */
function outcomeOf(evaluate: () => unknown, units = smallLimit): string {
  try {
    withWorkLimit(evaluate, units);
    return 'done';
  } catch (error) {
    return whyEvaluationFailed(error);
  }
}

const extractAll = (how: object, body: string): number => {
  const view = aResponse({ body });
  return new Extractor([{ name: 'x', pick: 'all', attribute: null, ...how } as Extraction]).extract(
    view,
    view.variables,
  );
};
const nested = (open: string, inner: string, close: string, depth: number): string =>
  open.repeat(depth) + inner + close.repeat(depth);
const listOf = (item: string, length: number): string => `[${Array.from({ length }, () => item).join()}]`;
const foreseen = /^done$|takes too much work|nested too deeply/;

describe('a JSONPath', () => {
  it('finds what the evaluator of the library finds, in the same order', () => {
    const { value } = fc.letrec((tie) => ({
      value: fc.oneof(
        { maxDepth: 4 },
        fc.constantFrom(0, 1, 2, 'a', 'b', '', true, null),
        fc.array(tie('value'), { maxLength: 4 }),
        fc.dictionary(fc.constantFrom('a', 'b', 'c'), tie('value'), { noNullPrototype: true }),
      ),
    }));
    const operand = fc.constantFrom(...`@ @.a @.b $.a 1 'a' null length(@) count(@.*) value(@..a)`.split(' '));
    const comparison = fc.tuple(operand, fc.constantFrom('==', '!=', '<', '<=', '>', '>='), operand);
    const test = fc.oneof(
      comparison.map((parts) => parts.join(' ')),
      fc.constantFrom('@.a', '!@.b', '@[0]', '$..c', '@[?@ == 1]', 'unknown(@)'),
    );
    const filter = fc.tuple(test, fc.constantFrom('&&', '||'), test);
    const selector = fc.oneof(
      fc.constantFrom(...`* 'a' 'a','b' 0 -1 1,0 1: :2 ::2 ::-1 2:0:-1 :-1 ::0`.split(' ')),
      test.map((text) => `?${text}`),
      filter.map((parts) => `?${parts.join(' ')}`),
    );
    const segment = fc.tuple(fc.constantFrom('', '..'), selector).map(([dots, text]) => `${dots}[${text}]`);
    fc.assert(
      fc.property(fc.array(segment, { minLength: 1, maxLength: 2 }), value, value, (segments, a, b) => {
        const [path, document] = [`$${segments.join('')}`, { a, b }];
        const found = compileJsonPath(path)(someVariables())!.find(document);
        const expected = query(document as Parameters<typeof query>[0], path);
        // The library mixes the descendants of different nodes, which the standard keeps apart.
        const ordered = (values: unknown[]) =>
          segments[1]?.startsWith('..') ? values.map((each) => JSON.stringify(each)).toSorted() : values;
        expect(ordered(found.map((node) => node.value))).toEqual(ordered(expected));
      }),
      { ...seeded, numRuns: 1_000 },
    );
  });

  it.each([
    ['$..*..*..*', nested('[', '1', ']', 1_000)],
    ['$[?count($[*]) == 0]', listOf('1', 2_000)],
    ['$.list[?length($.text) == 0]', `{"list":${listOf('1', 100)},"text":"${'x'.repeat(100_000)}"}`],
    ['$.list[?$.a != $.b]', `{"list":${listOf('1', 1_000)},"a":${listOf('1', 5_000)},"b":${listOf('1', 5_000)}}`],
    ["$.list[?search($.text, 'x+y')]", `{"list":${listOf('1', 1_000)},"text":"${'x'.repeat(100_000)}"}`],
    ['$..*', nested('[', `"${'x'.repeat(100_000)}"`, ']', 30)],
  ])('gives up on %s', (jsonPath, body) => {
    expect(outcomeOf(() => extractAll({ type: 'jsonPath', jsonPath }, body))).toContain('takes too much work');
  });

  it('searches and compares values of any depth', () => {
    const deep = nested('{"a":', '{"id":7}', '}', 50_000);
    const holds = (path: string): boolean =>
      compileAssertion({ type: 'jsonPath', path, expected: '7' }).passes(
        aResponse({ body: `[{"a":${deep},"b":${deep},"n":7}]` }),
      );
    expect([holds('$[0].b..id'), holds('$[?@.a == @.b].n')]).toEqual([true, true]);
  });

  it('extracts a document that is both large and deep as it is', () => {
    const view = aResponse({ body: listOf(nested('[', `"${'x'.repeat(10_000)}"`, ']', 600), 100) });
    expect(view.json!.textOf({ value: view.json!.value, path: [] }) === view.body).toBe(true);
  });

  it('refuses a value that is no index', () => {
    const variables = someVariables({ at: '1.5' });
    expect(compileJsonPath('$[${at}]')(variables)).toBeNull();
    expect(variables.problem).toBe('the value of ${at} does not fit its place in the JSONPath');
  });

  it('ends in a foreseen way on large and deep documents', () => {
    const size = fc.constantFrom(3, 300, 20_000);
    const leaf = fc.constantFrom('1.0', '"x"', '{"a":[1]}', '12345678901234567890');
    const body = fc.oneof(
      fc.tuple(leaf, size).map(([inner, depth]) => nested('[', inner, ']', depth)),
      fc.tuple(leaf, size).map(([inner, depth]) => nested('{"a":', inner, ',"b":1}', depth)),
      fc.tuple(leaf, size).map(([item, length]) => listOf(item, length)),
    );
    const segment = fc.constantFrom('..*', '[*]', '..a', '[0,0,0]', '[?@ == $[0]]', '[?$..a]', '..[?@..a]', '[::-1]');
    fc.assert(
      fc.property(fc.array(segment, { maxLength: 4 }), body, (segments, text) => {
        const extraction = { type: 'jsonPath', jsonPath: `$${segments.join('')}` };
        expect(outcomeOf(() => extractAll(extraction, text))).toMatch(foreseen);
      }),
      seeded,
    );
  });
});

describe('a CSS selector', () => {
  const part = fc.constantFrom(
    ...['p', '*', ':nth-last-child(2)', ':has(p)', ':has(~ i)', ':contains(x)', '[a*=y]', ':not(p i)', ':only-of-type'],
  );
  const selector = fc
    .array(fc.tuple(fc.constantFrom(' ', ' > ', ' ~ ', ' + '), part), { minLength: 1, maxLength: 4 })
    .map((parts) => parts.flat().join(''));
  const piece = fc.constantFrom(
    ...[
      '<div>',
      '</div>',
      '<p a=xy>x',
      '<i></i>',
      '<!--x-->',
      '</b>',
      '<br>',
      ' y ',
      '<template>',
      '<script>x</script>',
    ],
  );

  it('finds what the library finds without counting', () => {
    fc.assert(
      fc.property(selector, fc.array(piece, { maxLength: 30, size: 'max' }), (css, pieces) => {
        const page = pieces.join('');
        const expected = selectAll(css, parseDocument(page).children).map((each) => DomUtils.textContent(each).trim());
        expect(new HtmlDocument(page).find(css, null, 'all')).toEqual(expected);
      }),
      { ...seeded, numRuns: 500 },
    );
  });

  it.each([
    ['p', `${'<div>'.repeat(5_000)}${'</b>'.repeat(5_000)}`, 'parsing HTML'],
    ['b ~ i ~ i ~ i', '<i></i>'.repeat(1_000), 'a CSS selector'],
    ['div', `${'<div>y'.repeat(400)}${'x'.repeat(100_000)}`, 'a CSS selector'],
    ['[a*=z] ~ i', `<p a=${'x'.repeat(100_000)}></p>${'<i></i>'.repeat(300)}`, 'a CSS selector'],
  ])('gives up on %s', (css, body, subject) => {
    expect(outcomeOf(() => extractAll({ type: 'css', css }, body))).toContain(`${subject} takes too much work`);
  });

  it('ends in a foreseen way on large and deep pages', () => {
    const run = fc.tuple(piece, fc.constantFrom(1, 600, 10_000)).map(([text, count]) => text.repeat(count));
    fc.assert(
      fc.property(selector, fc.array(run, { maxLength: 3 }), (css, runs) => {
        expect(outcomeOf(() => extractAll({ type: 'css', css }, runs.join('')))).toMatch(foreseen);
      }),
      seeded,
    );
  });
});

it('regular expressions of assertions and extractions count their work', () => {
  const [regex, body] = ['a.{900}\\W', 'ab'.repeat(10_000)];
  const outcomes = [
    outcomeOf(() => extractAll({ type: 'regex', regex }, body), 100_000),
    outcomeOf(() => compileAssertion({ type: 'bodyMatches', regex }).passes(aResponse({ body })), 100_000),
  ];
  expect(outcomes.map((text) => text.startsWith('a regular expression takes too much work'))).toEqual([true, true]);
});

it('bodyContains counts its work', () => {
  const check = compileAssertion({ type: 'bodyContains', text: `${'a'.repeat(5_000)}b${'a'.repeat(5_000)}` });
  expect(outcomeOf(() => check.passes(aResponse({ body: 'a'.repeat(1_000_000) })))).toContain('takes too much work');
});

it('the list of an extraction has a limit on its length', () => {
  const jsonPath = `$[${Array.from({ length: 70 }, () => 0).join()}]`;
  expect(() => extractAll({ type: 'jsonPath', jsonPath }, `["${'x'.repeat(2 ** 20)}"]`)).toThrow(/longer than 64 MiB/);
});

it('a jar forgets the oldest cookies, also those for paths that no request has', () => {
  const jar = new CookieJar();
  const origin = { secure: false, host: 'shop.test', authority: 'shop.test' };
  for (let at = 0; at < 6_000; at++) jar.set(`c${at}=1; Path=/${at}`, origin, '/');
  expect([jar.values().size, jar.find(origin, '/0').length, jar.find(origin, '/5999').length]).toEqual([3_000, 0, 1]);
});

it('a body is not decompressed thousands of times', () => {
  const body = { bytes: Buffer.from('x'), isCut: false, encodings: ['gzip,'.repeat(5_000)], contentType: '' };
  expect(decodeBody(body, 1_000).problem).toBe('more than 16 codings in Content-Encoding');
});

it('finds the last of very many matches, or says that there are too many', () => {
  const view = aResponse({ body: Array.from({ length: 15_000 }, (_, number) => `n${number}`).join() });
  new Extractor([{ type: 'regex', name: 'x', regex: 'n(\\d+)', pick: 'last' }]).extract(view, view.variables);
  expect(view.variables.get('x')).toBe('14999');
  expect(outcomeOf(() => extractAll({ type: 'regex', regex: 'n' }, view.body))).toContain('takes too much work');
});
