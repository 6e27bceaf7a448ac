import fc from 'fast-check';
import { expect, it } from 'vitest';
import { LineFormats } from '../../../node/src/import/log/line-format.ts';
import { readServerLine } from '../../../node/src/import/log/server-line.ts';
import { entry, importLog, line, many } from './logs.ts';

const withTail = (n: number, tail: string): string => `${line(n, `/${n}`).trim()} ${tail}\n`;
const doubtsOf = (summary: string): string => /is not sure:\n((?: .*\n)+)/.exec(summary)?.[1] ?? '';

it('names the fields of each format, and imports them all', async () => {
  const { paths, summary } = await importLog(
    `web-1 | ${line(0, '/0')}${withTail(1, '0.2 rt=0.001 - [a-b] 192.0.2.1:80, 192.0.2.2:80 "x"')}${line(2, '/2').replace(' "-" "curl/8"', '')}`,
  );
  const common = 'client ident user [time] "request" status bytes';
  expect(paths).toHaveLength(3);
  expect(summary).toContain(`The lines were read as:
  1  container ${common} "referer" "user_agent"
  1  ${common} "referer" "user_agent" number rt= - [word] address "text"
  1  ${common}\n`);
});

it.each<(name: string, n: number) => string>([
  (name, n) => withTail(n, `service=${name}, x=1`),
  (name, n) => withTail(n, `upstream_name="${name}"`),
  (name, n) => `[${name}] ${line(n, `/${n}`)}`,
  (name, n) => `(${name}) ${line(n, `/${n}`)}`,
  (name, n) => `${name}: ${line(n, `/${n}`)}`,
  (name, n) => `app=${name} ${line(n, `/${n}`)}`,
])('names two sources, keeps both, and lets --source choose: %#', async (lineOf) => {
  const text = many(6, (n) => lineOf(n % 3 ? 'shop-web' : 'wiki-web', n));
  const { paths, summary } = await importLog(text);
  expect([paths.length, doubtsOf(summary)]).toEqual([
    6,
    expect.stringMatching(/shop-web, wiki-web.*--source shop-web/),
  ]);
  const chosen = await importLog(text, { source: ['wiki-web'] });
  expect([chosen.paths, doubtsOf(chosen.summary)]).toEqual([['/0', '/3'], '']);
  expect(doubtsOf((await importLog(text, { source: ['wiki-web', 'shop-web'] })).summary)).toBe('');
  await expect(importLog(text, { source: ['shop-web', 'wik'] })).rejects.toThrow(
    'source wik; choose one of shop-web, wiki-web',
  );
});

it.each<(who: string, n: number) => string>([
  (who, n) => line(n, `/${n}`).replace('account7', who),
  (who, n) => line(n, `/${n}`).replace('account7', `Dr ${who} Jr`),
  (who, n) => line(n, `/${n}`).replace('192.0.2.7', `${who}.example.com`),
  (who, n) => line(n, `/${n}`).replace('192.0.2.7 - account7', `${who} 192.0.2.7`),
  (who, n) => `web | ${who} ${line(n, `/${n}`).replace('account7', who)}`,
  (who, n) => `"${who} x" ${line(n, `/${n}`)}`,
  (who, n) => `user=${who} ${line(n, `/${n}`)}`,
  (who, n) => withTail(n, `[${who}] app=${who}`).replace('account7', who),
  (who, n) => withTail(n, `${who} ${who}@example.com [${who}@example.com] app_user=${who} login=${who}`),
  (who, n) => withTail(n, `"a\\" "b [${who}] service=${who} c"`),
  (who, n) => withTail(n, `upstream=${who}-192-0-2-7 [192.0.2.${n % 2}]`),
  (who, n) => withTail(n, `${who}.li ${who}.van.smith ${who}.dip0.example.com [${who}] "${who}.example.com"`),
  (who, n) => `web | ${who}.li ${line(n, `/${n}`)}`,
  (who, n) => `web | ${who}.smith ${line(n, `/${n}`)}`,
  (who, n) => line(n, `/${n}`).replace('account7', `${who}.van.smith x`),
  (who, n) => `<190>1 2026-03-01T18:00:00Z vm1 web 12 - - ${line(n, `/${n}`).replace('192.0.2.7', `${who}.a.com`)}`,
])('shows no user, address or header: %#', async (lineOf) => {
  const text = many(500, (n) => lineOf(n % 2 ? 'mary-jo' : 'ann-li', n));
  const { paths, summary } = await importLog(text);
  expect(paths).toHaveLength(500);
  expect(summary).not.toMatch(/mary|ann-|192/);
  await expect(importLog(text, { source: ['x'] })).rejects.toThrow(/source x; remove --source$/);
});

