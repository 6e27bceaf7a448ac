import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { withLevel } from '../../../node/src/lib/progress.ts';
import type { ClusterHealth } from '../../../node/src/server/api/health.ts';
import type { CloudContext } from '../../../infra/src/cloud/command.ts';
import type { Engine } from '../../../infra/src/cloud/pulumi/engine.ts';
import type { Compute, Machine } from '../../../infra/src/google/compute.ts';
import type { Inventory } from '../../../infra/src/google/inventory.ts';
import type { ProjectFacts } from '../../../infra/src/google/project.ts';
import { GoogleFailure } from '../../../node/src/integrations/google/failure.ts';
import type { Secrets } from '../../../infra/src/google/secrets.ts';
import type { Storage, StoredVersion } from '../../../infra/src/google/storage.ts';
import { parseStackConfig } from '../../../infra/src/config/parse.ts';
import { stackOutputs } from './outputs.ts';

/** A context whose parts a test can replace. It records what the command under test does and prints. */
export interface FakeContext {
  readonly context: CloudContext;
  /** The changes that the command made, in order. */
  readonly done: string[];
  readonly progress: string[];
  readonly results: { readonly value: object; readonly lines: readonly string[] }[];
}

export type Parts = Partial<Omit<CloudContext, 'engine' | 'compute' | 'storage' | 'secrets' | 'facts'>> & {
  readonly engine?: Partial<Engine>;
  readonly compute?: Partial<Compute>;
  readonly storage?: Storage;
  readonly secrets?: Partial<Secrets>;
  readonly facts?: Partial<ProjectFacts>;
};

export const config = parseStackConfig({
  project: 'my-project',
  stack: 'dev',
  values: { regions: '["asia-east1","europe-west1","us-east1"]', plan: 'plan.yaml' },
});

export const cloudRunConfig = parseStackConfig({
  project: 'my-project',
  stack: 'dev',
  values: { regions: JSON.stringify(config.regions), runtime: '{"kind":"cloudrun"}' },
});

/** A clock that advances only when the command pauses, without waiting. */
export function fakeContext(parts: Parts = {}): FakeContext {
  const done: string[] = [];
  const progress: string[] = [];
  const results: { value: object; lines: readonly string[] }[] = [];
  let nowMs = 0;
  const { engine, compute, storage, secrets, facts, ...others } = parts;
  const unasked = (what: string) => (): never => {
    throw new Error(`${what} was not expected to be asked`);
  };
  const context: CloudContext = {
    engine: {
      stack: () => Promise.resolve('dev'),
      config: () => Promise.resolve(config),
      checkPlan: () => Promise.resolve(),
      configure: (path, value) => Promise.resolve(void done.push(`configure ${path}=${value}`)),
      outputs: () => Promise.resolve(stackOutputs),
      retainedBucket: () => Promise.resolve('my-results'),
      disks: () => Promise.resolve([]),
      preview: () => Promise.resolve({ create: 2, same: 40 }),
      up: () => Promise.resolve((done.push('up'), {})),
      previewDestroy: () => Promise.resolve({ delete: 42 }),
      destroy: () => Promise.resolve((done.push('destroy'), {})),
      ...engine,
    },
    compute: {
      machines: () => allOf(stackOutputs.nodes.map(({ instance, zone }) => machine(instance, zone))),
      diskTypes: () => Promise.resolve(new Map()),
      billedResources: () => allOf([]),
      lastOperation: () => Promise.resolve(null),
      stop: ({ instance }) => Promise.resolve(void done.push(`stop ${instance}`)),
      start: ({ instance }) => Promise.resolve(void done.push(`start ${instance}`)),
      resume: ({ instance }) => Promise.resolve(void done.push(`resume ${instance}`)),
      serialPort: ({ instance }) => Promise.resolve(`boot of ${instance}\n`),
      quotas: () => Promise.resolve([]),
      ...compute,
    },
    own: null,
    pools: { list: () => Promise.resolve([]) },
    networks: { remove: () => Promise.resolve(true) },
    networkFacts: {
      subnet: unasked('a subnet'),
      grantedOn: unasked('a subnet'),
      natOf: unasked('Cloud NAT'),
      ruleNames: unasked('the firewall'),
      address: unasked('an address'),
    },
    storage: storage ?? new FakeStorage(),
    secrets: {
      hasVersion: unasked('Secret Manager'),
      addVersion: unasked('Secret Manager'),
      read: () => Promise.resolve('the-token\n'),
      ...secrets,
    },
    logging: { entries: unasked('Cloud Logging') },
    facts: {
      loginProblem: () => Promise.resolve(null),
      state: () => Promise.resolve('ACTIVE'),
      billingEnabled: () => Promise.resolve(true),
      enabledServices: (_project, services) => Promise.resolve(services),
      grantedPermissions: (_project, permissions) => Promise.resolve(permissions),
      policy: () => Promise.resolve({ rules: [] }),
      cloudRunLimits: () => Promise.resolve([]),
      cloudRunRegions: () => Promise.resolve([]),
      ...facts,
    },
    tunnels: { unavailableReason: () => Promise.resolve(null), open: unasked('a node') },
    printer: {
      json: false,
      progress: (...line) => void progress.push(withLevel(...line)),
      result: (value, lines) => void results.push({ value, lines: lines() }),
      paint: (_colour, text) => text,
    },
    nowMs: () => nowMs,
    unixMs: () => Date.parse('2026-11-22T00:00:00Z') + nowMs,
    pause: (ms) => Promise.resolve(void (nowMs += ms)),
    signal: new AbortController().signal,
    secondSignal: new AbortController().signal,
    boundTo: (signal) => ({ ...context, signal }),
    confirm: null,
    ...others,
  };
  return { context, done, progress, results };
}

