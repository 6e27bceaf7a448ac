import fc from 'fast-check';
import { expect, it } from 'vitest';
import { entry, importLog, line, many } from './logs.ts';

it('takes the busiest 15 minutes of any log, in the order of time and then of the lines', async () => {
  const second = fc.oneof(fc.nat(3_000), fc.constantFrom(0, 1, 899, 900, 901, 1_800));
  const lines = fc.array(fc.tuple(second, fc.nat(1_500)), { minLength: 1, maxLength: 120, size: 'max' });
  await fc.assert(
    fc.asyncProperty(lines, fc.constantFrom(2_000, 9_000, 50_000), async (given, runBytes) => {
      const requests = given.map(([at, length], n) => ({ at, path: `/${n}/${'x'.repeat(length)}` }));
      const sorted = requests.toSorted((a, b) => a.at - b.at);
      const windows = sorted.map((first) => sorted.filter(({ at }) => at >= first.at && at < first.at + 900));
      const best = windows.sort((a, b) => b.length - a.length)[0]!;
      const { rows } = await importLog(requests.map(({ at, path }) => line(at, path)).join(''), {}, { runBytes });
      expect(rows).toMatchObject(best.map(({ at, path }) => ({ time: String(at - best[0]!.at), path })));
    }),
    { numRuns: 50 },
  );
});

const hours = many(4, (n) => line(n * 3_600, `/${n}`));

it.each([
  [{ from: '2026-03-14T01:00', to: '2026-03-14 03:00:00' }, '/1 /2'],
  [{ from: '2026-03-14T01:00Z' }, '/2 /3'],
  [{ to: '14/Mar/2026:00:00:01 -0100' }, '/0 /1 /2'],
  [{ from: '1:00', to: '06:30+05:30' }, '/1'],
  [{ from: '2026-01-01', to: '2027-01-01' }, '/0 /1 /2 /3'],
])('%j takes %s, as do the times that it shows', async (options, paths) => {
  const first = await importLog(hours, options);
  const [, from = '', to = ''] = /from (\S+) to (\S+)\./.exec(first.summary)!;
  expect([first, await importLog(hours, { from, to })].map((each) => each.paths.join(' '))).toEqual([paths, paths]);
});

it.each([
  [{ from: '03/04/2026' }, '', 'is not a time'],
  [{ from: '2026-02-30' }, '', 'is not a time'],
  [{ from: '2:00', to: '1:00' }, '', 'must be later'],
  [{ from: '2026-03-15' }, '', 'the log goes from 2026-03-14T00:00:00+01:00 to 2026-03-14T03:00:01+01:00'],
  [{ from: '1:00' }, line(86_400, '/'), 'needs a date'],
  [{ from: '2026-03-14' }, line(86_400, '/'), 'longer than 86,400 seconds'],
  [{ from: '1:00' }, line(9_000, '/').replace('+0100', '+0200'), 'several time zones'],
  [{ host: ['a.test'] }, '', 'names no hosts'],
  [{ host: ['a.test'] }, `b.test ${line(0, '/')}`, 'choose one of b.test'],
])('refuses %j', async (options, more, message) => {
  await expect(importLog(hours + more, options)).rejects.toThrow(message);
});

it('shows the traffic, and the share and the rate of what it leaves out', async () => {
  const taken = line(0, '/') + line(0, '/') + line(1, '/gone', 499) + line(1, '/broken', 502, 'HEAD');
  const others =
    line(1, '/a.css?v=1') +
    line(1, '/live', 101) +
    line(1, '/', 444) +
    line(1, '/a\\x0Ab') +
    line(3, '/', 200, 'POST').repeat(2);
  const { paths, summary } = await importLog(taken + others);
  expect(paths).toEqual(['/', '/', '/gone', '/broken']);
  expect(summary).toMatch(/00:00:01\+01:00 +2.00 +2 +4.00 +█+\n.*00:00:02\+01:00 +0.00 +0 +0.00\n/);
  expect(summary).toMatch(
    /Left out: 60.0 % of the requests, at 1.5 a second:\n +2 +20.0 % +0.5\/s +with another method/,
  );
  expect((await importLog(taken + others, { static: true })).paths).toEqual([...paths, '/a.css?v=1']);
});