it.each(['NAME', 'NAME.example.com', '[NAME-web]'])('counts the values of %s, which could be users', async (field) => {
  const text = many(6, (n) => withTail(n, field.replace('NAME', n % 3 ? 'shop' : 'wiki')));
  expect(doubtsOf((await importLog(text)).summary)).toContain(
    '2 values of field 4 after the status, which are not shown',
  );
  const source = [field.replace('NAME', 'wiki').replace(/[[\]]/g, '')];
  expect((await importLog(text, { source })).paths).toEqual(['/0', '/3']);
});

it('shows a service in brackets that has a namespace and a port', async () => {
  const text = many(6, (n) => withTail(n, n % 3 ? '[prod-shop-80]' : '[prod-wiki-http]'));
  expect(doubtsOf((await importLog(text)).summary)).toContain('prod-shop-80, prod-wiki-http');
});

const twoServices = (prefix: (name: string) => string, client = '192.0.2.7'): string =>
  many(
    6,
    (n) => prefix(n % 3 ? 'shop' : 'wiki') + line(n, `/${n}`).replace('192.0.2.7', client.replace('#', `${n % 2}`)),
  );

it.each([
  '<190>Mar  1 18:00:00',
  'Sun 2026-03-01 18:00:00 UTC',
  'Sun 2026-03-01 18:00:00 +03',
  'mar 01 18:00:00',
  'janv. 05 18:00:00.123456',
  'Mar  1 2026 18:00:00',
  '2026/03/01 18:00:00',
  '1772388000.123456',
  '[ 1234.567890]',
])('reads syslog with the time %s like any other, whatever the client is', async (time) => {
  for (const client of ['192.0.2.7', '2001:db8:0:1:2:3:4:#', 'pc#.corp.example.com', '']) {
    const [usual, other] = await Promise.all(
      ['Mar 01 18:00:00', time].map((each) => importLog(twoServices((name) => `${each} vm1 ${name}[12]: `, client))),
    );
    expect(other!.summary).toBe(usual!.summary);
    expect(doubtsOf(other!.summary)).toMatch(/^ +The plan adds up shop, wiki \(program\).*\n$/);
    expect(other!.summary).not.toMatch(/corp|db8/);
  }
});

it.each<[(name: string) => string, string?]>([
  [(name) => `day 60 of 2026, 18:00:00 o'clock vm1 ${name}[12]: `],
  [(name) => `03-01 18:00:00 ${name} `],
  [(name) => `<190>1 2026-03-01T18:00:00Z 10.0.0.1 ${name} 12 - - `],
  [(name) => `ip-10-0-0-1 ${name} `],
  [(name) => `${name}\t`, ''],
  [(name) => `pod-7d9f8b6c5-x2x4z ${name} `, ''],
])('finds the services behind an unknown prefix, or before an empty client: %#', async (prefix, client) => {
  const text = twoServices(prefix, client);
  const { paths, summary } = await importLog(text);
  expect([paths.length, doubtsOf(summary)]).toEqual([6, expect.stringContaining('The plan adds up')]);
  expect((await importLog(text, { source: ['wiki'] })).paths).toEqual(['/0', '/3']);
});

