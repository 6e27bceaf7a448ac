import { expect, it } from 'vitest';
import { arrived, runAgainstShop, succeeded } from './run-against-shop.ts';

/**
 * Plans as users of the Rust tool write them: its spelling, its ways to do things, its ten kinds of tests. Each must do
 * what its author means.
 */
it.each([
  ['basic', { Health: 100 }, ['GET /health']],
  [
    'containers',
    { GET: 47, POST: 27, Delay: 18, Extraction: 8 },
    ['GET /echo', 'GET /echo?agent=tutti', 'GET /search?q=product', 'POST /echo'],
  ],
  [
    'ecommerce',
    { Browse: 63, 'Add to cart': 25, 'Quick look': 12 },
    ['GET /', 'GET /products/p-1', 'GET /products?limit=20', 'POST /cart', 'POST /login'],
  ],
  [
    'authenticated',
    { JWT: 63, 'API key': 29, 'OAuth refresh': 8 },
    ['GET /prices', 'GET /profile', 'POST /login', 'POST /refresh', 'PUT /profile'],
  ],
  [
    'data-driven',
    { 'CSV login': 55, 'JSON search': 45 },
    ['GET /profile', 'GET /search?q=Product%203', 'GET /search?q=Product%204', 'POST /login'],
  ],
  ['graphql', { 'Simple query': 47, Mutation: 53 }, ['POST /graphql']],
  ['large-payload', { Large: 55, 'With token': 45 }, ['POST /login', 'POST /uploads']],
  ['microservices', { Orders: 60, Inventory: 40 }, ['GET /stock/p-2', 'POST /orders', 'PUT /orders/ID']],
  ['spike', { 'Hot endpoint': 86, Writes: 9, Health: 5 }, ['GET /health', 'GET /products/p-1', 'POST /orders']],
  [
    'stress',
    { Reads: 74, Writes: 18, Deletes: 8 },
    ['DELETE /orders/ID', 'GET /products', 'POST /orders', 'PUT /orders/ID'],
  ],
])('a plan of the kind "%s" works', async (name, iterations, requests) => {
  const outcome = await runAgainstShop(`test/integration/examples/schema-1.0/${name}.yaml`);
  expect(succeeded(outcome)).toEqual(iterations);
  expect(arrived(outcome)).toEqual(requests);
});
