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
  (name, n) => withTail(n, `[${name}]`),
  (name, n) => `[${name}] ${line(n, `/${n}`)}`,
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
])('shows no user, address or header: %#', async (lineOf) => {
  const text = many(500, (n) => lineOf(n % 2 ? 'mary-jo' : 'ann-li', n));
  const { paths, summary } = await importLog(text);
  expect(paths).toHaveLength(500);
  expect(summary).not.toMatch(/mary|ann-|192/);
  await expect(importLog(text, { source: ['x'] })).rejects.toThrow(/source x; remove --source$/);
});

it('counts the values of a field that could be a user or a service', async () => {
  const text = many(6, (n) => withTail(n, n % 3 ? 'shop' : 'wiki'));
  expect(doubtsOf((await importLog(text)).summary)).toContain(
    '2 values of field 4 after the status, which are not shown',
  );
  expect((await importLog(text, { source: ['wiki'] })).paths).toEqual(['/0', '/3']);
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
