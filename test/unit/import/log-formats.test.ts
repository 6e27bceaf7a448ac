import fc from 'fast-check';
import { expect, it } from 'vitest';
import { cloudKeys, readCloudEntry } from '../../../node/src/import/log/cloud-entry.ts';
import { fieldParser } from '../../../node/src/import/log/json-fields.ts';
import { orNull } from '../../../node/src/lib/or-null.ts';
import { detectLayout } from '../../../node/src/import/log/layout.ts';
import { entry, importLog, line, many } from './logs.ts';

const file = { name: 'a.log', argument: 'a.log', isGzip: false };
const two = line(0, '/a') + line(1, '/b');

it.each([
  ['the common format', two.replaceAll(' "-" "curl/8"', '')],
  ['CRLF', two.replaceAll('\n', '\r\n')],
  ['CR', two.replaceAll('\n', '\r')],
  ['no last line break', two.trim()],
  ['added fields', two.replaceAll('\n', ' "192.0.2.7" rt=0.003\n')],
  ['vhost_combined', `shop.example:80 ${line(0, '/a')}Shop.example:443 ${line(1, '/b')}`],
  ['IPv6', two.replace('192.0.2.7', '2001:db8::7')],
  ['forwarded addresses', `192.0.2.8, ${line(0, '/a')}192.0.2.9 ${line(1, '/b')}`],
  ['the name of a client', two.replace('192.0.2.7', 'account7.example')],
  ['the prefix of Compose', two.replaceAll('192', 'web-1  | 192')],
  ['a command as the user agent', two.replace('curl/8', '() { :; }; curl x')],
  ['two time zones', line(1, '/b') + line(3_600, '/a').replace('+0100', '+0200')],
])('reads a log with %s', async (_, text) => {
  const { paths, summary } = await importLog(text, {}, { pieceLength: 1 });
  expect(paths).toEqual(['/a', '/b']);
  expect(summary).not.toMatch(/Not counted|Left out|192\.0|db8|account7/);
});

it.each([
  [' rt=0.002 msec=1773442803.100', ' rt=2.700 msec=1773442803.600', '0.9 /b, 3 /a', false],
  [' rt=0.002 urt="9.000"', ' request_time="1.700"', '0 /b, 2 /a', true],
  [' rt=0.002', ' rt=0.400', '0 /a, 0 /b', true],
  [' rt=2', ' rt=2700', '0 /a, 0 /b', true],
  ['', ' "agent rt=2.700 msec=1773442803.600 x"', '0 /a, 0 /b', true],
])('takes the starts of requests that ended with "%s" and "%s"', async (first, second, expected, warns) => {
  const { rows, summary } = await importLog(`${line(3, '/a').trim()}${first}\n${line(3, '/b').trim()}${second}\n`);
  expect(rows.map(({ time, path }) => `${time} ${path}`).join(', ')).toBe(expected);
  expect(summary.includes('too gently')).toBe(warns);
});

it.each([' host=NAME', ' rt=0.001 host="NAME:443" upstream_host=x.test'])('takes the host from "%s"', async (field) => {
  const lineTo = (host: string, path: string) => `${line(0, path).trim()}${field.replace('NAME', host)}\n`;
  const text = (lineTo('A.test', '/a') + lineTo('b.test', '/b')).replaceAll('curl/8', 'x host=c.test y');
  expect((await importLog(text, { host: ['a.test'] })).paths).toEqual(['/a']);
});

const clientLists = [
  '192.0.2.1',
  '192.0.2.1, 198.51.100.7',
  'unknown, 2001:db8::7',
  '-',
  '"192.0.2.1, 192.0.2.2"',
  '"-"',
];