it('says once that a pod and its container divide the lines alike', async () => {
  const { summary } = await importLog(twoServices((name) => `[pod/${name}-7d9f8b6c5-x2x4z/${name}] `));
  expect(doubtsOf(summary).match(/adds up/g)).toHaveLength(1);
});

it.each([
  ['mary.smith', 'ann.jones2', '-'],
  ['mary.li', 'ann.wu', 'mary.dev'],
  ['mary', 'ann', 'mary7'],
])('does not show %s as a host, and says how to take all lines', async (...names) => {
  const text = many(9, (n) => `${names[n % 3]!} ${line(n, `/${n}`)}`);
  const { paths, summary } = await importLog(text);
  expect([paths.length, doubtsOf(summary)]).toEqual([3, expect.stringMatching(/could be users.*sed .* a\.log/)]);
  expect(summary).not.toMatch(/mary|ann\b/);
  await expect(importLog(text, { host: ['x'] })).rejects.toThrow(/has the host x; [^,]*could be users$/);
  const chosen = await importLog(text, { host: [names[1]] });
  expect([chosen.paths, doubtsOf(chosen.summary)]).toEqual([['/1', '/4', '/7'], '']);
  expect(chosen.summary).not.toContain('mary');
});

it.each([
  ['shop.de:443', 'wiki.de:443'],
  ['www.shop.de', 'wiki.de'],
  ['shop.com', 'wiki.org'],
])('shows %s and %s as hosts', async (shop, wiki) => {
  const { summary } = await importLog(twoServices((name) => `${name === 'shop' ? shop : wiki} `));
  expect([doubtsOf(summary), summary]).toEqual(['', expect.stringContaining('also has requests to wiki.')]);
});

it.each<(name: string, n: number) => string>([
  (name, n) => withTail(n, `"${name}.example.com"`),
  (name, n) => withTail(n, `"192.0.2.9" "${name}",`),
  (name, n) => withTail(n, `12 "${name}@docker" "http://172.18.0.${name.charCodeAt(0)}:80" 3ms`),
  (name, n) => line(n, `/${n}`).replace('"-" "curl/8"', `"${name}.de"`),
  (name, n) => line(n, `/${n}`).replace('"-"', `"${name}.de" "-"`),
  (name, n) => `"${name}.de" ${line(n, `/${n}`)}`,
])('says that a quoted field divides the lines, but takes it for no source: %#', async (lineOf) => {
  const text = many(600, (n) => lineOf(n % 3 ? 'shop' : n < 300 ? 'wiki' : 'blog', n));
  const { paths, summary } = await importLog(text);
  expect([paths.length, doubtsOf(summary)]).toEqual([600, expect.stringMatching(/^.* 3 values .*host=\$host.*\n$/)]);
  expect(summary).not.toMatch(/shop|wiki/);
  for (const name of ['wiki', 'wiki.de', 'wiki.example.com'])
    await expect(importLog(text, { source: [name] })).rejects.toThrow('remove --source');
});

it.each([
  ['"a.example.com" "a.app"', '"b.example.com" "b.app"'],
  ['"https://a.example.com/"', '"https://b.example.com/"'],
  ['"curl"', '"okhttp"'],
  ['"-" "x" "-" "curl/8.1"', '"-" "x" "-" "okhttp/4.9"'],
  ['"-" "x" "192.0.2.1"', '"-" "x" "192.0.2.2, 192.0.2.3"'],
  ['"-" "x" "fe80::1"', '"-" "x" "fe80::2"'],
  ['"-" "x" "unknown"', '"-" "x" "localhost"', ...Array<string>(4).fill('"-" "x" "-"')],
  ['"-" "x" "a.example.com" host=a.example.com', '"-" "x" "b.example.com" host=b.example.com'],
])('has no doubt about %s and %s', async (...tails) => {
  const text = many(600, (n) => line(n, `/${n}`).replace('"-" "curl/8"', tails[n % tails.length]!));
  expect(doubtsOf((await importLog(text)).summary)).toBe('');
});

