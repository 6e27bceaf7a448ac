import { brotliCompressSync, constants, gzipSync } from 'node:zlib';
import type { ResponseCopy } from '../response.ts';

// V8 discards optimized code when it reaches a branch that has never run. So these documents have everything that
// real ones commonly have, such as comments, entities, omitted end tags and negative numbers.

export type Format = 'html' | 'xml' | 'json';

const repeated = (count: number, item: (id: number) => string, separator = ''): string =>
  Array.from({ length: count }, (_, id) => item(id)).join(separator);

const card = (id: number): string => `
<div class="card wide" id="card-${id}"><h2>Chair ${id}</h2><img src="/${id}.png" alt=""/><p>Oak &amp; ash<br>9 €
<ul>${repeated(8, (size) => `<li><a href="/chairs/${id}?size=${size}">Size <b>${size}</b></a></li>\n`)}<li>a<li>b</ul></div>`;

const page = (): string => `<!DOCTYPE html>
<html lang=en><head><meta charset='utf-8'><title>Chairs</title><link rel="stylesheet" href="/a.css">
<script src="/a.js" defer></script><style>p > a { top: 0 }</style></head><body><!-- menu -->
<form action="/find?a=1&amp;b=2"><input type="hidden" name="token" value="1" required></form>
<svg viewBox="0 0 1 1"><path d="M0 0"/></svg>${repeated(20, card)}
<a class="more" id="last" href="/more?a=1&amp;b=2">1 < 2 &hellip;</a></body></html>
`;

const entry = (id: number): string => `
<item id="${id}" s:kind='chair'><name>Oak &amp; ash</name><sold/>${repeated(6, (size) => `<size>${size}</size>`)}</item>`;

const feed = (): string => `<?xml version="1.0" encoding="UTF-8"?>
<s:list xmlns:s="urn:shop" xmlns="urn:items"><!-- stock -->${repeated(30, entry)}
<s:note><![CDATA[1 < 2]]>&#33;</s:note><last>1</last></s:list>
`;

const record = (id: number): string =>
  `{"id":${id},"name":"Chair \\"${id}\\" \\u00e9","price": -${id}.5,"sold":${id % 2 === 0},"tags":["oak",null,[]],"by":{}}`;

const list = (): string => `{\n "id" : 7,\n "items": [ ${repeated(100, record, ',')} ]\n}\n`;

const formats = {
  html: { type: 'text/html; charset=utf-8', text: page },
  xml: { type: 'application/xml', text: feed },
  json: { type: 'application/json', text: list },
};

/** Returns a made-up document of 5 to 15 kB as several responses: with gzip, with Brotli, and uncompressed. */
export function madeUpResponses(format: Format): readonly ResponseCopy[] {
  const { type, text } = formats[format];
  const plain = Buffer.from(text());
  const response = (bytes: Buffer, ...fields: string[]): ResponseCopy => ({
    status: 200,
    httpVersion: 1,
    fields: ['content-type', type, ...fields],
    bodyBytes: bytes.length,
    body: new Uint8Array(bytes),
    isCut: false,
  });
  const quickly = { params: { [constants.BROTLI_PARAM_QUALITY]: 1 } };
  return [
    response(gzipSync(plain), 'content-encoding', 'gzip'),
    response(brotliCompressSync(plain, quickly), 'content-encoding', 'br'),
    response(plain),
  ];
}
