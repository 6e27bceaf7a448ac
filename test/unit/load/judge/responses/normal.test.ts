import { describe, expect, it } from 'vitest';
import { headlineOf } from '../../../../../node/src/load/judge/findings/headline.ts';
import { type Answers, get, page, post, redirect, reportOf, from, token, users, thinking, cookieOf } from './a-site.ts';

describe('normal responses', () => {
  const html = ['Content-Type: text/html'];
  const cases: Record<string, readonly [Answers, readonly object[], object?]> = {
    'a somewhat smaller page that is no quicker': [from(8_000, { bytes: 2_000, ms: 40 }), [get('/')]],
    'rows that read items, and then ask for their headers': [
      ({ method }) => (method === 'GET' ? page : { bytes: 0, ms: 1 }),
      [get('/items/${iteration}', { method: '${iteration > 80 ? "HEAD" : "GET"}' })],
    ],
    'rows that read items, and then send forms that lead to a list': [
      ({ method, path }) => (method === 'POST' ? redirect('/list') : path === '/list' ? { bytes: 5_000 } : page),
      [get('/items/${iteration}', { method: '${iteration > 80 ? "POST" : "GET"}' })],
    ],
    'a queue that runs empty': [from(8_000, { status: 204, ms: 1 }), [get('/next')]],
    'items that are created, and then replaced': [
      from(8_000, { bytes: 11, ms: 1 }, { ...page, status: 201 }),
      [get('/items/${iteration % 80}', { method: 'PUT' })],
    ],
    'rows with articles, and then with icons': [
      ({ path }) => (path.startsWith('/icons') ? { bytes: 300, ms: 1 } : page),
      [get('/${iteration > 80 ? "icons" : "articles"}/${iteration}')],
    ],
    'a header that chooses the format': [
      ({ text }) => (text.includes('text/csv') ? { bytes: 900, ms: 1 } : page),
      [get('/report', { headers: { Accept: 'text/${iteration % 3 == 0 ? "csv" : "html"}' } })],
    ],
    'a request that waits for news, and often gets none': [
      ({ number }) => (number % 3 === 0 ? { bytes: 2, ms: 900 } : { bytes: 400, ms: 300 }),
      [get('/news')],
    ],
    'entrances to one page': [
      ({ path }) => (path === '/dashboard' ? page : redirect('/dashboard')),
      [get('/'), get('/login'), get('/index.html')],
    ],
    'links that change a cart, and lead back to it': [
      ({ path }) => (path === '/cart' ? page : redirect('/cart')),
      [get('/cart/add'), get('/cart/clear')],
    ],
    'searches, a third of which find nothing': [
      ({ number }) => (number % 3 === 0 ? { bytes: 400, ms: 1 } : page),
      [get('/search?q=${iteration}')],
    ],
    'users, a third of whom have an empty list': [
      ({ text }) => (Number(cookieOf(text, 'user')) % 3 === 0 ? { bytes: 52, ms: 1 } : page),
      [thinking(get('/inbox', { headers: { Cookie: 'user=${user}' } }))],
      users(9),
    ],
    'one small file that comes into demand': [
      ({ path }) => (path === '/file/hot' ? { bytes: 300, ms: 1 } : page),
      [get('/file/${iteration > 80 ? "hot" : string(iteration)}')],
    ],
    'carts that fill': [
      ({ text }) => {
        const items = Number(cookieOf(text, 'items') ?? 0);
        return { bytes: 130 + 900 * items, ms: 2 + 3 * items, headers: [`Set-Cookie: items=${(items + 1) % 8}`] };
      },
      [thinking(get('/cart'))],
      users(20),
    ],
    'status 304': [from(8_000, { status: 304, ms: 1 }), [get('/')]],
    'a queue that is often empty': [({ number }) => (number % 3 ? { status: 204, ms: 1 } : page), [get('/next')]],
    'documents in JSON from a CDN': [
      ({ path }) =>
        path.startsWith('/blob')
          ? { ...page, headers: ['Content-Type: application/json'] }
          : redirect(`https://127.0.0.1:8443/blob/${token()}`),
      [get('/manual'), get('/prices')],
    ],
    'a page that moves': [
      ({ atMs, path }) => (path === '/' ? redirect(atMs < 8_000 ? '/east/start' : '/west/start') : page),
      [get('/')],
    ],
    'a cache that compresses': [from(8_000, { bytes: 2_000, ms: 1, headers: ['Content-Encoding: gzip'] }), [get('/')]],
    'a job that is polled': [
      ({ atMs, number }) => (atMs > 8_000 && number % 9 > 0 ? { bytes: 200, ms: 1 } : page),
      [{ ...get('/job'), repeat: { until: 'size(response.body) > 200', every: '10ms', max: 100 } }],
    ],
    'single sign-on that leads back': [
      ({ atMs, path }) => {
        if (path === '/authorize') return redirect('https://127.0.0.1/orders/?code=1');
        return atMs < 8_000 || path.includes('code') ? page : redirect('https://127.0.0.1:8443/authorize');
      },
      [get('/orders')],
    ],
    'single sign-on, which each user sees once': [
      ({ path, text }) => {
        if (path === '/authorize') return { bytes: 900, ms: 2, headers: html };
        return cookieOf(text, 'known') ? page : redirect('https://127.0.0.1:8443/authorize', 'Set-Cookie: known=1');
      },
      [thinking(get('/orders'))],
      users(20),
    ],
    'a login form that each user gets once': [
      ({ path, text }) => {
        if (path !== '/login') return { bytes: path === '/form' ? 900 : 1_500, ms: 2, headers: html };
        return redirect(cookieOf(text, 'known') ? '/home' : '/form', 'Set-Cookie: known=1');
      },
      [thinking(get('/login'))],
      users(20),
    ],
    'downloads from a CDN that fails over': [
      ({ atMs, path }) =>
        path.startsWith('/blob')
          ? { ...page, headers: ['Content-Type: application/pdf'] }
          : redirect(`https://127.0.0.1:${atMs < 8_000 ? 8443 : 9443}/blob/${token()}`),
      [get('/manual'), get('/prices')],
    ],
    'forms that all lead back to one list': [
      ({ path }) => (path === '/list' ? { ...page, headers: html } : redirect('/list')),
      [get('/'), post('/add'), post('/edit'), post('/delete'), get('/list')],
    ],
    'a login and a logout': [
      ({ path }) => (['/', '/logout'].includes(path) ? redirect('/login') : page),
      [get('/'), get('/orders'), get('/logout')],
    ],
    'redirects to different products': [
      ({ path, number }) =>
        path.startsWith('/product')
          ? { bytes: 5_000 + 500 * (number % 17), headers: html }
          : redirect(`/product/${number}`),
      [get('/random'), get('/featured')],
    ],
    'redirects to pages that have only an id': [
      ({ path, number }) => (/\d/.test(path) ? page : redirect(`/${number}`)),
      [get('/random'), get('/featured')],
    ],
    'a language in front of each path': [
      ({ atMs, path }) => (atMs < 8_000 || path.startsWith('/en') ? page : redirect(`/en${path}/`)),
      [get('/orders'), get('/account')],
    ],
  };

  it.for(Object.entries(cases))('%s', ([, [site, steps, keys]]) => {
    const report = reportOf(site, steps, keys);
    expect(report.responseChanges).toBeUndefined();
    expect(report.scenarios[0]!.steps[0]!.responses!.bins).not.toEqual([]);
    expect(headlineOf(report)).toMatchObject({ outcome: 'Completed', tone: 'good' });
  });
});
