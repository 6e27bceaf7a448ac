// A shop whose checkouts all update one row. The table `pages` says how long the query of each other page takes.
import { pbkdf2 } from 'node:crypto';
import { promisify } from 'node:util';
import express from 'express';
import pg from 'pg';

const { DATABASE_URL, PORT, SHARES_POOL, CHECKOUT_POOL = '40', LOCKS_ROW = 'true', HASH_ROUNDS } = process.env;

/** A lost connection fails its query, and must not end the process. */
const poolOf = (max) =>
  new pg.Pool({ connectionString: DATABASE_URL, max, idleTimeoutMillis: 0 }).on('error', () => {});
const pages = poolOf(40);
const checkouts = SHARES_POOL === 'true' ? pages : poolOf(Number(CHECKOUT_POOL));
/** The metrics must not wait in the queue that they describe. */
const statistics = poolOf(1);

const payment = 'SELECT pg_sleep(payment_seconds) FROM stock';

express()
  .get('/checkout', async (_request, response) => {
    if (HASH_ROUNDS) await promisify(pbkdf2)('password', 'salt', Number(HASH_ROUNDS), 32, 'sha256');
    // Both statements are one transaction, so the row stays locked during the payment.
    await checkouts.query(LOCKS_ROW === 'true' ? `UPDATE stock SET sold = sold + 1; ${payment}` : payment);
    response.json({ sold: true });
  })
  .get('/metrics', async (_request, response) => {
    const { rowCount } = await statistics.query("SELECT FROM pg_stat_activity WHERE wait_event_type = 'Lock'");
    const { user, system } = process.cpuUsage();
    response.type('text/plain').send(`process_cpu_seconds_total ${(user + system) / 1e6}
pool_waiting{pool="pages"} ${pages.waitingCount}
pool_waiting{pool="checkouts"} ${checkouts.waitingCount}
database_lock_waiting ${rowCount}
`);
  })
  .get('/:page', async ({ params }, response) => {
    const { rows } = await pages.query('SELECT name, pg_sleep(seconds) FROM pages WHERE name = $1', [params.page]);
    response.json(rows);
  })
  .listen(Number(PORT), '127.0.0.1');
