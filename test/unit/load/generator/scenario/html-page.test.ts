import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { withWorkLimit } from '../../../../../node/src/lib/work-limit.ts';
import {
  HtmlDocument,
  type Wanted,
} from '../../../../../node/src/load/generator/scenario/response/html/html-document.ts';
import { HtmlPage } from '../../../../../node/src/load/generator/scenario/response/html/html-page.ts';
import {
  beginningBytes,
  IrregularMarkup,
} from '../../../../../node/src/load/generator/scenario/response/html/tag-reader.ts';
import { expectScannedLikeTree, foundInTree } from '../../../../support/html-pages.ts';
import { aResponse } from './a-response.ts';

const oneOf = (choices: string, separator = ' '): fc.Arbitrary<string> => fc.constantFrom(...choices.split(separator));
const many = (part: fc.Arbitrary<string>, maxLength: number): fc.Arbitrary<string> =>
  fc.array(part, { maxLength, size: 'max' }).map((parts) => parts.join(''));
const joined = (...parts: (fc.Arbitrary<string> | string)[]): fc.Arbitrary<string> =>
  fc.tuple(...parts.map((part) => (typeof part === 'string' ? fc.constant(part) : part))).map((all) => all.join(''));

const name = fc.oneof(
  oneOf('p a div li DIV input br'),
  oneOf('form select option tr td h1 template svg math mi desc foreignObject clippath image x-é lin\u212a fieldset'),
);
const words = many(oneOf('x|y| |\n|é😀|&amp;|&amp|&lt;|&notin|&copy=|&#65;|&#x80|&#|&|;|/|=', '|'), 3);
const attribute = joined(
  oneOf(' | |\n|\t|\f|\r|/|', '|'),
  oneOf('id class CLASS href selected disabled type =x İ __proto__ constructor'),
  fc.oneof(
    oneOf('|=x|="x y"|=">"|=\'"\'', '|'),
    joined('="', words, '"'),
    joined(" = '", words, "'"),
    joined('=', words),
  ),
);
const startTag = joined('<', name, many(attribute, 3), oneOf('>|>|>|/>| / >', '|'));
const endTag = joined('</', name, oneOf('>|>| id=">">|/>', '|'));
const debris = oneOf(
  '< </ > <! <? <!-- --> --!> - ! <!--> <!---> </> <![CDATA[ ]]> ] <!doctype " \' \0 </scriptx \x1c/title>',
);
const inner = many(fc.oneof(words, debris, startTag, endTag), 4);
const rawText = fc
  .tuple(oneOf('script style title textarea iframe xmp'), oneOf('>|/>| id=x>', '|'), inner, oneOf('>| >|/>', '|'))
  .map(([tag, open, content, close]) => `<${tag}${open}${content}</${tag.toUpperCase()}${close}`);
const rare = fc.oneof(debris, rawText, joined('<!--', inner, '-->'), joined('<![CDATA[', inner, ']]>'));
const brokenPage = many(fc.oneof(startTag, startTag, endTag, words, rare), 30);

// The scanner has shortcuts for tidy markup, so these pages stay close to it. Some of the names begin with others.
const usualAttribute = joined(
  ' ',
  oneOf('id class href data-id h hrefs hreF id1 é'),
  '="',
  words,
  oneOf('"|"|x>"', '|'),
);
const nearlyUsual = oneOf(' ="|  id="x"| id="x"="| a=b="| id=\'"\'| id ="x"| a/="| a>="|"', '|');
const usualAttributes = many(fc.oneof({ arbitrary: usualAttribute, weight: 5 }, nearlyUsual), 3);
const usualName = oneOf('a A abbr p pre li link i input br div div td tr h1 h2 template svg x-é');
const usualElement = (content: fc.Arbitrary<string>): fc.Arbitrary<string> =>
  fc
    .tuple(usualName, usualAttributes, oneOf('>|>|>|/>| />', '|'), content, oneOf('>|>|>|>| >|x>', '|'))
    .map(([tag, attributes, open, inside, close]) => `<${tag}${attributes}${open}${inside}</${tag}${close}`);
const usualContent = (depth: number): fc.Arbitrary<string> =>
  depth === 0
    ? words
    : many(fc.oneof({ arbitrary: usualElement(usualContent(depth - 1)), weight: 4 }, words, inner), 3);

