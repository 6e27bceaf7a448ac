import { describe, expect, it } from 'vitest';
import { LimitExceeded, withWorkLimit } from '../../../../../node/src/lib/work-limit.ts';
import { compileAssertion } from '../../../../../node/src/load/generator/scenario/response/assertion.ts';
import { Extractor } from '../../../../../node/src/load/generator/scenario/response/extractor.ts';
import type { Extraction } from '../../../../../node/src/load/plan/plan.ts';
import { parseXPath } from '../../../../../node/src/load/syntax/xml/xpath.ts';
import { TrafficMask } from '../../../../../node/src/load/secrets/traffic-mask.ts';
import { aResponse, someVariables } from './a-response.ts';

const order = `<s:Envelope xmlns:s="urn:soap"><s:Body><Order xmlns="urn:shop" xmlns:o="urn:shop" xmlns:a="urn:atom">
<Coupon/><Total>9.50</Total><Token>a<![CDATA[<b>]]>c</Token><a:Link/><Link>next</Link>
<Item Sku="7" a:kind="x">O'Neil "Jr"</Item><Item Sku="8">tea</Item></Order></s:Body></s:Envelope>`;

function extract(extraction: object, body = order, type = 'text/xml'): string {
  const variables = someVariables({ quotes: `'Neil "Jr"`, trick: `x' or '1'='1`, two: '2' });
  const view = aResponse({ body, variables, headers: [`Content-Type: ${type}`] });
  new Extractor([{ name: 'v', ...extraction } as Extraction]).extract(view, variables);
  return variables.get('v') ?? variables.whyUnset('v');
}
const byXPath = (xpath: string, body?: string): string => extract({ type: 'xpath', xpath, pick: 'all' }, body);

describe('an XPath', () => {
  it.each([
    ['/Envelope/Body/Order/Total', ['9.50']],
    ['//s:Body/o:Order/o:Total', ['9.50']],
    ['//s:Total | //total', []],
    ['//Link', ['next']],
    ['//a:Link | //@kind', ['', 'x']],
    ['//Token/text()', ['a<b>c']],
    ['count(//Item/..)', [1]],
    ['number(//Link)', []],
    ["//Item[. = 'O${quotes}']/@Sku | //Item[${two}]/@Sku", ['7', '8']],
    ["//Item[@Sku = '${trick}']", []],
  ])('%s extracts %j', (xpath, values) => {
    expect(JSON.parse(byXPath(xpath))).toEqual(values);
  });

  it.each([
    ['not XML', '{}'],
    ['malformed XML (line 2', '<a>\n<b></a>'],
    ['does not expand', '<!DOCTYPE a [<!ENTITY e "x">]><a>&e;</a>'],
    ['nested more than 512', '<a>'.repeat(513) + '</a>'.repeat(513)],
    ['nested more than 512', '<a>'.repeat(100_000)],
    ['more than 200,000', `<a>${'<b c=""/>'.repeat(100_000)}</a>`],
  ])('says why it cannot search: %s', (reason, body) => {
    expect(byXPath('/a', body)).toContain(reason);
    expect(extract({ type: 'xpath', xpath: '/a', default: '"none"' }, body)).toBe('none');
  });

  it('has a limit on its work, which an ordinary search stays within', () => {
    const search = (xpath: string) => withWorkLimit(() => byXPath(xpath, `<a>${'<b/>'.repeat(2000)}</a>`), 2e6);
    expect(search('count(//b/../b/../b)')).toBe('[2000]');
    for (const xpath of ['//b[//c]', '//b[string(/)]']) expect(() => search(xpath)).toThrow(LimitExceeded);
  });

  it.each([
    ['//Item', null, true, 'a match'],
    ['//Coupon', null, true, 'a match'],
    ['//Fault', null, false, 'no such value'],
    ['count(//Item) > 2', null, false, 'false'],
    ['sum(//Total)', '9.50', true, '9.5'],
    ['//Link', '${id}', false, '"next" instead of "x"'],
    ['//Token', 'x', false, '"***"'],
    ['//Item', 'tea', null, '2 values instead of one'],
    ['//soap:Fault', null, null, 'without the prefix soap'],
    ['//Item[${id}]', null, null, 'needs it in quotes'],
  ])('asserts %s with the expected value %s: %s', (path, expected, holds, example) => {
    const view = aResponse({ body: order, variables: someVariables({ id: 'x' }) });
    const assertion = compileAssertion({ type: 'xpath', path, expected });
    expect(assertion.passes(view)).toBe(holds === true);
    expect(compileAssertion({ type: 'xpath', path, expected, not: true }).passes(view)).toBe(holds === false);
    expect(assertion.example(view, new TrafficMask())).toContain(example);
  });

  it.each([
    ['//a[', 'is not valid XPath 1.0'],
    ['//a[b | 1]', 'is not valid XPath 1.0'],
    ['//${name}', 'is not valid XPath 1.0'],
    ['//a[contains(.)]', 'call contains(string, string)'],
    ['//a[ends-with(., "x")]', 'calls ends-with()'],
    ['//a[@id = $id]', 'without braces'],
    ['//a/sibling::b', 'unknown axis'],
    ['//namespace::*', 'namespace axis'],
  ])('%s is refused before the run', (xpath, message) => {
    expect(parseXPath(xpath)).toEqual({ ok: false, message: expect.stringContaining(message) as string });
  });
});

describe('a CSS selector', () => {
  it.each([
    ['Coupon', null, ''],
    ['Order > Token', null, 'a<b>c'],
    ['s\\:Body link', null, 'next'],
    ['Item[Sku="8"]', 'Sku', '8'],
    ['item', 'sku', '7'],
    // Only HTML puts Total inside the empty element.
    ['Coupon > Total', null, '${v} is not set, because its extraction found nothing'],
  ])('%s with the attribute %s finds "%s" in XML', (css, attribute, value) => {
    expect(extract({ type: 'css', css, attribute })).toBe(value);
  });

  it.each([
    ['application/soap+xml; charset=utf-8', '<a><b/>html</a>', ''],
    ['text/plain', '<?xml version="1.0"?><a><b/>html</a>', ''],
    ['text/html', '<a><b/>html</a>', 'html'],
    ['application/xhtml+xml', '<a><b/>html</a>', 'html'],
    ['text/xml', '<html><b/>html</html>', 'html'],
    ['text/xml', '<a><b/>html', 'html'],
  ])('reads %s with %s as XML or HTML', (type, body, value) => {
    expect(extract({ type: 'css', css: 'b', attribute: null }, body, type)).toBe(value);
  });
});
