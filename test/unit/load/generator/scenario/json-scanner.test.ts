import { gzipSync } from 'node:zlib';
import fc from 'fast-check';
import { describe, expect, it, vi } from 'vitest';
import { HeaderSelection } from '../../../../../node/src/load/generator/http/header-selection.ts';
import { ResponseParser } from '../../../../../node/src/load/generator/http/http1/parser.ts';
import { JsonDocument } from '../../../../../node/src/load/generator/scenario/response/json-document.ts';
import { compileJsonPath } from '../../../../../node/src/load/generator/scenario/response/json-path.ts';
import { ScannedJson } from '../../../../../node/src/load/generator/scenario/response/json-scanner.ts';
import { compileJsonSearch } from '../../../../../node/src/load/generator/scenario/response/json-search.ts';
import { ResponseView } from '../../../../../node/src/load/generator/scenario/response/response-view.ts';
import { byDepth } from '../../../../support/depth.ts';
import { someVariables } from './a-response.ts';

function viewOf(body: Buffer | string, header = 'Content-Type: application/json'): ResponseView {
  const parser = new ResponseParser();
  parser.begin({ isHead: false, keepBody: true, keepHeaders: HeaderSelection.all });
  const head = `HTTP/1.1 200 OK\r\n${header}\r\nContent-Length: ${Buffer.byteLength(body)}\r\n\r\n`;
  const bytes = Buffer.concat([Buffer.from(head), Buffer.from(body)]);
  parser.push(bytes, 0, bytes.length);
  return new ResponseView(parser, 5, someVariables({ at: '1' }));
}

/** Returns the type and the text of each match, or null if the body is not JSON. */
function searched(view: ResponseView, path: string): string[] | null {
  const found = compileJsonSearch(path)(view);
  return found?.nodes.map((node) => `${typeof node.value} ${found.json.textOf(node)}`) ?? null;
}

function parsed({ json, variables }: ResponseView, path: string): string[] | null {
  if (json === null) return null;
  const nodes = compileJsonPath(path)(variables)!.find(json.value);
  return nodes.map((node) => `${typeof node.value} ${json.textOf(node)}`);
}

function expectSameAsParser(body: Buffer | string, paths: readonly string[]): void {
  const [scanning, parsing] = [viewOf(body), viewOf(body)];
  expect(paths.map((path) => searched(scanning, path))).toEqual(paths.map((path) => parsed(parsing, path)));
}

/** Lists the path of each value, and paths beside them that find nothing. */
function pathsIn(value: unknown, path = '$'): string[] {
  const children = typeof value === 'object' && value !== null ? Object.entries(value) : [];
  const inner = children.flatMap(([key, child]) =>
    pathsIn(child, `${path}[${Array.isArray(value) ? key : JSON.stringify(key)}]`),
  );
  return [...['', '.a', '[0]', '[-1]', '[-3]', '[${at}]'].map((end) => path + end), ...inner];
}

const space = fc.constantFrom('', '', '', ' ', '\r\n\t');
const padded = (token: fc.Arbitrary<string>) => fc.tuple(space, token, space).map((parts) => parts.join(''));
/** Few pieces, some of them the same text in two spellings, so that keys repeat. */
const pieces = String.raw`a a \u0061 b 0 é \u00E9 😀 \ud83d\ude00 \" \\ \/ \n ] }, __proto__`.split(' ');
const text = fc.array(fc.constantFrom(...pieces), { maxLength: 2 }).map((parts) => `"${parts.join('')}"`);
/** Once it has seen the key `"\\"`, JSON.parse of Node.js 24.21 takes a key such as `"\u0061"` for it. */
const hasNoBackslash = (json: Buffer | string): boolean => !json.includes('\\\\');
const scalar = fc.oneof(
  text,
  fc.constantFrom('true', 'false', 'null', '0', '-0', '7', '7.0', '"\\ud800"'),
  fc.stringMatching(/^-?(0|[1-9]\d{0,22})(\.\d{1,20})?([eE][+-]?\d{1,3})?$/),
);
const listed = (item: fc.Arbitrary<string>, brackets: string) =>
  padded(fc.array(item, { maxLength: 4 }).map(String)).map((items) => brackets[0]! + items + brackets[1]!);
function jsonText(depth: number): fc.Arbitrary<string> {
  if (depth === 0) return padded(scalar);
  const inner = jsonText(depth - 1);
  const member = fc.tuple(padded(text.filter(hasNoBackslash)), inner).map((pair) => pair.join(':'));
  return padded(fc.oneof(scalar, listed(inner, '[]'), listed(member, '{}'), listed(member, '{}')));
}
const anyByte = fc.oneof(fc.constantFrom(...Buffer.from('{}[]",:\\-+.0eu \0')), fc.nat(255));
const damage = fc.record({ at: fc.nat(), removed: fc.nat(3), added: fc.array(anyByte, { maxLength: 2 }) });

