import { describe, expect, it } from 'vitest';
import { Extractor, whyMissing } from '../../../../../node/src/load/generator/scenario/response/extractor.ts';
import type { Extraction } from '../../../../../node/src/load/plan/plan.ts';
import { aResponse, someVariables } from './a-response.ts';
import { cssSelectorProblem } from '../../../../../node/src/load/syntax/values/css-selector.ts';

const page = `<!doctype html><title> Shop &amp; more </title>
<form action=/login><input type=hidden name="csrf" value="a&quot;1"><p>Total: <b>10.50</b></p></form>
<ul><li data-id="x'7"><a href="/buy/7">Buy</a><li data-id="8"><a href="/buy/8">Buy</a></ul>`;
const headers = [
  'Location: /next?a=1',
  'Set-Cookie: SESSION=old',
  'Set-Cookie: SESSION="n=1"; Path=/; HttpOnly',
  'X: ',
];

type WithoutName<Type> = Type extends Extraction ? Omit<Type, 'name'> : never;

function extract(extraction: WithoutName<Extraction>, body = page, values: Record<string, string> = {}) {
  const variables = someVariables(values);
  const extractor = new Extractor([{ ...extraction, name: 'value' }]);
  const failed = extractor.extract(aResponse({ status: 302, headers, body, variables }), variables);
  return failed === 1 ? null : [variables.get('value'), variables.lookUp('value')?.isJson];
}

describe('a value is extracted', () => {
  it.each<[WithoutName<Extraction>, string]>([
    [{ type: 'regex', regex: 'name="csrf" value="([^"]+)"' }, 'a&quot;1'],
    [{ type: 'regex', regex: '\\d+\\.\\d+' }, '10.50'],
    [{ type: 'regex', regex: '${from}: <b>(\\d+)' }, '10'],
    [{ type: 'css', css: 'input[name=csrf]', attribute: 'value' }, 'a"1'],
    [{ type: 'css', css: 'title', attribute: null }, 'Shop & more'],
    [{ type: 'css', css: 'form p', attribute: null }, 'Total: 10.50'],
    [{ type: 'css', css: '[data-id="${id}"] a', attribute: 'href' }, '/buy/7'],
    [{ type: 'css', css: 'li:last-child a', attribute: 'href' }, '/buy/8'],
    [{ type: 'header', header: 'LOCATION' }, '/next?a=1'],
    [{ type: 'header', header: 'x' }, ''],
    [{ type: 'cookie', cookie: 'SESSION' }, '"n=1"'],
  ])('by %j: %s', (extraction, expected) => {
    expect(extract(extraction, page, { from: 'Total', id: "x'7" })).toEqual([expected, false]);
  });

  it('from JSON with its type', () => {
    const body = '{"id": 8412345678901234567, "name": "7"}';
    expect(extract({ type: 'jsonPath', jsonPath: '$.id' }, body)).toEqual(['8412345678901234567', true]);
    expect(extract({ type: 'jsonPath', jsonPath: '$.name' }, body)).toEqual(['7', false]);
  });
});

it.each<WithoutName<Extraction>>([
  { type: 'regex', regex: 'nothing' },
  { type: 'regex', regex: '(x)?Shop' },
  { type: 'regex', regex: '${unset}' },
  { type: 'css', css: 'video', attribute: null },
  { type: 'css', css: 'title', attribute: 'lang' },
  { type: 'css', css: '#${unset}', attribute: null },
  { type: 'header', header: 'ETag' },
  { type: 'cookie', cookie: 'session' },
  { type: 'jsonPath', jsonPath: '$' },
])('a value that the response does not have is counted: %j', (extraction) => {
  expect(extract(extraction)).toBeNull();
});

it.each([
  ['[]', null],
  ['<p>', 'found a body that is not JSON'],
])('an extraction says why it takes nothing from %s', (body, reason) => {
  expect(whyMissing({ type: 'jsonPath', name: 'id', jsonPath: '$[*]' }, aResponse({ body }))).toEqual(reason);
});

it('a hostile page cannot block the generator', { tags: 'long' }, () => {
  const startedMs = performance.now();
  expect(() => extract({ type: 'css', css: 'b b b i', attribute: null }, '<b>'.repeat(300_000))).toThrow(
    '40,000 elements',
  );
  expect(() =>
    extract({ type: 'css', css: 'b ~ b:nth-last-child(2) i', attribute: null }, '<b></b>'.repeat(300_000)),
  ).toThrow('40,000 elements');
  expect(extract({ type: 'css', css: 'b', attribute: null }, `${'<b>'.repeat(1000)}x${'</b>'.repeat(1000)}`)).toEqual([
    'x',
    false,
  ]);
  // Without limits, each of the first two takes minutes.
  expect(performance.now() - startedMs).toBeLessThan(20_000);
});

it.each<[Extraction, number, string]>([
  [{ type: 'css', name: 'id', css: 'b', attribute: null }, 40_000, 'the first 40,000 elements'],
  [{ type: 'regex', name: 'id', regex: '<b>' }, 3_000_000, 'the first 10 MiB'],
])('names the limit behind which a value may be: %j', (extraction, lines, limit) => {
  const view = aResponse({ body: `${'<br>'.repeat(lines)}<b>7</b>` });
  expect(() => new Extractor([extraction]).extract(view, view.variables)).toThrow(limit);
});

it('a variable can be the position in a selector', () => {
  const css = 'li:nth-child(${at}) > a';
  expect(cssSelectorProblem('li:nth-child(a)')).toContain('without a valid position');
  const found = ['1', '2', '10', 'x', '', '1), a:not(b'].map(
    (at) => extract({ type: 'css', css, attribute: 'href' }, page, { at })?.[0] ?? null,
  );
  expect(found).toEqual(['/buy/7', '/buy/8', null, null, null, null]);
});

it('a selector picks among the matches that have the attribute, and uses one random number', () => {
  const body = '<a href=0></a><a></a><a href=1></a><a href=2></a><a href=3></a><a></a>';
  const links = { type: 'css', css: 'a', attribute: 'href' } as const;
  expect(extract({ ...links, pick: 'last' }, body)).toEqual(['3', false]);
  const variables = someVariables();
  const numbers = [0.3, 0.99, 0];
  variables.random = () => numbers.shift()!;
  const picked = (text: string): string | null => {
    const extractor = new Extractor([{ ...links, name: 'value', pick: 'random' }]);
    return extractor.extract(aResponse({ body: text, variables }), variables) === 0 ? variables.get('value')! : null;
  };
  expect([body, '<a></a>', body, body].map(picked)).toEqual(['1', null, '3', '0']);
});