it.each<readonly [string, (host: string, clients: string, path: string) => string]>([
  ['before the forwarded clients', (host, clients, path) => line(0, path).replace('192.0.2.7', `${host} ${clients}`)],
  ['before them and the proxy', (host, clients, path) => `${host}:443 ${clients} ${line(0, path)}`],
  ['before the proxy and them', (host, clients, path) => `${host} ${line(0, path).replace(' ', ` ${clients} `)}`],
  ['in the request line, after a server', (host, _, path) => `main.example:443 ${line(0, `http://${host}${path}`)}`],
  ['after the status, and after a server', (host, _, path) => `_ ${line(0, path).trim()} host=${host}\n`],
  ['in the request line', (host, _, path) => line(0, `http://${host}:8080${path}`)],
])('takes the busiest host %s', async (_, lineOf) => {
  const linesTo = (host: string, times: number): string =>
    many(times * clientLists.length, (n) =>
      lineOf(`${host}.example`, clientLists[n % clientLists.length]!, `/${host}/${n}`),
    );
  const text = linesTo('wiki', 1) + linesTo('shop', 2);
  const { paths, summary } = await importLog(text);
  expect(paths).toEqual(Array.from({ length: 12 }, (_, n) => `/shop/${n}`));
  expect(summary).toContain('also has requests to wiki.example');
  expect(summary).not.toMatch(/not sure|192\.0|db8|account7/);
  expect((await importLog(text, { host: ['wiki.example'] })).paths).toHaveLength(6);
});

it('names the servers that it adds up for one value of host=', async () => {
  const text = many(6, (n) => `${n % 2 ? 'shop' : 'wiki'}.example ${line(n, `/${n}`).trim()} host=web1\n`);
  expect((await importLog(text)).summary).toMatch(/not sure:[^]*shop\.example/);
  expect((await importLog(text, { source: ['shop.example'] })).paths).toEqual(['/1', '/3', '/5']);
});

it('leaves out a search for an open proxy without a doubt, and prints no odd host', async () => {
  const { paths, summary } = await importLog(
    line(0, 'http://proxy.example\\x1b[2J/') + many(200, (n) => line(n, `/${n}`)),
  );
  expect([paths.length, /not sure|\[2J/.test(summary)]).toEqual([200, false]);
});

it('does not stretch a log back to the start of a WebSocket', async () => {
  const { summary } = await importLog(`${two}${line(1, '/ws', 101).trim()} rt=600.000 msec=1773442801.000\n`);
  expect(summary).toContain('2 of 3 requests, at 1 a second');
});

it('counts the lines that it cannot read, and names the first', async () => {
  const text = `${two}\nnoise\n${line(2, '/c').replace('14/Mar', '31/Apr')}${line(3, '/d').slice(0, 60)}`;
  const { summary } = await importLog(text.replaceAll('\n', '\r\n'), {}, { pieceLength: 1 });
  expect(summary).toContain('3 of 5 lines cannot be read; the first is line 4 of a.log');
  for (const whole of [line(0, '/a'), `${JSON.stringify(entry(0, '/a'))}\n`])
    for (const cut of [25, 40, 50])
      expect((await importLog(whole.slice(cut) + whole)).summary).toContain(
        '1 of 2 lines cannot be read; the first is line 1',
      );
});

it('reads the same entries from every layout of JSON, however it arrives', async () => {
  const noise = fc.oneof(fc.jsonValue(), fc.string({ unit: fc.constantFrom('{', '}', '"', '\\', '\n  }', ']') }));
  await fc.assert(
    fc.asyncProperty(
      fc.array(noise, { minLength: 2, maxLength: 4 }),
      fc.nat(4),
      fc.integer({ min: 1, max: 900 }),
      async (payloads, indent, pieceLength) => {
        const entries = payloads
          .map((jsonPayload, n) => ({ ...entry(n / 10, `https://a.test/${n}`), jsonPayload }))
          .reverse();
        const json = (value: unknown): string => `${JSON.stringify(value, null, indent)}\n`;
        for (const text of [json(entries), entries.map(json).join(''), json(entries.slice(1)) + json([entries[0]])])
          expect((await importLog(text, {}, { pieceLength })).paths).toEqual(payloads.map((_, n) => `/${n}`));
      },
    ),
  );
});

it('reads an entry of a known shape as JSON.parse does, even a damaged one', () => {
  const texts = fc
    .tuple(fc.nat(599), fc.string(), fc.boolean(), fc.boolean(), fc.constantFrom('requests', 'requests', 'stdout'))
    .map(([status, path, cacheHit, cacheValidatedWithOriginServer, logName]) =>
      JSON.stringify({
        ...entry(status, `/${path}`, 'cloud_run_revision', { status, cacheHit, cacheValidatedWithOriginServer }),
        jsonPayload: { timestamp: path, httpRequest: [1, { status: 7 }], other: { type: null } },
        logName,
      }),
    );
  const parse = fieldParser(cloudKeys);
  fc.assert(
    fc.property(texts, fc.nat(400), fc.constantFrom('', '"', '\\', '0', '\t', '}'), (whole, at, damage) => {
      for (const text of [whole, whole.slice(0, at) + damage + whole.slice(at + 1)])
        expect(readCloudEntry(parse(text))).toEqual(readCloudEntry(orNull((): unknown => JSON.parse(text))));
      expect(parse(whole)).not.toHaveProperty('jsonPayload.other');
    }),
    { numRuns: 1_000 },
  );
});

it('refuses an array that is cut off anywhere, and counts a damaged entry', async () => {
  const text = JSON.stringify([entry(0, '/a'), entry(1, '/b'), entry(2, '/c')], null, 2);
  for (let end = text.indexOf('\n  },') + 4; end < text.length; end++)
    await expect(importLog(text.slice(0, end))).rejects.toThrow('is cut off');
  const { paths, summary } = await importLog(text.replace('"/b"', '"/b'));
  expect([paths, summary]).toEqual([['/a', '/c'], expect.stringContaining('the first is entry 2')]);
});

it.each([
  `curl http://a.test/ -d '\n${two}'`,
  `curl http://a.test/ -d '${line(0, '/a').trim()}'`,
  `${two}curl http://a.test/`,
  `curl http://a.test/ -d '\n${JSON.stringify(entry(0, '/a'))}\n'`,
  `openapi: 3.0.0\ninfo:\n  description: |\n    ${line(0, '/a')}`,
  JSON.stringify({ log: { entries: [entry(0, '/a'), two] } }, null, 2),
])('a file that only quotes a log is none: %#', (text) => {
  expect(detectLayout(text, file)).toBeNull();
});

it.each([
  ['AWS', 'https 2026-03-14T00:00:00.186641Z app/shop/50dc 192.0.2.7:2817 10.0.0.1:80 0.000 0.001 0.000 200 200 34'],
  ['Caddy', '{"level":"info","ts":1773446400.5,"logger":"http.log.access.log0","request":{"uri":"/"}}'],
  ['IIS', '#Software: Microsoft Internet Information Services 10.0\r\n#Fields: date time\r\n'],
  ['error log', '2026/03/14 00:00:00 [error] 7#7: *1 open() failed'],
  ['error log', '[Sat Mar 14 00:00:00.123456 2026] [core:error] [pid 7] AH00126'],
  ['--freshness', '[]\n'],
])('names the cause for another log: %s', (cause, text) => {
  expect(() => detectLayout(text, file)).toThrow(new RegExp(`${cause}.*make a CSV file`));
});

it.each([
  [{ lines: 1 }, two, 'more than 1 lines; import only'],
  [{ rows: 1 }, two, 'would have 2 requests'],
  [{ csvBytes: 30 }, two, 'GiB; choose a shorter time'],
  [{ hosts: 1 }, `a.test ${line(0, '/')}b.test ${line(0, '/')}`, 'hosts; choose one with --host'],
  [{ idsPerInstant: 1 }, JSON.stringify([entry(0, '/'), entry(0, '/')]), 'have the same timestamp'],
  [{}, two + 'x'.repeat(2 ** 20 + 1), 'line 3 is longer than 1 MiB'],
])('refuses a log beyond the limit %j', async (limits, text, message) => {
  await expect(importLog(text, {}, { limits })).rejects.toThrow(message);
});

const withNumbers = (...numbers: string[]): string =>
  numbers.map((each, n) => line(n, '/').replace('200 12', each)).join('');

it.each([
  [withNumbers('731 200 9', '444 200 9', '412 404 9'), /no status in 1 of 3 lines, such as 731.*sed -E/],
  [withNumbers('731 200 9 -', '868 200 9 ann'), /\( \[0-9-\]\+\)\{2\}/],
  [withNumbers('1731 200 9', '88 200 9'), /another field between the request and the status.*sed -E/],
  [withNumbers('0.123 200 9', '0.004 200 9'), /another field between the request and the status.*sed -E/],
  [two.replaceAll('] "', '] a.test "'), /access log, but .*real-traffic\.md/],
  [withNumbers('731 -', '868 -', '902 -'), /no status in 3 of 3 lines.*real-traffic\.md/],
  [`---\ninsertId: a\ntextPayload: ${line(0, '/')}`, /YAML from gcloud.*gcloud logging read .*--format=json/],
  [`${JSON.stringify({ log: line(0, '/'), stream: 'stdout' })}\n`, /docker logs CONTAINER/],
])('refuses a reading that makes no sense: %#', async (text, message) => {
  await expect(importLog(text)).rejects.toThrow(message);
});

it('takes the statuses that an application invents, and doubts lengths that look like statuses', async () => {
  const invented = await importLog(withNumbers('200 404', '999 200', '200 500', '470 200'));
  expect([invented.paths.length, invented.summary.includes('not sure')]).toEqual([4, false]);
  expect((await importLog(withNumbers('412 200 9', '404 200 9'))).summary).toMatch(/not sure:\n.*never 200.*sed -E/);
});

it('counts each request that syslog has folded into one line', async () => {
  const prefix = 'Mar 14 00:00:00 vm1 nginx: ';
  const { paths, summary } = await importLog(
    `${prefix}${line(0, '/a')}${prefix}message repeated 40 times: [ ${line(0, '/a').trim()}]
${prefix}${line(1, '/b')}Mar 14 00:00:01 vm1 last message repeated 2 times
${prefix}reloading\nMar 14 00:00:01 vm1 last message repeated 9 times
${prefix}${line(2, '/c').replace('curl/8', 'x: message repeated 9 times: [ x').trim()} []`,
  );
  expect(paths).toEqual([...Array<string>(41).fill('/a'), '/b', '/b', '/b', '/c']);
  expect(summary).toMatch(/ 44 {2}machine program client .*"user_agent"\n/);
});

it.each(['api-1  | {"item": 3}', 'check-1  | curl -s localhost'])('reads a log that also has %s', async (other) => {
  expect((await importLog(`${other}\nweb-1  | ${line(0, '/a')}`)).paths).toEqual(['/a']);
});
