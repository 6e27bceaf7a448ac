import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { Client } from 'pg';
import { ConsulAgent } from '../../../support/consul/agent.ts';
import { findConsul } from '../../../support/consul/find.ts';
import { findFakeGcs } from '../../../support/gcs/find.ts';
import { FakeGcsServer } from '../../../support/gcs/server.ts';
import { PostgresServer } from '../../../support/postgres/server.ts';
import type { Moment } from '../recording.ts';

/** The servers in which a cluster finds its plans, and stores what is not in its data directories. */
export interface Stores {
  readonly environment: Readonly<Record<string, string>>;
  /** Null if there is no such server. */
  readonly postgresUrl: string | null;
  put(name: string, content: string): Promise<unknown>;
  /** Returns or saves what the servers hold now. */
  save(): Promise<Pick<Moment, 'consulKeys' | 'postgresRows'>>;
  stop(): Promise<void>;
}

/** Starts a bucket for plans, and one for results, whose objects are saved in the folder. @throws Unavailable */
export async function startBuckets(folder: string): Promise<Stores> {
  const gcs = await FakeGcsServer.start(await findFakeGcs());
  const objects = `${gcs.endpoint}/storage/v1/b/results/o`;
  return {
    environment: {
      CLUSTER_CONFIG_SOURCE: 'gcs',
      GCS_API_ENDPOINT: gcs.endpoint,
      GCS_CONFIG_BUCKET: 'plans',
      GCS_CONFIG_OBJECT: 'plan.yaml',
      GCS_POLL_SECS: '1',
      GCS_RESULTS_BUCKET: 'results',
    },
    postgresUrl: null,
    put: (name, content) => gcs.upload(name, content),
    async save() {
      const { items } = (await (await fetch(objects)).json()) as { readonly items: readonly { name: string }[] };
      // Only people read the other formats.
      for (const { name } of items.filter((item) => /\.(json|yaml)$/.test(item.name))) {
        const response = await fetch(`${objects}/${encodeURIComponent(name)}?alt=media`);
        mkdirSync(dirname(join(folder, name)), { recursive: true });
        writeFileSync(join(folder, name), await response.bytes());
      }
      return { consulKeys: [], postgresRows: [] };
    },
    stop: () => gcs.stop(),
  };
}

/** Starts Consul for plans and their status, and PostgreSQL if a node needs it. @throws Unavailable */
export async function startConsul(withPostgres: boolean): Promise<Stores> {
  const consul = await ConsulAgent.start(await findConsul());
  const postgres = withPostgres ? await PostgresServer.start() : null;
  return {
    environment: {
      CLUSTER_CONFIG_SOURCE: 'consul-kv',
      CONSUL_ADDR: consul.address,
      CONSUL_CONFIG_KEY: 'team/plan.yaml',
      CONSUL_CONFIG_WATCH: 'true',
    },
    postgresUrl: postgres?.url ?? null,
    put: (name, content) =>
      consul.cli(['kv', 'put', '-base64', `team/${name}`, Buffer.from(content).toString('base64')]),
    save: async () => ({
      consulKeys: JSON.parse(await consul.get('/v1/kv/team/?recurse')) as Moment['consulKeys'],
      postgresRows: postgres === null ? [] : await rowsIn(postgres.url),
    }),
    async stop() {
      await consul.stop();
      await postgres?.close();
    },
  };
}

async function rowsIn(url: string): Promise<Moment['postgresRows']> {
  const client = new Client(url);
  await client.connect();
  try {
    const { rows } = await client.query<{ node: string; key: string; value: Buffer }>('SELECT * FROM tutti_storage');
    return rows.map((row) => ({ ...row, value: row.value.toString('base64') }));
  } finally {
    await client.end();
  }
}
