import { describe, expect, it } from 'vitest';
import { recognize } from '../../../node/src/import/recognize.ts';
import { imported } from './imported.ts';

const url = 'http://shop.example/a';
const json = (value: object): string => JSON.stringify(value, null, 2);
const files = {
  curl: `curl -X GET \\\n  -H "X-A: b" "${url}"`,
  'OpenAPI in JSON': json({ openapi: '3.0.3', servers: [{ url }], paths: { '/b': { get: { tags: ['c'] } } } }),
  'OpenAPI in YAML': `openapi: "3.0.3"\nservers:\n  - url: "${url}"\npaths:\n  "/b":\n    get:\n      tags: ["c"]`,
  Postman: json({ info: { name: 'Shop' }, item: [{ name: 'a', request: { method: 'GET', url } }] }),
  HAR: json({ log: { entries: [{ request: { method: 'GET', url }, response: { status: 200 } }] } }),
};
const changes: Record<string, (text: string) => string> = {
  'typographic quotes': (text) => text.replace(/"([^"]*)"/g, '“$1”'),
  'typographic dashes': (text) => text.replaceAll(' -', ' –'),
  'no-break spaces': (text) => text.replace(/^ +|(?<=["a-z]:) (?=["[{])/gm, (spaces) => '\u00a0'.repeat(spaces.length)),
  'a fence': (text) => `\`\`\`text\n${text}\n\`\`\`\n`,
  'a fence within prose': (text) =>
    `# Shop\r\n\r\nHere's how:\r\n~~~\r\n${text}\r\n~~~\r\nIt's then:\r\n\`\`\`json\r\n{"a": 1}\r\n\`\`\``,
  'leading comments': (text) => `\ufeff# Ann's copy\n// of May\n/* and\nJune */\n<!-- x -->\n${text}`,
};

describe.each(Object.entries(files))('%s', (_, text) => {
  it.each(Object.entries(changes))('gives the same plan with %s', async (__, change) => {
    expect((await imported(change(text))).plan).toBe((await imported(text)).plan);
  });
});

it('leaves look-alikes and fences alone within the values of a document', () => {
  const quoted = 'a, “b”,\u00a0c: –1';
  const block = '– a: “b”\n```\ncurl x\n```\n';
  const yaml = `openapi: “3.1.0”\nquoted: '${quoted}'\nblock: |\n${block.replace(/^(?=.)/gm, '  ')}`;
  expect(recognize(yaml).content).toEqual({ openapi: '3.1.0', quoted, block });
  expect(recognize(`{“openapi”:\t"3.1.0", "quoted": "${quoted}\t",}`).content).toEqual({
    openapi: '3.1.0',
    quoted: `${quoted}\t`,
  });
});

it.each([
  ['', 'it is empty'],
  ['{"log": {"entries": [{"password": "tiger"', /^it is not valid JSON[\w ()]*; is it complete\?$/],
  ['{"log": {"entries": []}}', 'it has no request to import'],
  ['{"values": []}', 'it is a Postman environment'],
  ['openapi: 4.0.0', 'it is not OpenAPI 2.0, 3.0 or 3.1'],
  ["curl 'https://shop.example", "a ' in line 1 is not closed"],
  ['openapi: 3.1.0\npaths:\n\t/a: {}', /line 3 .* indented with a tab/],
  ['{"openapi": "3.1.0",\n‘paths’: {}}', /line 2 .* typographic quote/],
  ['My export\n{"log": {}}', 'it has other text before the JSON in line 2'],
  ['hello', 'it is not a HAR file'],
])('refuses %j with the reason', async (text, reason) => {
  await expect(imported(text)).rejects.toThrow(reason);
});