/** A list of machines in which every zone has answered. */
export const allOf = <Item>(items: readonly Item[]): Promise<Inventory<Item>> =>
  Promise.resolve({ items, unreachable: [] });

export const machine = (name: string, zone: string, status = 'RUNNING'): Machine => ({
  name,
  id: `id-${name}`,
  zone,
  status,
  startedAt: '2026-11-22T00:00:00.000Z',
  stoppedAt: null,
  maxRunSecs: 86_400,
});

/** Buckets in memory. Generations start at 1. */
export class FakeStorage implements Storage {
  readonly objects = new Map<string, { text: string; generation: string; updated: string }>();
  reads = 0;
  /** The time that new objects get. */
  now = '2026-11-22T00:00:00Z';
  #generation = 0;
  readonly #versions: (Omit<StoredVersion, 'isLive'> & { readonly bucket: string })[] = [];

  put(bucket: string, object: string, text: string, more: Partial<StoredVersion> = {}): string {
    const generation = String(++this.#generation);
    this.objects.set(`${bucket}/${object}`, { text, generation, updated: this.now });
    const md5 = createHash('md5').update(text).digest('base64');
    this.#versions.push({
      bucket,
      name: object,
      generation,
      updated: this.now,
      bytes: text.length,
      md5,
      cacheControl: null,
      metadata: {},
      ...more,
    });
    return generation;
  }

  versions: Storage['versions'] = (bucket, prefix) =>
    Promise.resolve(
      this.#versions
        .filter((one) => one.bucket === bucket && one.name.startsWith(prefix))
        .map((one) => ({ ...one, isLive: this.objects.get(`${bucket}/${one.name}`)?.generation === one.generation })),
    );

  stat: Storage['stat'] = (bucket, object) => {
    const found = this.objects.get(`${bucket}/${object}`);
    return Promise.resolve(found === undefined ? null : { name: object, bytes: found.text.length, ...found });
  };

  list: Storage['list'] = (bucket, prefix = '') => {
    const names = [...this.objects.keys()].filter((key) => key.startsWith(`${bucket}/${prefix}`)).sort();
    const found = names.map((key) => ({ name: key.slice(bucket.length + 1), bytes: 0, ...this.objects.get(key)! }));
    return Promise.resolve(found);
  };

  read: Storage['read'] = (bucket, object) => {
    const found = this.objects.get(`${bucket}/${object}`);
    if (found !== undefined) this.reads += 1;
    return found === undefined
      ? Promise.reject(new GoogleFailure('missing', 'No such object', { status: 404 }))
      : Promise.resolve(found.text);
  };

  write: Storage['write'] = async (bucket, object, text, _type, ifGeneration, metadata = {}) => {
    if (ifGeneration !== undefined && ifGeneration !== (this.objects.get(`${bucket}/${object}`)?.generation ?? '0'))
      throw new GoogleFailure('permanent', 'Precondition Failed', { status: 412 });
    this.put(bucket, object, text, { metadata });
    return (await this.stat(bucket, object))!;
  };

  writeFile: Storage['writeFile'] = (bucket, object, path) =>
    Promise.resolve(void this.put(bucket, object, readFileSync(path, 'utf8')));

  buckets: Storage['buckets'] = (_project, prefix) => {
    const names = new Set([...this.objects.keys()].map((key) => key.split('/')[0]!));
    return Promise.resolve([...names].filter((name) => name.startsWith(prefix)));
  };

  removeBucket: Storage['removeBucket'] = (bucket) => this.removeAll(bucket, '');

  removeAll: Storage['removeAll'] = async (bucket, prefix) => {
    for (const { name } of await this.list(bucket, prefix)) this.objects.delete(`${bucket}/${name}`);
  };
}

/** The health that a node reports for a complete cluster of three, with these changes. */
export function healthOf(id: string, given: Partial<ClusterHealth> = {}): ClusterHealth {
  return {
    state: 'follower',
    node_id: id,
    region: 'r',
    leader_id: 'europe-west1-1',
    term: 3,
    peers: 3,
    cluster_formed: true,
    cluster_ready: false,
    cluster_id: 'c',
    commit_index: 10,
    applied_index: 10,
    members: stackOutputs.nodes.map((node) => ({
      id: node.id,
      address: null,
      connected: true,
      bound: true,
      role: 'voter' as const,
      reason: null,
    })),
    problems: [],
    ...given,
  };
}