describe('a JSONPath that is read from the bytes', () => {
  it('gives the result of the parser for generated texts, whole and damaged', () => {
    fc.assert(
      fc.property(jsonText(3), fc.array(damage, { maxLength: 4 }), (whole, damages) => {
        const paths = pathsIn(JSON.parse(whole)).filter((path) => !path.includes('\\'));
        expectSameAsParser(whole, paths);
        const bytes = [...Buffer.from(whole)];
        const damaged = damages.map(({ at, removed, added }) =>
          Buffer.from(bytes.toSpliced(at % bytes.length, removed, ...added)),
        );
        for (const body of damaged.filter(hasNoBackslash)) expectSameAsParser(body, paths.slice(-8));
      }),
      { numRuns: byDepth({ quick: 100, all: 3_000, soak: 30_000 }) },
    );
  }, 300_000);

  it('accepts what JSON.parse accepts, with any byte cut off, left out, replaced or added', () => {
    const whole = String.raw`{"a":[-0.5e+1,10,true,false,null,{},[]],"\u00e9\n":""}`;
    const characters = ['', ...Array.from({ length: 161 }, (_, code) => String.fromCharCode(code))];
    const texts = Array.from(
      { length: whole.length + 1 },
      (_, at) => [whole.slice(0, at), whole.slice(at)] as const,
    ).flatMap(([head, tail]) => [
      head,
      ...characters.flatMap((each) => [head + each + tail, head + each + tail.slice(1)]),
    ]);
    const differs = (each: string): boolean =>
      (ScannedJson.of(Buffer.from(each)) === 'invalid') !== (JsonDocument.parse(each) === null);
    expect(texts.filter(differs)).toEqual([]);
  });

  const city = '{"a":"Zürich"}';
  it.each([
    ['Content-Encoding: gzip', gzipSync(city), 'Zürich'],
    ['Content-Type: application/json', Buffer.from(`\ufeff${city}`), 'Zürich'],
    ['Content-Type: application/json; charset=utf-16le', Buffer.from(city, 'utf16le'), 'Zürich'],
    ['Content-Type: application/json; charset=latin1', Buffer.from(city, 'latin1'), 'Zürich'],
    ['Content-Type: text/plain; charset=latin1', Buffer.from(city), 'ZÃ¼rich'],
    ['Content-Type: text/plain; charset=utf-8', Buffer.from(city, 'latin1'), 'Z\ufffdrich'],
  ])('follows %s', (header, body, expected) => {
    expect(searched(viewOf(body, header), '$.a')).toEqual([`string ${expected}`]);
  });

  it('gives the result of the parser around its limits of depth and size', { tags: 'long' }, () => {
    for (const depth of [254, 255, 256, 257, 100_000])
      expectSameAsParser(`[${'['.repeat(depth)}${']'.repeat(depth)},1.0]`, ['$[1]']);
    for (const length of [2 ** 22 - 6, 2 ** 22 - 5]) {
      for (const end of ['"]', 'xx']) expectSameAsParser(`[1,"${'x'.repeat(length)}${end}`, ['$[0]']);
    }
    for (const count of [2 ** 18 - 2, 2 ** 18 - 1]) expectSameAsParser(`[${'1,'.repeat(count)}2]`, ['$[-1]']);
  });

  it('tells a backslash in a key from an escape', () => {
    expect(searched(viewOf(String.raw`{"\u0061":1,"\\":2,"\\u0061":3}`), '$.a')).toEqual(['number 1']);
  });

  it('keeps two responses apart', () => {
    const [one, other] = [viewOf('{"a":1}'), viewOf('{"b":[], "a":22}')];
    expect([one, other, one].flatMap((view) => searched(view, '$.a'))).toEqual(['number 1', 'number 22', 'number 1']);
  });

  it('leaves the body unparsed, until its step turns out to parse it anyway', () => {
    const search = compileJsonSearch('$.a[${at}]');
    const decodes = (body: string, isParsedLater: boolean): boolean => {
      const view = viewOf(body);
      const bodyText = vi.spyOn(view.response, 'bodyText');
      search(view);
      const hasDecoded = bodyText.mock.calls.length > 0;
      if (isParsedLater) expect(view.json).toEqual(JsonDocument.parse(body));
      return hasDecoded;
    };
    const body = '{"a":[1,2]}';
    expect([decodes('<html>', true), decodes(body, false), decodes(body, true)]).toEqual([false, false, false]);
    expect(decodes(body, false)).toBe(true);
  });
});
