import { createServer } from 'node:http';
import { listener } from './http.ts';
import { serveLive } from './live.ts';
import { withMetrics } from './metrics.ts';
import { createShop } from './shop.ts';

/**
 * The target of the example plans: a small shop with the endpoints a load test meets in life. Fast (/products), by id
 * (/products/p-1), slow (/search), behind a login, failing now and then (/checkout). shop.ts and the files that it
 * imports have all of them. Keeps nothing on disk.
 *
 *   node examples/shop/server.ts [host:port]     (127.0.0.1:18080 unless given)
 */
const [host, port] = (process.argv[2] ?? '127.0.0.1:18080').split(':');
const server = createServer(withMetrics(listener(createShop(Math.random))));
serveLive(server);
server.on('error', (error) => {
  console.error(`shop: ${error.message}`);
  process.exit(1);
});
server.listen(Number(port), host, () => {
  const address = server.address();
  console.log(`shop: listening on http://${host}:${typeof address === 'object' ? address?.port : port}`);
});
process.on('disconnect', () => process.exit(0));