it('leaves out the lines with a credential, and only those', async () => {
  const harmless = ['/?q=password', '/?code=SUMMER', '/?key=name&token=', '/?token_type=bearer', '/?q=100%&author=x'];
  const secret =
    `/?a=1&access_token=abcd /?password=1 /?token=&token=abcd /?api%5Fkey=abcd /?user%5Bpassword%5D=x /a;jsessionid=1A2B
    /?X-Goog-Signature=0a1b /?key=AIzaSy0123456789abcdef /?t=eyJhbGc.eyJzdWI.c2ln /?next=%2Fa%3Ftoken%3Dabcd&b=% /?u=a%253Fpwd%253Dx
    /?feed=https%3A%2F%2Fa%3Ab%40a.test`.split(/\s+/);
  expect((await importLog([...secret, ...harmless].map((path) => line(0, path)).join(''))).paths).toEqual(harmless);
});

it.each([
  ['shop.example', 1],
  ['shop.a.run.app', 1],
  ['shop.a.run.app', 3],
])('counts a request once, with Cloud Run at %s and 1 of %i in the log of the load balancer', async (host, every) => {
  const seconds = [0, 0, 0, 1, 2, 2];
  const outer = seconds.filter((_, n) => n % every === 0).map((at) => entry(at, 'https://shop.example/shop/a'));
  const inner = seconds.map((at) => entry(at + 0.01, `https://${host}/a`, 'cloud_run_revision'));
  const own = seconds.map((at) => ({
    ...entry(at, `https://${host}/a`, 'cloud_run_revision'),
    logName: 'logs/stdout',
  }));
  const { paths, summary } = await importLog(JSON.stringify([...inner, ...outer, ...own, ...outer, ...inner.slice(2)]));
  expect(paths).toEqual(seconds.map(() => (every === 1 ? '/shop/a' : '/a')));
  expect(summary).toMatch(new RegExp(`has 6 of 6 requests[^]* ${outer.length + 4} duplicates[^]*in both logs`));
});

it('takes one host, and only the requests that passed the cache', async () => {
  const text = JSON.stringify([
    entry(0, 'https://b.test:8443?é'),
    entry(1, 'https://a.test/hit', undefined, { cacheHit: true }),
    entry(2, 'https://a.test/checked', undefined, { cacheHit: true, cacheValidatedWithOriginServer: true }),
    entry(3, 'https://user:word@a.test/x/../gone', undefined, { status: undefined }),
  ]);
  expect((await importLog(text)).paths).toEqual(['/checked', '/x/../gone']);
  expect((await importLog(text, { host: ['B.test'] })).paths).toEqual(['/?\\xC3\\xA9']);
});

it('finds the main routes of a large log, also those that begin late, and says how its data can travel', async () => {
  const word = (n: number): string => String(n).replace(/\d/g, (digit) => 'abcdefghij'[Number(digit)]!);
  const early = many(
    7_000,
    (n) => line(0, `/api/v1/orders/${n}?a=b`) + line(0, `/products/${word(n)}`) + line(0, `/${word(n)}`),
  );
  const { routes, summary } = await importLog(early + line(1, '/products/search').repeat(2_000));
  expect(routes).toHaveLength(21);
  expect(Object.fromEntries(routes.map(({ name, requests }) => [name, requests]))).toMatchObject({
    'GET /api/v1/orders/*': 7_000,
    'GET /products/*': 7_000,
    'GET /products/search': 2_000,
    'GET other paths': 7_000 - 17,
  });
  expect(summary).toMatch(/too large for Consul[^]*PLAN_DIR/);
});

it('leaves out credentials in JSON and in signed links', async () => {
  const json = (value: object) => `/graphql?variables=${encodeURIComponent(JSON.stringify(value))}`;
  const harmless = [json({ id: 'lamp', page: 2 }), '/shops?zip_code=48291'];
  const links = ['oobCode=Ab3d', 'hmac=ab12', '_wpnonce=ab12', 'verification_code=482913'].map((each) => `/a?${each}`);
  const all = [...harmless, json({ accessToken: 'Ab3dEf' }), json({ user: { password: 'x' } }), ...links];
  expect((await importLog(all.map((path) => line(0, path)).join(''))).paths).toEqual(harmless);
});

it('charts a peak of other methods outside the chosen time', async () => {
  const { summary } = await importLog(line(0, '/a') + line(7_200, '/b', 200, 'POST').repeat(3));
  expect(summary).toMatch(/ {2}2026-03-14T02:00:00\+01:00 +0.00 +0 +3.00\n/);
});

