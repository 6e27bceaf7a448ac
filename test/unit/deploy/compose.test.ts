import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { parse } from 'yaml';
import { problemsOf } from './settings-of.ts';

interface Service {
  readonly profiles?: readonly string[];
  readonly image: string;
  readonly environment?: Readonly<Record<string, string>>;
  readonly ports?: readonly string[];
  readonly networks?: readonly string[];
  readonly read_only?: boolean;
  readonly init?: boolean;
  readonly user?: string;
  readonly volumes?: readonly (string | { readonly read_only?: boolean })[];
  readonly stop_grace_period?: string;
}

const text = readFileSync('docker-compose.yml', 'utf8');
const withDefaults = text.replace(
  /\$\{\w+(?::-([^}]*)|:\+[^}]*)?\}/g,
  (_whole, given: string | undefined) => given ?? "''",
);
const { services } = parse(withDefaults, { merge: true }) as { readonly services: Readonly<Record<string, Service>> };
const all = Object.entries(services);
const nodes = all.filter(([, { environment }]) => environment?.CLUSTER_CONFIG_SOURCE !== undefined);

describe('docker-compose.yml', () => {
  it('has the documented profiles, and .env selects the default ones', () => {
    expect([...new Set(all.flatMap(([, { profiles = [] }]) => profiles))].sort()).toEqual([
      'consul',
      'gcs',
      'heal',
      'observability',
      'static',
      'target',
    ]);
    expect(readFileSync('.env', 'utf8')).toMatch(/^COMPOSE_PROFILES=consul,target$/m);
  });

  it.each(all)(
    '%s publishes ports only on loopback, uses the network of the project, and has an image with a version',
    (_name, service) => {
      for (const port of service.ports ?? []) expect(port).toMatch(/^127\.0\.0\.1:/);
      expect(service.networks).toEqual(['tutti']);
      expect(service.image).toMatch(/^tutti$|:v?\d/);
    },
  );

  it.each(nodes)('%s has valid settings', (_name, { environment }) => {
    expect(problemsOf(environment!)).toEqual([]);
  });

  it.each(nodes)('%s can write only to its own volume, and has time to hand over its load', (_name, service) => {
    expect(service).toMatchObject({ read_only: true, init: true, stop_grace_period: '30s' });
    const writable = service.volumes!.filter((volume) => typeof volume === 'string' || volume.read_only !== true);
    expect(writable).toEqual([expect.stringMatching(/^(data-\w:)?\/data$/)]);
  });

  it('gives each node its own volume', () => {
    const named = nodes
      .flatMap(([, { volumes = [] }]) => volumes)
      .filter((volume) => typeof volume === 'string' && volume.includes(':'));
    expect(named).toHaveLength(3);
    expect(new Set(named).size).toBe(3);
  });

  it('would fail these tests with a wrong value or an unknown setting', () => {
    const good = services['node-a']!.environment!;
    expect(problemsOf({ ...good, CLUSTER_SNAPSHOT_LOG_MIB: 'many' })).not.toEqual([]);
    expect(problemsOf({ ...good, GENERATOR: '1' })).toEqual(['GENERATOR: unknown variable']);
    expect(problemsOf({ ...good, CLUSTER_INSECURE: 'false' }).join()).toContain('not loopback');
  });
});
