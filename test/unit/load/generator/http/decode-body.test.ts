import { brotliCompressSync, deflateRawSync, deflateSync, gzipSync } from 'node:zlib';
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { acceptedCodings } from '../../../../../node/src/load/generator/http/body/content-coding.ts';
import { decodeBody, type EncodedBody } from '../../../../../node/src/load/generator/http/body/decode-body.ts';
import { HeaderSelection } from '../../../../../node/src/load/generator/http/header-selection.ts';
import { KeptResponse } from '../../../../../node/src/load/generator/http/kept-response.ts';
import { keptBodyBytes } from '../../../../../node/src/load/generator/response.ts';
import { ResponseParser } from '../../../../../node/src/load/generator/http/http1/parser.ts';
import { decompressZstd } from '../../../../../node/src/load/generator/http/body/zstd.ts';

const text = '{"city":"Zürich","price":"10 €"}';
/** Written out, because Node.js before 22.15 cannot compress with zstd. */
const zstd = {
  small: Buffer.from('KLUv/SAjGQEAeyJjaXR5IjoiWsO8cmljaCIsInByaWNlIjoiMTAg4oKsIn0=', 'base64'),
  /** A window of 64 MiB and 512 blocks that repeat a letter 128 Ki times (RFC 8878). */
  bomb: Buffer.from(`28b52ffd0080${'02001078'.repeat(511)}03001078`, 'hex'),
};
const compressed: Record<string, Buffer> = {
  gzip: gzipSync(text),
  'x-gzip': gzipSync(text),
  deflate: deflateSync(text),
  'deflate without its header': deflateRawSync(text),
  br: brotliCompressSync(text),
  zstd: zstd.small,
};

function decode(bytes: Buffer, encoding: string, body: Partial<EncodedBody> = {}, limit = 10_000) {
  const decoded = decodeBody({ bytes, isCut: false, encodings: [encoding], contentType: '', ...body }, limit);
  return { text: decoded.text, isCut: decoded.isCut, problem: decoded.problem };
}

describe('a compressed body', () => {
  it.each(Object.entries(compressed))('is read: %s', (name, bytes) => {
    expect(decode(bytes, name.split(' ')[0]!)).toEqual({ text, isCut: false, problem: null });
  });

  it('is read after several codings, in one header or two', () => {
    const twice = brotliCompressSync(gzipSync(text));
    expect(decode(twice, 'GZIP, identity, br').text).toBe(text);
    expect(decode(twice, '', { encodings: ['gzip', 'br'] }).text).toBe(text);
  });

  it('is asked for only in codings that are read', () => {
    for (const name of acceptedCodings.split(', ')) expect(decode(compressed[name]!, name).text).toBe(text);
  });

  it.each(Object.entries(compressed))('is named as broken if it is: %s', (name, bytes) => {
    const coding = name.split(' ')[0]!;
    const broken = { text: '', isCut: false, problem: `broken ${coding.replace('x-', '')}` };
    expect(decode(bytes.subarray(0, -6), coding)).toEqual(broken);
    expect(decode(Buffer.from('<html>an error page</html>'), coding)).toEqual(broken);
  });

  it('keeps its bytes until it is released, whatever is decoded and released meanwhile', () => {
    const twice = (data: Buffer) => gzipSync(gzipSync(data));
    const codings = Object.entries({ gzip: gzipSync, br: brotliCompressSync, 'gzip, gzip': twice });
    const turn = fc.tuple(fc.constantFrom(...codings), fc.nat(9_000), fc.subarray([3, 2, 1, 0]));
    const property = fc.property(fc.array(turn), (turns) => {
      const kept = [];
      for (const [number, [[coding, encode], length, released]] of turns.entries()) {
        const plain = `page ${number}`.repeat(length);
        const body = { bytes: encode(Buffer.from(plain)), isCut: false, encodings: [coding], contentType: '' };
        kept.push({ plain, decoded: decodeBody(body, keptBodyBytes) });
        expect(kept.filter((each) => each.decoded.utf8!.toString() !== each.plain).length).toBe(0);
        for (const at of released) kept.splice(at, 1)[0]?.decoded.release();
      }
    });
    fc.assert(property, { numRuns: 30 });
  });

  it('leaves its memory to the next one when its response is released', () => {
    const read = (plain: string) => {
      const body = gzipSync(plain);
      const fields = ['content-encoding', 'gzip'];
      const response = KeptResponse.from({ status: 200, httpVersion: 1, fields, body, bodyBytes: 1, isCut: false });
      const bytes = response.utf8Body()!;
      expect(bytes.toString()).toBe(plain);
      response.release();
      return bytes.buffer;
    };
    expect(read('a'.repeat(100_000)) === read('b'.repeat(90_000))).toBe(true);
  });

  it('is empty without a problem, as for an empty page', () => {
    expect(decode(Buffer.alloc(0), 'gzip')).toEqual({ text: '', isCut: false, problem: null });
  });

  it.each(['none', 'utf-8', 'constructor'])('is taken as it is if the coding is unknown: %s', (name) => {
    expect(decode(Buffer.from(text), name)).toEqual({ text, isCut: false, problem: 'unknown Content-Encoding' });
  });
});