it.each([500, 503, 429, 499, 403])('chooses the busiest time without 404s, but with status %i', async (status) => {
  const peak = many(6, (n) => line(3_600 + n, '/peak', status)) + line(3_606, '/gone', 404);
  const text = many(4, (n) => line(n, '/quiet')) + peak + many(30, (n) => line(7_200 + n, '/probe', 404));
  const { paths, summary } = await importLog(text);
  expect(paths).toEqual([...Array<string>(6).fill('/peak'), '/gone']);
  const [, from = '', to = ''] = /404s.*--from (\S+) --to (\S+)/.exec(summary)!;
  expect((await importLog(text, { from, to })).paths).toHaveLength(30);
});

it('takes the busiest 404s of a log that has nothing else', async () => {
  expect((await importLog(line(0, '/a', 404) + line(7_200, '/b', 404).repeat(2))).paths).toEqual(['/b', '/b']);
});

it.each([
  [403, { statusDetails: 'denied_by_security_policy' }, false],
  [403, { statusDetails: 'body_denied_by_security_policy' }, false],
  [429, { statusDetails: 'throttled_by_security_policy' }, false],
  [403, { statusDetails: 'banned_by_security_policy' }, false],
  [302, { statusDetails: 'redirected_by_security_policy' }, false],
  [302, { statusDetails: 'handled_by_identity_aware_proxy' }, false],
  [403, { proxyStatus: 'error="http_request_error"; details="denied_by_authz_policy"' }, false],
  [403, { statusDetails: 'response_sent_by_backend' }, true],
  [429, { statusDetails: 'response_sent_by_backend' }, true],
  [502, { statusDetails: 'failed_to_pick_backend' }, true],
  [0, { statusDetails: 'client_disconnected_before_any_response' }, true],
])('status %i of a load balancer with %j is sent: %s', async (status, jsonPayload, isSent) => {
  const own = { ...entry(1, 'https://a.test/b', undefined, { status }), jsonPayload };
  const { paths, summary } = await importLog(JSON.stringify([entry(0, 'https://a.test/a'), own]));
  expect([paths.includes('/b'), summary.includes('answered itself')]).toEqual([isSent, !isSent]);
});

it('asks for a piece of the logged size, and leaves out one whose size is unknown', async () => {
  const piece = (path: string, more: object) => entry(0, `https://a.test/${path}`, undefined, { status: 206, ...more });
  const { rows, summary } = await importLog(JSON.stringify([piece('a', { responseSize: '4096' }), piece('b', {})]));
  expect(rows).toMatchObject([{ path: '/a', range: '0-4095' }]);
  expect(summary).toMatch(/1 .* for a piece of a file/);
});

it('gives each route of an API a row, but not each item or folder', async () => {
  const words = 'ant bee cat dog eel fox gnu hen jay koi owl pig ram yak'.split(' ');
  const namesOf = async (paths: readonly string[]): Promise<string[]> =>
    (await importLog(paths.map((path) => line(0, path)).join(''))).routes.map(({ name }) => name.slice(4)).sort();
  const route = fc.tuple(
    fc.constantFrom('/api/v1', '/api/v2/users/*', '/shop/*/carts/*/items/*'),
    fc.constantFrom(...words),
  );
  await fc.assert(
    fc.asyncProperty(
      fc.uniqueArray(
        route.map((parts) => parts.join('/')),
        { minLength: 1, maxLength: 20, size: 'max' },
      ),
      async (routes) => {
        const paths = routes.flatMap((each, at) =>
          Array.from({ length: at === 0 ? 200 : 3 }, (_, n) => each.replaceAll('*', `${n}`)),
        );
        expect(await namesOf(paths)).toEqual(routes.toSorted());
      },
    ),
    { numRuns: 30 },
  );
  const flat = words.map((word) => `/store/${word}`);
  expect(await namesOf([...flat, ...flat, ...flat, ...Array<string>(200).fill(flat[0]!)])).toEqual(flat);
  expect(await namesOf(['/a/b/7/c/x.html', '/a/b/8/c/y.html'])).toEqual(['/a/b/*/c/**']);
  expect(await namesOf(flat)).toEqual(['/store/*']);
  expect(await namesOf(['/a/b/c/d/e', '/a/b/c/d/f/g', '/a/b/c/d'])).toEqual(['/a/b/c/d', '/a/b/c/d/**']);
});
