import type { Client, QueryConfig } from 'pg';
import { TuttiError } from '../../../lib/errors.ts';
import type { NodeId } from '../../raft/types.ts';
import { diskFullError } from '../disk/disk-errors.ts';
import type { Database, KeyValueChange, KeyValuePair } from './key-value-store.ts';
import { loadClient } from './load-client.ts';

const connectTimeoutMs = 10_000;
/**
 * The server takes 11 seconds to notice that a machine has vanished, and then lets another process have its node. This
 * process must have stopped by then, so it notices within 7 seconds that the server is gone.
 */
const keepalive = 'SET tcp_keepalives_idle = 5; SET tcp_keepalives_interval = 2; SET tcp_keepalives_count = 3';
const checkEveryMs = 2_000;
const checkTimeoutMs = 5_000;
/** Long enough for a node to replace one whose machine has vanished. */
const lockTimeoutMs = 20_000;
const pageRows = 256;

/** The members that create the table at the same time wait for each other. */
const createTable =
  "SELECT pg_advisory_xact_lock(hashtextextended('tutti_storage', 0)); " +
  'CREATE TABLE IF NOT EXISTS tutti_storage ' +
  '(node text, key text COLLATE "C", value bytea NOT NULL, PRIMARY KEY (node, key))';
const syncCommits =
  "SELECT set_config('synchronous_commit', 'on', false) WHERE current_setting('synchronous_commit') IN ('off', 'local')";
const lockSql = "SELECT pg_advisory_lock(hashtextextended(current_schema() || '/' || $1, 1))";
const writeSql =
  'WITH removed AS (DELETE FROM tutti_storage WHERE node = $1 AND key = ANY ($2::text[])) ' +
  'INSERT INTO tutti_storage SELECT $1, * FROM unnest($3::text[], $4::bytea[]) ' +
  'ON CONFLICT (node, key) DO UPDATE SET value = excluded.value';
const readSql = 'SELECT value FROM tutti_storage WHERE node = $1 AND key = $2';
const readPage = `SELECT key, value FROM tutti_storage WHERE node = $1 AND key >= $2 AND key < $3 ORDER BY key LIMIT ${pageRows}`;

export interface PostgresOptions {
  /** postgres://user:password@host:port/database; the parameters are those of libpq. */
  readonly url: string;
  /** Several nodes can share a table. */
  readonly nodeId: NodeId;
  /** How long to wait for another process that has this node, 20 seconds by default. */
  readonly lockTimeoutMs?: number;
}

/**
 * Creates a store in a table of PostgreSQL. One connection holds the lock of the node and makes all of its writes, so
 * whoever has lost the lock can no longer write.
 */
export function createPostgresStore(options: PostgresOptions): Database {
  return new PostgresStore(options);
}

/** Tells an operator how to delete the state of a node. */
export function howToDeleteRows(nodeId: NodeId): string {
  return `delete its rows in PostgreSQL (DELETE FROM tutti_storage WHERE node = '${nodeId.replaceAll("'", "''")}')`;
}

class PostgresStore implements Database {
  readonly location: string;
  readonly #options: PostgresOptions;
  #client!: Client;
  #checks: NodeJS.Timeout | undefined;
  #pending = 0;
  /** Settles when the latest query has ended. */
  #turn: Promise<unknown> = Promise.resolve();
  #failure: Error | null = null;
  #onFailed: (error: Error) => void = () => undefined;

  constructor(options: PostgresOptions) {
    this.#options = options;
    const { host, pathname } = new URL(options.url);
    this.location = `postgres://${host}${pathname}/${options.nodeId}`;
  }

