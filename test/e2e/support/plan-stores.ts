import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { TestContext } from 'vitest';
import { parse } from 'yaml';
import type { StatusRecord } from '../../../node/src/cluster/state/status-record.ts';
import { availableOrSkip } from '../../support/available.ts';
import type { ConsulAgent, ConsulOptions } from '../../support/consul/agent.ts';
import { findFakeGcs } from '../../support/gcs/find.ts';
import { FakeGcsServer } from '../../support/gcs/server.ts';
import type { TestCluster } from './cluster.ts';
import { startConsul } from './consul.ts';

/** A place from which nodes read the plan `plan.yaml` and its files. It ends with the current test. */
export interface PlanStore {
  readonly flags: Readonly<Record<string, string>>;
  readonly environment: Record<string, string>;
  readonly put: (name: string, content: string | Buffer) => Promise<unknown>;
  /** Does what the manual says to do in order to run the same plan again. */
  readonly putAgain: (text: string) => Promise<unknown>;
  /** Returns the status as a user reads it. */
  readonly status: () => Promise<string>;
}

export const recordsIn = async (store: PlanStore): Promise<StatusRecord[]> =>
  (parse(await store.status()) as StatusRecord[] | null) ?? [];

/** Returns a function that waits for the next record, checks its state, and returns it. */
export function statusReader(cluster: TestCluster, store: PlanStore): (state: string) => Promise<StatusRecord> {
  let readUntil = '';
  return async (state) => {
    const next = async () => (await recordsIn(store)).find(({ time }) => time > readUntil) ?? false;
    const record = await cluster.until(`the record "${state}"`, next);
    if (record.state !== state) throw new Error(`expected "${state}" at ${record.time}:\n${await store.status()}`);
    readUntil = record.time;
    return record;
  };
}

export async function bucketStore(context: TestContext): Promise<PlanStore & { readonly gcs: FakeGcsServer }> {
  const gcs = await FakeGcsServer.start(await availableOrSkip(context, findFakeGcs));
  context.onTestFinished(() => gcs.stop());
  return {
    gcs,
    flags: {
      'config-source': 'gcs',
      'gcs-config-bucket': 'plans',
      'gcs-config-object': 'plan.yaml',
      'gcs-api-endpoint': gcs.endpoint,
      'gcs-poll-secs': '1',
      'gcs-results-bucket': 'results',
    },
    environment: { CLUSTER_ON_RELOAD: 'next' },
    put: (name, content) => gcs.upload(name, content),
    putAgain: (text) => gcs.upload('plan.yaml', text),
    status: async () => (await gcs.results('yaml')).join(''),
  };
}

export async function consulStore(
  context: TestContext,
  options: ConsulOptions = {},
): Promise<PlanStore & { readonly consul: ConsulAgent }> {
  const consul = await startConsul(context, options);
  context.onTestFinished(() => consul.stop());
  const put = (name: string, content: string | Buffer) =>
    consul.cli(['kv', 'put', '-base64', `team/${name}`, Buffer.from(content).toString('base64')]);
  return {
    consul,
    flags: { 'config-source': 'consul-kv', 'consul-addr': consul.address, 'consul-config-key': 'team/plan.yaml' },
    environment: { CONSUL_CONFIG_WATCH: 'true', CLUSTER_ON_RELOAD: 'next' },
    put,
    putAgain: (text) => consul.cli(['kv', 'delete', 'team/plan.yaml']).then(() => put('plan.yaml', text)),
    status: () => consul.get('/v1/kv/team/plan.yaml.status?raw'),
  };
}

/** A node does not watch a file, and writes no status beside it. */
export function fileStore({ directory }: TestCluster): PlanStore {
  const folder = join(directory, 'plans');
  mkdirSync(folder);
  const put = (name: string, content: string | Buffer) => Promise.resolve(writeFileSync(join(folder, name), content));
  return {
    flags: { 'config-source': 'file', 'config-file': join(folder, 'plan.yaml') },
    environment: {},
    put,
    putAgain: (text) => put('plan.yaml', `${text}# again\n`),
    status: () => Promise.resolve(''),
  };
}
