import { expect, it } from 'vitest';
import { arrived, runAgainstShop, succeeded } from './run-against-shop.ts';
import { variants } from '../../support/depth.ts';

/**
 * Plans as users of the Rust tool write them: its spelling, its ways to do things, its ten kinds of tests. Each must do
 * what its author means.
 */
it.each(
  variants(
    [
      ['basic', { Health: 100 }, ['GET /health']],
      [
        'containers',
        { GET: 40, POST: 30, Delay: 20, Extraction: 10 },
        ['GET /echo', 'GET /echo?agent=tutti', 'GET /search?q=product', 'POST /echo'],
      ],
      [
        'ecommerce',
        { Browse: 60, 'Add to cart': 25, 'Quick look': 15 },
        ['GET /', 'GET /products/p-1', 'GET /products?limit=20', 'POST /cart', 'POST /login'],
      ],
      [
        'authenticated',
        { JWT: 60, 'API key': 30, 'OAuth refresh': 10 },
        ['GET /prices', 'GET /profile', 'POST /login', 'POST /refresh', 'PUT /profile'],
      ],
      [
        'data-driven',
        { 'CSV login': 50, 'JSON search': 50 },
        ['GET /profile', 'GET /search?q=Product%203', 'GET /search?q=Product%204', 'POST /login'],
      ],
      ['graphql', { 'Simple query': 40, Mutation: 60 }, ['POST /graphql']],
      ['large-payload', { Large: 50, 'With token': 50 }, ['POST /login', 'POST /uploads']],
      ['microservices', { Orders: 55, Inventory: 45 }, ['GET /stock/p-2', 'POST /orders', 'PUT /orders/ID']],
      ['spike', { 'Hot endpoint': 80, Writes: 15, Health: 5 }, ['GET /health', 'GET /products/p-1', 'POST /orders']],
      [
        'stress',
        { Reads: 70, Writes: 20, Deletes: 10 },
        ['DELETE /orders/ID', 'GET /products', 'POST /orders', 'PUT /orders/ID'],
      ],
    ],
    3,
  ),
)('a plan of the kind "%s" works', async (name, iterations, requests) => {
  const outcome = await runAgainstShop(`test/integration/examples/schema-1.0/${name}.yaml`);
  expect(succeeded(outcome)).toEqual(iterations);
  expect(arrived(outcome)).toEqual(requests);
});