const advisedSources = (text: string): string[] => [...text.matchAll(/--source (\S+)/g)].map(([, name]) => name!);

it.each([
  ['srv1 | ', 'srv2 | '],
  ['shop.example:443 ', 'shop.example:8080 '],
])('doubts "%s" and "%s" if the second repeats a part of the first', async (proxy, backend) => {
  const text = many(90, (n) => proxy + line(n, `/${n}`) + (n % 4 ? '' : backend + line(n, `/${n}`)));
  const { paths, summary } = await importLog(text);
  expect([paths.length, doubtsOf(summary)]).toEqual([113, expect.stringContaining('twice')]);
  const chosen = await importLog(text, { source: advisedSources(doubtsOf(summary)) });
  expect([chosen.paths.length, doubtsOf(chosen.summary)]).toEqual([90, '']);
});

it('adds up the ports of a host without a doubt', async () => {
  const { paths, summary } = await importLog(twoServices((name) => `a.example:${name === 'shop' ? 443 : 80} `));
  expect([paths.length, doubtsOf(summary), summary.includes('Sources')]).toEqual([6, '', false]);
});

it('names the file that repeats another, and advises no --source where there is none', async () => {
  const [all, some] = [90, 20].map((count) => many(count, (n) => line(n, `/${n}`))) as [string, string];
  const { paths, summary } = await importLog([some, all]);
  expect([paths.length, doubtsOf(summary)]).toEqual([110, expect.stringMatching(/twice.*without a\.log\n$/)]);
  expect(doubtsOf((await importLog(all + all)).summary)).toMatch(/^(?!.*--source).*twice/);
});

it('advises the sources that take all lines of the backends', async () => {
  const text = many(30, (n) => `edge | ${line(n, `/${n}`)}${n % 3 ? 'shop' : 'wiki'} | ${line(n, `/${n}`)}`);
  const [advice] = /30 lines of shop, wiki.*/.exec((await importLog(text)).summary)!;
  expect((await importLog(text, { source: advisedSources(advice) })).paths).toHaveLength(30);
});

it('takes no field with many values for a source, but finds a wanted one among thousands', async () => {
  const text = many(3_000, (n) => withTail(n % 60, `[req-x${n}] service=team-${n}`));
  const { summary } = await importLog(text);
  expect([summary.includes('req-x'), summary.includes('service: team-0')]).toEqual([false, true]);
  expect((await importLog(text, { source: ['team-2999'] })).paths).toEqual(['/59']);
});

it('counts a request once behind a proxy, and adds up replicas under any names', async () => {
  const traffic = fc.record({
    requests: fc.integer({ min: 30, max: 9_000 }),
    seconds: fc.integer({ min: 1, max: 800 }),
    /** Each path comes once, or there are only a few. */
    paths: fc.constantFrom(Infinity, 1, 3, 7),
    replicas: fc.constantFrom(['app-1', 'app-2'], ['blue', 'green']),
    hasProxy: fc.boolean(),
  });
  await fc.assert(
    fc.asyncProperty(traffic, async ({ requests, seconds, paths, replicas, hasProxy }) => {
      const text = many(requests, (n) => {
        const [at, path] = [Math.floor((n / requests) * seconds), `/${n % paths}`];
        return `${replicas[n % 2]!} | ${line(at, path)}${hasProxy ? `edge-1 | ${line(at + (n % 2), path)}` : ''}`;
      });
      const { rows, summary } = await importLog(text, {}, { runBytes: 1_000_000 });
      if (hasProxy && paths < Infinity && rows.length !== requests)
        expect(doubtsOf(summary)).toContain('--source edge');
      else expect(rows).toHaveLength(requests);
      if (paths === Infinity) expect(doubtsOf(summary) === '').toBe(hasProxy || replicas[0] === 'app-1');
    }),
    { numRuns: 25 },
  );
});

