import { expect, it } from 'vitest';
import { exitCodeOf } from '../../../node/src/load/judge/exit-code.ts';
import { redirectList } from '../../../node/src/report/content/redirects.ts';
import { renderAs } from '../../../node/src/report/render.ts';
import { renderReport } from '../../../node/src/report/text/render-report.ts';
import { type Answers, get, page, post, redirect, reportOf, signInPage } from '../load/judge/responses/a-site.ts';

const signedOut: Answers = ({ path }) => (path.startsWith('/login') ? signInPage : redirect('/login?next=/tickets'));

it('each report names the path at which a step ended throughout, and the run passes', () => {
  const report = reportOf(signedOut, [get('/tickets')]);
  expect([exitCodeOf(report), report.responseChanges]).toEqual([0, undefined]);
  const inTerminal = [false, true].map((verbose) => renderReport(report, { color: false, width: 100, verbose }));
  for (const text of [...inTerminal, renderAs('html', report), renderAs('md', report)])
    expect(text).toMatch(/All successful requests of step .*tickets.* ended at \/login/);
});

it('a sign-in page comes first, and the pages after forms last', () => {
  const site: Answers = ({ method, path }) => {
    if (method === 'POST') return redirect(`${path}/done`);
    return path === '/old' ? redirect('/new') : path === '/tickets' ? redirect('/login') : page;
  };
  const forms = ['/add', '/edit', '/move', '/copy', '/drop'].map(post);
  const { items } = redirectList(reportOf(site, [...forms, get('/old'), get('/'), get('/tickets')]));
  expect(items.map((item) => item.replace(/.* ended at /, ''))).toEqual([
    '/login',
    '/new',
    '/add/done',
    '/edit/done',
    '/move/done',
    'and 2 more paths',
  ]);
});

it('a redirect that only corrects the path, or that few requests get, is not named', () => {
  const site: Answers = ({ path, number }) =>
    path === '/docs' ? redirect('/docs/') : path === '/offer' && number % 7 === 0 ? redirect('/sale') : page;
  expect(redirectList(reportOf(site, [get('/docs'), get('/offer')])).items).toEqual([]);
});

it('an address that occurs once is not named, because its words may be a token', () => {
  const site: Answers = ({ path, number }) =>
    path === '/offer' ? redirect(number === 0 ? '/confirm/bamotelusina' : '/sale') : page;
  const { bins } = reportOf(site, [get('/offer')]).scenarios[0]!.steps[0]!.responses!;
  expect(bins.map(({ address }) => address)).toEqual(['*', '/sale']);
});