const wholePage = fc.oneof(brokenPage, usualContent(3));
const page = fc.tuple(wholePage, fc.nat(1_000)).map(([html, length]) => html.slice(0, length).toWellFormed());

const compound = joined(
  oneOf('* * * * p a div input DIV \\70re x-é'),
  oneOf(
    '||||.x|#x|[href]|[href*="&"]|[type=X]|[id!=x]|:first-child|:last-child|:only-of-type|:nth-child(2n)|' +
      ':nth-last-of-type(2)|:empty|:not(:empty)|:root|:checked|:disabled|:contains(x)|:contains(\\a )|:icontains(Y)|' +
      ':has(a)|:has(> p)|:has(~ a)|:has(:empty)|:not(p *)|:is(a, .y)',
    '|',
  ),
);
const selector = joined(oneOf('|||||> |+ ', '|'), compound, many(joined(oneOf(' |>|+|~|,', '|'), compound), 2));
const picks = fc.constantFrom<Wanted>(
  'first',
  'first',
  'all',
  'all',
  (count) => count - 1,
  (count) => count >> 1,
);
const search = fc.tuple(selector, fc.constantFrom(null, null, 'id', 'href', 'CLASS', '__proto__'), picks);

describe.each([
  { numRuns: 100, tags: [] },
  { numRuns: 10_000, tags: ['long'] },
])('on $numRuns generated pages', ({ numRuns, tags }) => {
  it('the scanner finds the elements of the tree, and seldom gives up', { tags }, () => {
    let irregular = 0;
    const property = fc.property(wholePage, (html) => {
      try {
        expectScannedLikeTree(html);
      } catch (error) {
        if (!(error instanceof IrregularMarkup)) throw error;
        irregular++;
      }
    });
    fc.assert(property, { seed: 82, numRuns });
    expect(irregular / numRuns).toBeLessThan(0.2);
  });

  it('several selectors in a row find what they find in the tree', { tags }, () => {
    const property = fc.property(page, fc.array(search, { minLength: 4, maxLength: 4 }), (html, searches) => {
      const scanned = new HtmlPage(Buffer.from(html));
      const tree = new HtmlDocument(html);
      const expected = searches.map((each) => foundInTree(html, ...each));
      expect(searches.map((each) => scanned.find(...each))).toEqual(expected);
      expect(searches.map((each) => tree.find(...each))).toEqual(expected);
    });
    fc.assert(property, { seed: 82, numRuns });
  });

  it('it does not matter where the beginning ends, which the scanner reads first', { tags }, () => {
    const property = fc.property(page, fc.nat(), search, (markup, position, each) => {
      const html = 'x'.repeat(beginningBytes - (position % (markup.length + 1))) + markup;
      expect(new HtmlPage(Buffer.from(html)).find(...each)).toEqual(foundInTree(html, ...each));
    });
    fc.assert(property, { seed: 82, numRuns: numRuns / 2 });
  });

  it('pages that are searched in turn do not affect each other', { tags }, () => {
    const turns = fc.array(fc.tuple(fc.nat(1), search), { minLength: 4, maxLength: 4 });
    const property = fc.property(fc.tuple(page, page), turns, (pages, searches) => {
      const scanned = pages.map((html) => new HtmlPage(Buffer.from(html)));
      expect(searches.map(([which, each]) => scanned[which]!.find(...each))).toEqual(
        searches.map(([which, each]) => foundInTree(pages[which]!, ...each)),
      );
    });
    fc.assert(property, { seed: 82, numRuns: numRuns / 2 });
  });
});

