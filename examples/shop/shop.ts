import { accounts } from './accounts.ts';
import { catalogue } from './catalogue.ts';
import { exportJobs } from './exports.ts';
import { graphql } from './graphql.ts';
import type { Answer, Routes, ShopRequest } from './http.ts';
import { orders } from './orders.ts';
import { pages } from './pages.ts';

/** Creates a shop, and returns the function that answers its requests. `random` decides which checkouts fail, and how long exports take. */
export function createShop(random: () => number): (request: ShopRequest) => Answer {
  const requests: Record<string, number> = {};
  const routes: Routes = {
    'GET /health': () => ({ status: 200, body: { status: 'ok' } }),
    // How many requests each route has received, to compare with a result.
    'GET /stats': () => ({ status: 200, body: requests }),
    // What arrived, for those who want to see what a plan sends.
    'GET /echo': echo,
    'POST /echo': echo,
    'POST /uploads': ({ text }) => ({ status: 201, body: { bytes: Buffer.byteLength(text) } }),
    ...accounts(),
    ...catalogue(random),
    ...orders(random),
    ...exportJobs(random),
    ...pages(),
    ...graphql,
    'POST /chat': chat,
  };
  return (request) => {
    const { method, url } = request;
    const withId = url.pathname.replace(/^(\/[^/]+)\/[^/]+$/, '$1/:id');
    const route = [`${method} ${url.pathname}`, `${method} ${withId}`].find((name) => name in routes);
    if (route === undefined) return { status: 404, body: { error: `nothing at ${method} ${url.pathname}` } };
    requests[route] = (requests[route] ?? 0) + 1;
    return routes[route]!(request);
  };
}

/** Answers as the API of a language model does: word by word, then with the tokens that it has used. */
function chat({ fields }: ShopRequest): Answer {
  if (fields['stream'] !== true) return { status: 400, body: { error: 'only streams are supported' } };
  const words = 'The desk lamp is in stock, and ships within two days.'.split(/(?= )/);
  const chunks = [
    { choices: [{ delta: { role: 'assistant', content: '' } }] },
    ...words.map((content) => ({ choices: [{ delta: { content } }] })),
    { choices: [], usage: { completion_tokens: words.length } },
  ];
  return { status: 200, delayMs: 150, events: [...chunks.map((chunk) => JSON.stringify(chunk)), '[DONE]'] };
}

function echo({ method, url, rawHeaders, fields }: ShopRequest): Answer {
  const headers = rawHeaders.flatMap((name, at) => (at % 2 === 0 ? [[name, rawHeaders[at + 1]]] : []));
  const query = Object.fromEntries(url.searchParams);
  return { status: 200, body: { method, query, headers: Object.fromEntries(headers) as object, fields } };
}