it('keeps a backend that also gets requests of its own, and both sources if the user names them', async () => {
  const both = many(20, (n) => `edge | ${line(n, `/${n}`)}app | ${line(n, `/${n}`)}`);
  const direct = many(40, (n) => `app | ${line(n, '/jobs')}`);
  expect((await importLog(both + direct)).paths).toHaveLength(60);
  const unsure = await importLog(both + direct + many(4, (n) => `edge | ${line(n, `/own/${n}`)}`));
  expect([unsure.paths.length, doubtsOf(unsure.summary)]).toEqual([84, expect.stringContaining('twice')]);
  const named = await importLog(both, { source: ['edge', 'app'] });
  expect([named.paths.length, doubtsOf(named.summary)]).toEqual([40, expect.stringContaining('twice')]);
});

it('takes a redirect to HTTPS for no second line of a request', async () => {
  expect(doubtsOf((await importLog(many(9, (n) => line(n, `/${n}`, 301) + line(n, `/${n}`)))).summary)).toBe('');
});

it.each([
  ['machines before the client', (n: number) => `web${n % 2} `],
  ['a host in only some lines', (n: number) => (n % 2 ? 'shop.example:443 ' : '')],
])('keeps to one host with %s, and says how to add them up', async (_, prefix) => {
  const text = many(6, (n) => prefix(n) + line(n, `/${n}`));
  const { paths, summary } = await importLog(text);
  const source = [...doubtsOf(summary).matchAll(/--source (\S+)/g)].map(([, name]) => name!);
  expect([paths.length, (await importLog(text, { source })).paths.length]).toEqual([3, 6]);
});

it('lets --host choose a host behind a prefix', async () => {
  const text = many(4, (n) => `web-1 | ${n % 2 ? 'a' : 'b'}.example:443 ${line(n, `/${n}`)}`);
  expect((await importLog(text, { host: ['a.example'] })).paths).toEqual(['/1', '/3']);
});

it('names the backend services of a load balancer', async () => {
  const entries = ['shop', 'api', 'shop'].map((name, n) => ({
    ...entry(n, `https://a.test/${n}`),
    resource: { type: 'http_load_balancer', labels: { backend_service_name: name } },
  }));
  expect(doubtsOf((await importLog(JSON.stringify(entries))).summary)).toContain('shop, api (service)');
  expect((await importLog(JSON.stringify(entries), { source: ['api'] })).paths).toEqual(['/1']);
});

it('reads a line in the same way once its format has a pattern', () => {
  const parts = ['a-b', '1', '-', ',', ':', '"', '\\', '[', ']', '=', 'pod=', 'rt=0.900', 'host=', ' ', '\t'];
  const field = fc.oneof(
    fc.constantFrom('12', '"x y"', '[a-b]', 'pod=a-b', 'host="a.test"', 'a.test', '1, 2'),
    fc.string({ unit: fc.constantFrom(...parts), maxLength: 4 }),
  );
  fc.assert(
    fc.property(fc.array(field, { minLength: 1, maxLength: 4 }), fc.nat(3), field, (fields, at, other) => {
      const [usual, changed] = [fields, fields.with(at % fields.length, other)].map((each) =>
        withTail(0, each.join(' ')).slice(0, -1),
      );
      const [fresh, trained] = [new LineFormats(), new LineFormats()];
      for (let count = 0; count < 200; count++) readServerLine(usual!, trained, false);
      readServerLine(usual!, fresh, false);
      expect(readServerLine(changed!, trained, false)).toEqual(readServerLine(changed!, fresh, false));
      expect(trained.all.map(({ text }) => text)).toEqual(fresh.all.map(({ text }) => text));
    }),
    { numRuns: 600 },
  );
});
