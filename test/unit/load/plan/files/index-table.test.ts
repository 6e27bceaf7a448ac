import { parse } from 'csv-parse/sync';
import fc from 'fast-check';
import { expect, it } from 'vitest';
import { textOfData } from '../../../../../node/src/load/plan/files/file-text.ts';
import { indexTable, readCsv } from '../../../../../node/src/load/plan/files/index-table.ts';
import { variants } from '../../../../support/depth.ts';

function asLarge(bytes: Buffer, encoding: string | null = null, format: 'csv' | 'json' = 'csv'): unknown {
  const read = indexTable(bytes, { format, encoding });
  if (!read.ok) return read.message;
  // As a generator does, once the file has been checked.
  const table = (indexTable(bytes, { format, encoding }, true) as typeof read).value;
  expect(table.rowCount).toBe(read.value.rowCount);
  return { columns: table.columns, rows: Array.from({ length: table.rowCount }, (_row, index) => table.row(index)) };
}

function asSmall(bytes: Buffer, encoding: string | null = null): unknown {
  const text = textOfData(bytes, encoding);
  const read = text.ok ? readCsv(text.value) : text;
  return read.ok ? read.value : read.message;
}

it('reads the same values as csv-parse', () => {
  const piece = fc.constantFrom('a', 'ë', ' ', '\t', ',', ';', '|', '\n', '\r\n', '\r', '"');
  const cell = fc.oneof(
    fc.constantFrom('', 'x', ' x y ', '\u00a0ë\u00a0', '"" ""', ' ""\u00a0" \r\n" "" '),
    fc
      .tuple(fc.constantFrom('', ' '), fc.array(piece, { maxLength: 4 }), fc.constantFrom('', ' '))
      .map(([before, pieces, after]) => `${before}"${pieces.join('').replaceAll('"', '""')}"${after}`),
  );
  const file = fc.record({
    separator: fc.constantFrom(',', ';', '\t', '|'),
    lineEnd: fc.constantFrom('\n', '\r\n', '\r'),
    isDeclared: fc.boolean(),
    header: fc.constantFrom(['a', 'b', 'c'], ['"a,;"', ' b c', 'd', ''], ['a', '', 'c']),
    rows: fc.array(fc.array(cell, { maxLength: 3 }), { maxLength: 5 }),
  });
  fc.assert(
    fc.property(file, ({ separator, lineEnd, isDeclared, header, rows }) => {
      const lines = [[isDeclared ? `sep=${separator}` : ''], header, ...rows].map((cells) => cells.join(separator));
      const bytes = Buffer.from(lines.join(lineEnd));
      const options = { delimiter: separator, relax_column_count: true, trim: true };
      const records = parse(lines.slice(2).join('\n').replace(/\r\n?/g, '\n'), options).filter((all) =>
        all.some(Boolean),
      );
      const named = [0, 1, 2].filter((at) => header[at] !== '');
      const isRefused = records.length === 0 || (header[1] === '' && records.some((all) => all[1]));
      const expected = { rows: records.map((all) => named.map((at) => ({ text: all[at] ?? '' }))) };
      if (isRefused) expect(asLarge(bytes)).toBeTypeOf('string');
      else expect(asLarge(bytes)).toMatchObject(expected);
      expect(asSmall(bytes)).toEqual(asLarge(bytes));
    }),
    { numRuns: 1_000, seed: 1 },
  );
});

it.each(['', 'a\n', 'a,a\n1,2', 'a,b\n\n1,5" wide\n2,3\n', 'a,b\n1,"2"3\n', 'a\n\xe9\n', '\xff\xfe\0\0a\0\0\0'])(
  'refuses %j in the same words',
  (content) => {
    const bytes = Buffer.from(content, 'latin1');
    expect(asLarge(bytes)).toBeTypeOf('string');
    expect(asLarge(bytes)).toBe(asSmall(bytes));
  },
);

/** Longer than the pieces in which it is decoded, with characters that cross their ends. */
const text = `name\n${'😀'.repeat(300_000)}\nZoë`;

it.each(
  variants([
    ['UTF-8 with a mark', Buffer.from(`\ufeff"${text.replace('\n', '"\n')}`), 'windows-1252'],
    ['UTF-16', Buffer.from(text, 'utf16le'), 'utf-16le'],
    ['UTF-16, big-endian', Buffer.from(`\ufeffab${text}`, 'utf16le').swap16(), null],
    ['a code page', Buffer.from('name\nZo\xeb \x80', 'latin1'), 'windows-1252'],
    ['Shift JIS', Buffer.from(`name\n${'\x93\xfa'.repeat(600_000)}`, 'latin1'), 'shift_jis'],
  ]),
)('decodes %s', (_name, bytes, encoding) => {
  expect(asLarge(bytes, encoding)).toBeTypeOf('object');
  expect(asLarge(bytes, encoding)).toEqual(asSmall(bytes, encoding));
});

it.each(['"" "x"', '"x" ""', '" " ""', '"" x'])('refuses the value %s, as csv-parse does', (value) => {
  expect(() => parse(value, { trim: true })).toThrow('Quote');
  expect(asSmall(Buffer.from(`a,b\n1,${value}`))).toContain('has a quotation mark in line 2');
});

it('finds the separator anywhere in a small file', () => {
  expect(asSmall(Buffer.from(`${' '.repeat(2 ** 20)}\na;b\n1;2`))).toMatchObject({ columns: ['a', 'b'] });
});

it('reads JSON', () => {
  const rows = [[{ text: '1.50', isJson: true }], [{ text: 'b', isJson: false }]];
  expect(asLarge(Buffer.from('[{"id": 1.50}, {"id": "b"}]'), null, 'json')).toEqual({ columns: ['id'], rows });
});
