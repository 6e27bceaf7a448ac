import { parseXml, type XmlDocument, type XmlElement } from '@rgrove/parse-xml';
import { expect, it } from 'vitest';
import { orNull } from '../../../../node/src/lib/or-null.ts';
import { readXml } from '../../../../node/src/load/syntax/xml/xml-document.ts';
import { scanXml } from '../../../../node/src/load/syntax/xml/xml-scanner.ts';

function scanned(text: string): string | null {
  const events: unknown[] = [];
  const builder = {
    open: (name: string, attributes: readonly string[]) => void events.push([name, ...attributes]),
    add: (type: number, _name: string, value: string) => void events.push([type, value]),
    close: () => void events.push(null),
  };
  return scanXml(text, builder, 10) ? JSON.stringify(events) : null;
}

const eventsOf = ({ children }: XmlDocument | XmlElement): unknown[] =>
  children.flatMap((node) => {
    if ('children' in node) return [[node.name, ...Object.entries(node.attributes).flat()], ...eventsOf(node), null];
    return ['text' in node ? [3, node.text] : [node.type === 'comment' ? 8 : 7, 'content' in node && node.content]];
  });

const parsed = (text: string): string | null =>
  orNull(() => JSON.stringify(eventsOf(parseXml(text, { preserveComments: true }))));

const pieces = [...'<>/&;"\'= \n-]:a0é\0\uffff\ud800'.split(''), '', '<b/>', '</a>', ']]>', '<![CDATA[]]>', '&#xD800;'];

it.each([
  `<?xml version="1.0" encoding='UTF-8' standalone="no" ?>\n<a/>`,
  `<s:a a="1\t&lt;&#10;" aa='">' xml:space="preserve" ><b.-1 /></s:a >\n`,
  '<!--a--><a>é😀&amp;&#x1F600;<![CDATA[<&]]>x<!-- - -->&#09;<aa></aa></a><!---->',
])('the scanner reads %j like the parser, and after any small change does so too or gives up', (text) => {
  expect(scanned(text)).toBe(parsed(text) ?? 'well-formed');
  expect(JSON.stringify(eventsOf(readXml(text) as XmlDocument))).toBe(parsed(text));
  const changed = Array.from({ length: text.length + 1 }, (_, at) => [
    text.slice(0, at),
    ...pieces.flatMap((piece) => [0, 1].map((cut) => text.slice(0, at) + piece + text.slice(at + cut))),
  ]).flat();
  expect(changed.filter((each) => scanned(each) !== null && scanned(each) !== parsed(each))).toEqual([]);
});
