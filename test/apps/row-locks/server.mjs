// A shop whose checkouts all update one row. The table `pages` says how long the query of each other page takes.
import express from 'express';
import pg from 'pg';

const { DATABASE_URL, PORT, SHARES_POOL } = process.env;

/** A lost connection fails its query, and must not end the process. */
const poolOf = (max) =>
  new pg.Pool({ connectionString: DATABASE_URL, max, idleTimeoutMillis: 0 }).on('error', () => {});
const pages = poolOf(40);
const checkouts = SHARES_POOL === 'true' ? pages : poolOf(40);

express()
  .get('/checkout', async (_request, response) => {
    // Both statements are one transaction, so the row stays locked during the payment.
    await checkouts.query('UPDATE stock SET sold = sold + 1; SELECT pg_sleep(payment_seconds) FROM stock');
    response.json({ sold: true });
  })
  .get('/:page', async ({ params }, response) => {
    const { rows } = await pages.query('SELECT name, pg_sleep(seconds) FROM pages WHERE name = $1', [params.page]);
    response.json(rows);
  })
  .listen(Number(PORT), '127.0.0.1');
