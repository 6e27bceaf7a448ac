import pg from 'pg';
import type { Context } from 'tutti/code';

// Each generator opens up to five connections.
let pool: pg.Pool | undefined;

export async function findOrder({ url, id }: { url: string; id: number }, { record }: Context): Promise<unknown> {
  pool ??= new pg.Pool({ connectionString: url, max: 5, connectionTimeoutMillis: 5000, statement_timeout: 5000 });
  const { rows } = await pool.query('select id, status from orders where id = $1', [id]);
  record('orderFound', rows.length > 0);
  return rows[0];
}