describe('a body that is too long', () => {
  const long = 'abcdefghij'.repeat(100_000);
  const [gzip, br] = [gzipSync(long), brotliCompressSync(long)];

  it.each([
    ['gzip', gzip],
    ['deflate', deflateSync(long)],
    ['br', br],
  ])('is cut at the limit: %s', (name, bytes) => {
    const { text: start, isCut, problem } = decode(bytes, name, {}, 50_005);
    expect([isCut, problem, start === long.slice(0, 50_005)]).toEqual([true, null, true]);
  });

  it('is decompressed as far as it was kept', () => {
    const noise = Array.from({ length: 20_000 }, (_, at) => String(Math.imul(at, 0x9e3779b1))).join();
    const half = gzipSync(noise).subarray(0, 50_000);
    const { text: start, isCut, problem } = decode(half, 'gzip', { isCut: true }, 1_000_000);
    expect([isCut, problem, start.length > 50_000, noise.startsWith(start)]).toEqual([true, null, true, true]);
  });

  it('costs no more than the limit, however much it would expand', { tags: 'long' }, () => {
    const bomb = gzipSync(gzipSync(Buffer.alloc(50 * 1024 * 1024)));
    const before = process.memoryUsage().arrayBuffers;
    expect(decode(bomb, 'gzip, gzip').isCut).toBe(true);
    expect(decode(zstd.bomb, 'zstd').isCut).toBe(true);
    expect(process.memoryUsage().arrayBuffers - before).toBeLessThan(10 * 1024 * 1024);
  });
});

describe('zstd without the help of Node.js', () => {
  it('is read, and cut at the limit', () => {
    expect(decompressZstd(zstd.small, false, 1000)).toEqual({ bytes: Buffer.from(text), isCut: false });
    const twice = Buffer.concat([zstd.small, zstd.small]);
    expect(decompressZstd(twice, false, 1000).bytes.toString()).toBe(text + text);
    expect(decompressZstd(twice, false, 40)).toEqual({ bytes: Buffer.from(text + text).subarray(0, 40), isCut: true });
  });

  it('takes no more memory than the limit', () => {
    const nothing = { bytes: Buffer.alloc(0), isCut: true };
    expect(decompressZstd(zstd.bomb, false, 1_000_000)).toEqual(nothing);
    expect(decompressZstd(Buffer.concat([zstd.small, zstd.bomb]), false, 1_000_000)).toEqual(nothing);
  });
});

