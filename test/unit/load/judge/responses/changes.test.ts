import { describe, expect, it } from 'vitest';
import { parse } from 'yaml';
import { exitCodeOf } from '../../../../../node/src/load/judge/exit-code.ts';
import { courseTexts, headlineOf } from '../../../../../node/src/load/judge/findings/headline.ts';
import { resultShape } from '../../../../../node/src/load/result/schema/result-shape.ts';
import {
  type Answers,
  apology,
  get,
  from,
  token,
  users,
  thinking,
  cookieOf,
  page,
  planText,
  post,
  redirect,
  reportOf,
  runText,
  signInPage,
  type Step,
  withPrinted,
} from './a-site.ts';

/** Sends every request from `ms` on to a sign-in page. */
const signedOut =
  (ms: number, location: () => string, right: Answers = () => page): Answers =>
  (request) =>
    /login|authorize/.test(request.path) ? signInPage : request.atMs >= ms ? redirect(location()) : right(request);

describe('responses that become something else', () => {
  const byId = get('/item/${iteration}');
  const ofNumber = (path: string): number => Number(/\d+/.exec(path)![0]);
  const search: Answers = ({ path }) => (ofNumber(path) % 4 === 0 ? { bytes: 2, ms: 30 } : page);
  const cases: Record<string, readonly [Answers, readonly Step[], RegExp]> = {
    'an apology': [
      from(8_000, apology),
      [get('/')],
      /^from 0:08, .* of step "\/" were far smaller and quicker: 49 B in 1.\d+ ms instead of 12.0 KB in [34]\d.\d ms; /,
    ],
    'empty pages for a while': [
      ({ atMs }) => (atMs >= 5_000 && atMs < 11_000 ? { ...apology, bytes: 0 } : page),
      [byId],
      /^from 0:05 to 0:11, .* 0 B in /,
    ],
    'an apology at first': [({ atMs }) => (atMs < 6_000 ? apology : page), [get('/')], /^from the start to 0:06, /],
    'an apology in waves': [
      ({ atMs }) => (atMs % 8_000 >= 4_000 ? apology : page),
      [get('/')],
      /^from 0:04 to 0:16, at times, /,
    ],
    'a page in place of a small document': [
      from(8_000, { ...apology, bytes: 9_000 }, { bytes: 300, ms: 40 }),
      [byId],
      /far larger and quicker: 9.00 KB in .* instead of 300 B/,
    ],
    'an apology among searches that may find nothing': [
      (request) => (request.atMs >= 8_000 ? apology : search(request)),
      [byId],
      /^from 0:08, .* 49 B in .*bodyBytes < 30 \|\| response.bodyBytes > 70/,
    ],
    'one server of three in maintenance': [
      ({ number }) => (number % 3 === 0 ? apology : page),
      [get('/')],
      /^from the start, 33.5 % of the responses/,
    ],
    'an apology of many sizes': [
      ({ atMs, number }) => (atMs >= 8_000 ? { ...apology, bytes: 100 + ((number * 37) % 900) } : page),
      [byId],
      /instead of 12.0 KB in 4\d.\d ms; .*'response.bodyBytes > 2000'/,
    ],
    'an apology among responses with status 304': [
      ({ atMs, number }) => (number % 3 === 0 ? { status: 304, ms: 1 } : atMs >= 8_000 ? apology : page),
      [get('/')],
      /'response.status == 304 \|\| response.bodyBytes > 70'/,
    ],
    'an apology from behind a distant proxy': [
      from(8_000, { ...apology, ms: 152 }, { ...page, ms: 190 }),
      [get('/')],
      /49 B/,
    ],
    'an error that takes the usual time': [from(8_000, { ...apology, ms: 40 }), [byId], /were far smaller: 49 B in 4/],
    'an error after a timeout, for a steady share': [
      ({ number }) => (number % 5 < 2 ? { ...apology, bytes: 3_000, ms: 600 } : page),
      [get('/')],
      /^from the start, 4[\d.]+ % of the responses .* far smaller and slower: 3.00 KB in 600 ms instead of 12.0 KB/,
    ],
    'an apology in place of status 201': [
      from(8_000, apology, { ...page, status: 201 }),
      [post('/orders')],
      /^from 0:08, .* 49 B .*'response.bodyBytes > 70'/,
    ],
    'empty pages among the answers to DELETE': [
      (request) => (request.method === 'GET' ? from(8_000, { ...apology, bytes: 0 })(request) : { status: 204, ms: 1 }),
      [get('/item/${iteration}', { method: '${iteration % 2 == 0 ? "GET" : "DELETE"}' })],
      /^from 0:08, (49|50|51)[\d.]* % .*'response.status == 204 \|\| response.bodyBytes > 0'/,
    ],
    'an apology for one of two routes': [
      (request) => (request.path.startsWith('/cart') ? from(8_000, apology)(request) : page),
      [get('/${iteration % 3 == 0 ? "cart" : "item"}/${iteration}')],
      /^from 0:08, .* 49 B /,
    ],
    'a sign-in page for the later rows of a file': [
      ({ path }) => (path === '/login' ? signInPage : path.startsWith('/account') ? redirect('/login') : page),
      [get('/${iteration > 80 ? "account" : "item"}/${iteration}')],
      /ended at \/login .*; to fail such responses, give/,
    ],
    'pages that all lead to the start page': [
      ({ path }) => (path === '/' ? signInPage : redirect('/')),
      [get('/orders'), get('/account')],
      /same page, \/; give a step that must not end there .* != "\/"' }, and one that must, .* == "\/"' }$/,
    ],
    'a larger page from one server of three': [
      ({ number }) => (number % 3 === 1 ? { ...apology, bytes: 6_000 } : { bytes: 400, ms: 100 }),
      [get('/')],
      /33.5 % .* far larger/,
    ],
    'a larger page soon after the start': [
      from(2_000, { ...apology, bytes: 6_000 }, { bytes: 400, ms: 100 }),
      [get('/')],
      /^from 0:02, .* far larger/,
    ],
    'the same path on another origin': [
      ({ atMs, text }) =>
        text.includes(':8443') ? signInPage : atMs >= 8_000 ? redirect('https://127.0.0.1:8443/orders') : page,
      [get('/orders')],
      /ended at https:\/\/127.0.0.1:8443\/orders /,
    ],
    'a sign-in page with the requested path at its end': [
      signedOut(8_000, () => '/login/orders'),
      [get('/orders')],
      /ended at \/login\/orders /,
    ],
    'a redirect that is not followed': [
      from(8_000, { ...redirect('/login'), isWrong: true }),
      [{ ...get('/'), followRedirects: false }],
      /^from 0:08, .* 0 B in /,
    ],
    'sessions that end': [
      signedOut(8_000, () => '/login?next=/'),
      [get('/orders')],
      /^from 0:08, .* of step "\/orders" ended at \/login \(3.00 KB\) instead of the requested address \(12.0 KB\); /,
    ],
    'a sign-in page as large as the right one': [
      signedOut(
        8_000,
        () => '/login',
        () => ({ ...page, bytes: 3_000 }),
      ),
      [get('/orders')],
      /ended at \/login \(3.00 KB\) instead of the requested address \(3.00 KB\)/,
    ],
    'a sign-in page with a token in its path': [
      signedOut(8_000, () => `/login/${token()};jsessionid=${token()}`),
      [get('/orders')],
      /ended at \/login\/\*\*\* \(/,
    ],
    'a sign-in page on another origin': [
      signedOut(8_000, () => `https://127.0.0.1:8443/${token()}/authorize?state=${token()}`),
      [byId],
      /ended at https:\/\/127.0.0.1:8443\/\*\*\*\/authorize \(/,
    ],
    'a form that is refused': [
      ({ atMs, method }) => (method === 'GET' ? page : atMs >= 8_000 ? { ...page, isWrong: true } : redirect('/list')),
      [post('/save')],
      /^from 0:08, .* ended at the requested address \(12.0 KB\) instead of \/list /,
    ],
    'a form that led to many pages': [
      signedOut(
        8_000,
        () => '/login',
        ({ method, number }) =>
          method === 'GET' ? page : redirect(`/wiki/${'abcdefghijklm'[number % 13]!}a${'nopqrst'[number % 7]!}`),
      ),
      [post('/save')],
      /^from 0:08, .* ended at \/login \(3.00 KB\) instead of various addresses/,
    ],
    'a journey that ends at one page': [
      signedOut(0, () => `/login/${token()}`),
      [get('/orders'), get('/account')],
      /^from the start, all requests of steps "\/orders" and "\/account" were redirected to the same page, \/login\/\*\*\*;/,
    ],
    'private pages behind a public one': [
      (request) => (request.path === '/' ? page : signedOut(0, () => '/login')(request)),
      [get('/'), get('/orders'), get('/account'), get('/cart')],
      /steps "\/orders", "\/account" and "\/cart" were redirected to the same page/,
    ],
    'a login that fails with status 200': [
      ({ path }) => (path === '/account' ? redirect('/login?from') : { ...signInPage, isWrong: path.includes('from') }),
      [get('/login'), post('/login'), get('/account')],
      /all requests of step "\/account" were redirected to the same page, \/login;/,
    ],
  };

  it.for(Object.entries(cases))(
    'tells %s, and prints an assertion that fails just those',
    ([, [site, steps, text]]) => {
      const { report } = runText(site, planText(steps));
      expect(courseTexts(report)).toEqual([expect.stringMatching(text)]);
      expect(headlineOf(report)).toMatchObject({ outcome: 'Failed', tone: 'bad' });
      expect([report.verdict.kind, exitCodeOf(report), report.totals.failedRequests]).toEqual(['valid', 99, 0]);
      expect(JSON.stringify(report)).not.toMatch(/[/=]9f[a-z\d]{8}/);
      expect(resultShape.parse(JSON.parse(JSON.stringify(report))).responseChanges).toEqual(report.responseChanges);

      const checked = runText(site, planText(withPrinted(steps, report)));
      expect(checked.wrong).toBeGreaterThan(0);
      expect(checked.report.totals.errors).toEqual({ assertion_failed: checked.wrong });
      expect(checked.report.responseChanges).toBeUndefined();
      expect(JSON.stringify(checked.report)).not.toMatch(/[/=]9f[a-z\d]{8}/);
    },
  );

  it.for([
    'an apology',
    'a page in place of a small document',
    'an error after a timeout, for a steady share',
    'a form that is refused',
    'the same path on another origin',
  ])('cannot know that %s is wrong, and also prints the assertion that passes only those', (name) => {
    const [site, [step]] = cases[name]!;
    const report = reportOf(site, [step!]);
    const { assertion, otherAssertion } = report.responseChanges![0]!;
    const [text] = courseTexts(report);
    expect(text).toMatch(/; if .* is right, give the step the assertion .*; if .* is, .*; if both are, /);
    expect([text!.includes(assertion), text!.includes(otherAssertion!)]).toEqual([true, true]);
    const checked = runText(site, planText([{ ...step, assertions: [parse(otherAssertion!)] }]));
    expect(checked.report.totals.errors).toEqual({ assertion_failed: checked.report.totals.requests - checked.wrong });
    expect(checked.report.responseChanges).toBeUndefined();
  });

  it('tells two different pages of one step', () => {
    const site: Answers = ({ atMs }) => (atMs < 8_000 ? page : atMs < 14_000 ? apology : { ...apology, bytes: 700 });
    expect(reportOf(site).responseChanges).toMatchObject([{ bytes: 700 }, { bytes: 49 }]);
  });

  it('tells the sign-in page of a server that knows no sessions once, although it is also smaller', () => {
    const site: Answers = ({ path, atMs }) =>
      path === '/login' ? { bytes: 900, ms: 1 } : atMs % 300 < 100 ? redirect('/login') : page;
    expect(courseTexts(reportOf(site, [get('/orders'), get('/account')]))).toEqual([
      expect.stringContaining('same page, /login'),
    ]);
  });

  it("tells sessions that end after each user's first visit", () => {
    const site: Answers = ({ path, text }) => {
      if (path === '/login') return signInPage;
      return cookieOf(text, 'seen') ? redirect('/login') : { ...page, headers: ['Set-Cookie: seen=1'] };
    };
    expect(reportOf(site, [thinking(get('/orders'))], users(20)).responseChanges).toMatchObject([
      { address: '/login' },
    ]);
  });

  it('tells many steps with one page in one sentence', () => {
    const steps = Array.from({ length: 12 }, (_, at) => get(`/${at}`));
    const report = reportOf(from(8_000, apology), steps);
    expect(report.responseChanges).toHaveLength(12);
    expect(courseTexts(report)).toEqual([expect.stringMatching(/ and 9 more were far smaller.* each of these steps/)]);
  });

  it('is not misled by a long round trip', () => {
    const changesWith = (ms: number) =>
      runText(from(8_000, { bytes: 2_000, ms }, { ...page, ms: 20 }), planText([get('/')]), 250).report.responseChanges;
    expect(changesWith(1)).toHaveLength(1);
    expect(changesWith(19)).toBeUndefined();
  });

  it('hides a word of a path that the run knows to be a secret', () => {
    const steps = [get('/orders', { headers: { Authorization: 'Bearer opensesame' } })];
    const { responseChanges } = reportOf(
      signedOut(8_000, () => '/login/opensesame'),
      steps,
    );
    expect(responseChanges).toMatchObject([{ address: '/login/***' }]);
  });

  it.for([
    [{ type: 'bodyContains', text: 'x' }, false, false],
    [{ type: 'expression', expect: 'size(response.body) >= 0' }, false, false],
    [{ type: 'expression', expect: 'response.path != "/other"' }, true, false],
    [{ type: 'statusCode', expected: 200 }, true, true],
    [{ type: 'responseTime', max: '5s' }, true, true],
  ] as const)('with the assertion %j, doubts sizes: %s, and addresses: %s', ([assertion, ofSizes, ofAddresses]) => {
    const doubts = (site: Answers) => 'responseChanges' in reportOf(site, [{ ...get('/'), assertions: [assertion] }]);
    expect([doubts(from(8_000, apology)), doubts(signedOut(8_000, () => '/login'))]).toEqual([ofSizes, ofAddresses]);
  });
});