describe('a scanned page', () => {
  it.each([
    '<a id="b" class=\'c\'>d</a>',
    '<!-- > <a> --!><p>',
    '<!--><a>--><p>',
    '<svg><![CDATA[><a>]]></svg><p>',
    '<script><a></script ><p>',
  ])('is scanned like the tree wherever its beginning ends in %s', (markup) => {
    for (let within = 0; within <= markup.length; within++)
      expectScannedLikeTree('x'.repeat(beginningBytes - within) + markup);
  });

  it('nests every pair of elements as the tree does', { tags: 'long' }, () => {
    const names =
      `a address annotation-xml area article aside b base basefont blockquote body br button caption clipPath col
      colgroup command datalist dd desc details dialog div dl dt embed fieldset figcaption figure footer foreignObject form
      frame h1 h2 h3 h4 h5 h6 head header hgroup hr html iframe image img input isindex keygen label li link main math menu
      meta mi mn mo ms mtext nav noembed noframes noscript ol optgroup option output p param pre rp rt script search section
      select source span style summary svg table tbody td template textarea tfoot th thead title tr track ul wbr xmp`.split(
        /\s+/,
      );
    for (const outer of ['x-box', 'svg']) {
      for (const a of names)
        expectScannedLikeTree(names.map((b) => `<${outer}><${a}>1<${b}><i/>&lt;</${b}>2</${a}>3</${outer}>`).join(''));
    }
  });

  const rows = (count: number): string => '<li><a href=/x>x</a></li>'.repeat(count);

  it('is read only up to the match, and only once for all selectors', () => {
    const view = aResponse({ body: `<h1>Shop</h1><input name=top value=1>${rows(500)}<input name=end value=2>` });
    const cheaply = (css: string, wanted: string | null): readonly string[] =>
      withWorkLimit(() => view.select(css, wanted, 'first'), 2_000);
    expect([cheaply('input[name=top]', 'value'), cheaply('h1:contains(Shop)', null)]).toEqual([['1'], ['Shop']]);
    expect(() => cheaply('input[name=end]', 'value')).toThrow('takes too much work');
    expect(view.select('input[name=end]', 'value', 'first')).toEqual(['2']);
    expect(cheaply('input[value="2"]', 'name')).toEqual(['end']);
  });

  it('keeps the elements that it has listed when another page is searched', () => {
    const [image] = new HtmlPage(Buffer.from('<p><img src=a.png>')).elements(new Set(['img']));
    expect(new HtmlPage(Buffer.from('<main id=m><i src=b.png>')).find('i', 'src', 'first')).toEqual(['b.png']);
    expect([image!.parentName, image!.attribute('src')]).toEqual(['p', 'a.png']);
  });

  it('may have more names than the scanner remembers', () => {
    const names = Array.from({ length: 200 }, (_, index) => `x${index}-${'y'.repeat(60)}`);
    expectScannedLikeTree(
      `<div>${names.map((each) => `<${each}><b>1</b><${each}>2</${each}></${each}>`).join('')}</div>3`,
    );
  });

  it('decodes only the match that is picked', () => {
    const body =
      `<a href="${'&lt;'.repeat(50)}">${'&lt;'.repeat(50)}</a>`.repeat(100) + '<a href=&gt;>&gt;</a><a>x</a>';
    const cheaply = (attribute: string | null, wanted: Wanted): readonly string[] =>
      withWorkLimit(() => aResponse({ body }).select('a', attribute, wanted), 30_000);
    expect([cheaply('href', (count) => count - 1), cheaply(null, (count) => count - 2)]).toEqual([['>'], ['>']]);
    expect(() => cheaply('href', 'all')).toThrow('takes too much work');
    expect(() => cheaply(null, 'all')).toThrow('takes too much work');
  });

  it.for([
    ['ends in a script at the limit of elements', `<div>${rows(19_999)}<script>a</script><p>b`, true],
    ['goes on with usual tags after that limit', `<div>${rows(20_010)}<p>b`, true],
    ['is just below that limit', `<div>${rows(19_999)}a`, false],
    ['is nested too deeply', '<div>a'.repeat(515), false],
    ['has a very long name', `<div><${'x'.repeat(6_000)}>a<p>b`, false],
    ['has very many texts', `<div>${'a<!---->'.repeat(160_001)}<p>b`, false],
    ['has <plaintext>', '<div><plaintext></plaintext><p>&amp;', false],
  ] as const)('has the results of the tree if it %s', { tags: 'long' }, ([, html, isCut]) => {
    const scanned = new HtmlPage(Buffer.from(html));
    expect(scanned.find('div, script, p', null, 'all')).toEqual(
      new HtmlDocument(html).find('div, script, p', null, 'all'),
    );
    expect(scanned.isCut).toBe(isCut);
  });
});
