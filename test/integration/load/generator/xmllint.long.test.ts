import { execFileSync } from 'node:child_process';
import { expect, it } from 'vitest';
import { compileXPath } from '../../../../node/src/load/generator/scenario/response/xpath.ts';
import { parseTemplate } from '../../../../node/src/load/syntax/template.ts';
import { availableOrSkip } from '../../../support/available.ts';
import { findDebianProgram } from '../../../support/find-program.ts';
import { aResponse, someVariables } from '../../../unit/load/generator/scenario/a-response.ts';

const awkward = `<a href="x">'&amp;'\t\r\n]]> é😀`;
const escaped = someVariables({ awkward }).render(parseTemplate('${xmlEscape(awkward)}'))!;
const body = `<?xml version="1.0"?><!--top--><r xml:lang="en-GB" xmlns:p="urn:p"><?b data?>
<a id="1" e=""><b>1.5</b><b>2<!--c-->0</b><a id="2"><b> x\r\n y </b><c/></a></a><p:d p:k="v"><e xmlns="urn:e"><f/></e></p:d>
<a id="3" t="${escaped}">${escaped}</a><c>1<![CDATA[<&]]>&#233;</c></r>`;

const axes = 'child descendant descendant-or-self parent ancestor ancestor-or-self self attribute following preceding';
const paths = [...axes.split(' '), 'following-sibling', 'preceding-sibling'].flatMap((axis) =>
  ['//a', '//b[last()]'].flatMap((start) =>
    ['*', 'node()', 'b', 'text()[1]', '*[2]'].map((test) => `${start}/${axis}::${test}`),
  ),
);
const xpaths = [
  ...[...paths, '//@*', '//@id/..', '//c | //b | //a/b', '//comment()', '//processing-instruction()', '//b[. > 2]'].map(
    (path) => `concat(count(${path}), "|", ${path}, "|", (${path})[last()], "|", name((${path})[2]))`,
  ),
  ...['contains', 'substring-before', 'substring-after'].flatMap((name) =>
    ['1.', '5', '', 'z'].map((part) => `${name}(//b, "${part}")`),
  ),
  'sum(//@id) div 4',
  'count(//b[lang("en")])',
  'normalize-space(//a/a)',
  'namespace-uri(//*[local-name()="f"])',
  'namespace-uri(/r/c)',
  '//a[@e = ""]/@id = //a/@id',
];

it('XPaths and xmlEscape agree with xmllint', async (context) => {
  const program = await availableOrSkip(context, () => findDebianProgram('xmllint', 'libxml2-utils'));
  const xmllint = (xpath: string): string =>
    execFileSync(program, ['--nocdata', '--xpath', xpath, '-'], { input: body, encoding: 'utf8' }).slice(0, -1);
  const view = aResponse({ body });
  for (const xpath of xpaths)
    expect.soft(compileXPath(xpath)(view), xpath).toMatchObject({ matches: [{ text: xmllint(xpath) }] });
  expect(['string(//@t)', 'string(//a[@t])'].map(xmllint)).toEqual([awkward, awkward]);
});