  async open(): Promise<void> {
    const { Client: PostgresClient } = await loadClient('pg', () => import('pg'));
    this.#failure = null;
    this.#client = new PostgresClient({
      connectionString: this.#options.url,
      connectionTimeoutMillis: connectTimeoutMs,
      application_name: `tutti ${this.#options.nodeId}`,
    });
    this.#client.on('error', (error) => this.#fail(error));
    await this.#client.connect().catch((error: unknown) => {
      const { code, message } = error as NodeJS.ErrnoException;
      const why = `cannot connect to ${this.location}: ${message || String(code)}`;
      const remedy = 'check that the server runs, and CLUSTER_POSTGRES_URL';
      throw new TuttiError('DATA_DIR_UNUSABLE', `${why}; ${remedy}`, { cause: error });
    });
    try {
      await this.#prepare();
    } catch (error) {
      await this.#client.end();
      throw error;
    }
    this.#checks = setInterval(() => this.#check(), checkEveryMs).unref();
  }

  watch(onFailed: (error: Error) => void): void {
    this.#onFailed = onFailed;
    if (this.#failure !== null) onFailed(this.#failure);
  }

  async get(key: string): Promise<Uint8Array | null> {
    const rows = await this.#query<{ readonly value: Buffer }>(readSql, [this.#options.nodeId, key]);
    return rows[0]?.value ?? null;
  }

  set(key: string, value: Uint8Array): Promise<void> {
    return this.batch([[key, value]]);
  }

  delete(key: string): Promise<void> {
    return this.batch([[key, null]]);
  }

  async batch(changes: readonly KeyValueChange[]): Promise<void> {
    const removed = changes.filter(([, value]) => value === null).map(([key]) => key);
    const written = changes.filter(([, value]) => value !== null);
    const keys = written.map(([key]) => key);
    const values = written.map(([, value]) => value);
    await this.#query(writeSql, [this.#options.nodeId, removed, keys, values]);
  }

  async *range(from: string, to: string): AsyncIterable<KeyValuePair> {
    let next = from;
    for (;;) {
      const values = [this.#options.nodeId, next, to];
      const rows = await this.#query<{ readonly key: string; readonly value: Buffer }>(readPage, values);
      for (const { key, value } of rows) yield [key, value];
      if (rows.length < pageRows) return;
      next = `${rows.at(-1)!.key}\u0001`;
    }
  }

  async close(): Promise<void> {
    clearInterval(this.#checks);
    await this.#client.end();
  }

  async #prepare(): Promise<void> {
    const [server] = await this.#query<{ readonly fsync: string }>('SHOW fsync');
    if (server?.fsync !== 'on') {
      const why =
        'has fsync turned off, so a power cut could make it forget votes that other nodes rely on: turn it on';
      throw new TuttiError('SETTINGS_INVALID', `the server of ${this.location} ${why}`);
    }
    await this.#client.query(keepalive);
    await this.#client.query(syncCommits);
    await this.#client.query(`SET lock_timeout = ${this.#options.lockTimeoutMs ?? lockTimeoutMs}`);
    await this.#client.query(lockSql, [this.#options.nodeId]).catch((error: unknown) => {
      if ((error as { readonly code?: string }).code !== '55P03') throw error;
      const remedy = 'end the other one, or give each node its own CLUSTER_NODE_ID';
      throw new TuttiError('DATA_DIR_UNUSABLE', `${this.location} is in use by another process: ${remedy}`);
    });
    await this.#client.query('SET lock_timeout = 0');
    await this.#client.query(createTable);
  }

  async #query<Row extends object>(text: string, values: readonly unknown[] = []): Promise<Row[]> {
    try {
      // The name makes the server keep the parsed statement.
      return await this.#inTurn<Row>({ name: text.slice(0, 60), text, values: [...values] });
    } catch (error) {
      throw (error as { readonly code?: string }).code === '53100' ? diskFullError(this.location) : error;
    }
  }

  /** Runs queries one at a time, as the client requires. */
  async #inTurn<Row extends object>(query: QueryConfig): Promise<Row[]> {
    this.#pending += 1;
    const done = this.#turn.then(() => this.#client.query<Row>(query));
    this.#turn = done.catch(() => undefined);
    try {
      return (await done).rows;
    } finally {
      this.#pending -= 1;
    }
  }

  /** A query that waits for the server shows the same, and the member watches how long its writes take. */
  #check(): void {
    if (this.#pending > 0) return;
    const query = { text: 'SELECT 1', query_timeout: checkTimeoutMs };
    this.#inTurn(query).catch((error: unknown) => this.#fail(error as Error));
  }

  #fail(error: Error): void {
    clearInterval(this.#checks);
    if (this.#failure !== null) return;
    this.#failure = error;
    this.#onFailed(error);
  }
}