describe('the charset of a body', () => {
  const latin1 = Buffer.from('caf\u00e9', 'latin1');
  const utf16 = Buffer.from('café', 'utf16le');
  const marked = (...parts: (number[] | Buffer)[]): Buffer => Buffer.concat(parts.map((part) => Buffer.from(part)));
  const html = Buffer.from('<html><head><meta charset="windows-1251"></head>caf\u00e9', 'latin1');

  it.each<[string, string, Buffer, string]>([
    ['comes from Content-Type', 'text/html; charset=ISO-8859-1', latin1, 'café'],
    ['may be in quotes', 'text/html;x=y;Charset="iso-8859-1"', latin1, 'café'],
    ['can be Windows-1252', 'text/plain; charset=windows-1252', Buffer.from([0x80, 0x92]), '€’'],
    ['can be UTF-16 without a mark', 'text/plain; charset=utf-16le', utf16, 'café'],
    ['comes from a byte-order mark', '', marked([0xff, 0xfe], utf16), 'café'],
    ['comes from the mark of the other byte order', 'text/xml; charset=utf-16', marked([0xfe, 0xff, 0, 0x61]), 'a'],
    [
      'is UTF-8, whose mark is no part of the text',
      'application/json',
      marked([0xef, 0xbb, 0xbf], Buffer.from('{}')),
      '{}',
    ],
    ['is UTF-8 for JSON, whatever the header says', 'application/json; charset=iso-8859-1', Buffer.from('é'), 'é'],
    ['is that of the header for JSON that is not UTF-8', 'application/problem+json;charset=latin1', latin1, 'café'],
    ['comes from the document', 'text/html', html, html.toString('latin1').replace('é', 'й')],
    [
      'comes from an XML declaration',
      '',
      marked(Buffer.from('<?xml version="1.0" encoding="latin1"?>'), latin1),
      '<?xml version="1.0" encoding="latin1"?>café',
    ],
    ['is UTF-8 by default, with U+FFFD for invalid bytes', 'text/plain', latin1, 'caf\ufffd'],
  ])('%s', (_, contentType, bytes, expected) => {
    expect(decode(bytes, '', { contentType })).toEqual({ text: expected, isCut: false, problem: null });
  });

  it('is named as unknown only if that matters', () => {
    const contentType = 'text/plain; charset=x-none';
    expect(decode(latin1, '', { contentType }).problem).toBe('unknown charset');
    expect(decode(Buffer.from('café'), '', { contentType })).toEqual({ text: 'café', isCut: false, problem: null });
  });
});

describe('a response', () => {
  const respond = (parser: ResponseParser, body: Buffer, headers: string): void => {
    parser.begin({ isHead: false, keepBody: true, keepHeaders: HeaderSelection.none });
    const bytes = Buffer.concat([
      Buffer.from(`HTTP/1.1 200 OK\r\n${headers}\r\nContent-Length: ${body.length}\r\n\r\n`),
      body,
    ]);
    for (let at = 0; at < bytes.length; at += 65_536) parser.push(bytes, at, Math.min(bytes.length, at + 65_536));
    expect(parser.isDone).toBe(true);
  };

  it('is decoded by its own headers, and not by those of the one before', () => {
    const parser = new ResponseParser();
    respond(parser, gzipSync(text), 'content-encoding: gzip');
    expect([parser.bodyText(), parser.isBodyCut, parser.bodyProblem]).toEqual([text, false, null]);
    respond(parser, Buffer.from('café', 'latin1'), 'Content-Type: text/plain; charset=latin1');
    expect([parser.bodyText(), parser.isBodyCut, parser.bodyProblem]).toEqual(['café', false, null]);
    respond(parser, Buffer.from('no gzip'), 'Content-Encoding: gzip');
    expect([parser.bodyText(), parser.isBodyCut, parser.bodyProblem]).toEqual(['', false, 'broken gzip']);
  });

  it('is read to its end, whatever its size, and says that its text is cut', () => {
    const parser = new ResponseParser();
    respond(parser, Buffer.alloc(keptBodyBytes + 10, 'x'), 'X: y');
    expect([parser.bodyText().length, parser.isBodyCut]).toEqual([keptBodyBytes, true]);
    respond(parser, gzipSync(Buffer.alloc(keptBodyBytes + 10, 'x')), 'Content-Encoding: gzip');
    expect([parser.bodyText().length, parser.isBodyCut]).toEqual([keptBodyBytes, true]);
    respond(parser, Buffer.from('short'), 'X: y');
    expect([parser.bodyText(), parser.isBodyCut]).toEqual(['short', false]);
  });
});
