import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import fc from 'fast-check';
import { describe, expect, it, onTestFinished } from 'vitest';
import { parse } from 'yaml';
import { cloudInit } from '../../../infra/src/boot/cloud-init.ts';
import { imageScript } from '../../../infra/src/boot/scripts.ts';
import { machineSettings } from '../../../infra/src/boot/settings.ts';
import { planCluster } from '../../../infra/src/plan/cluster-plan.ts';
import { regions } from '../../../infra/src/plan/regions.ts';
import { checkNodeSettings, readSettings } from '../../../node/src/settings/read.ts';
import { cosPrograms } from '../../cloud/machine/programs.ts';

interface CloudConfig {
  readonly write_files: readonly { readonly path: string; readonly content: string; readonly permissions: string }[];
  readonly runcmd: readonly (readonly string[])[];
}

const image = `ghcr.io/me/tutti@sha256:${'0123456789abcdef'.repeat(4)}`;
const text = cloudInit({ image, isBundled: true, registryHost: null, hasCredentials: true });
const config = parse(text) as CloudConfig;
const contentOf = (name: string): string => config.write_files.find(({ path }) => path.endsWith(name))!.content;

describe('cloudInit', () => {
  it('matches cloud-init.golden', () => {
    expect(text).toBe(readFileSync(new URL('cloud-init.golden', import.meta.url), 'utf8'));
  });

  it.each<[string, Buffer | null, string]>([
    ['that was never written', Buffer.alloc(16 * 1024 * 1024), 'mkfs mount'],
    ['with a superblock, behind a KiB of zeros', Buffer.alloc(16 * 1024 * 1024).fill(1, 1080, 1082), 'mount'],
    ['that ends too soon', Buffer.alloc(4096), 'mount'],
    ['that is not there', null, ''],
  ])('mounts a disk %s, and creates a file system only on an empty one', { tags: 'long' }, (_, content, calls) => {
    const folder = mkdtempSync(join(tmpdir(), 'tutti-disk-'));
    try {
      const disk = join(folder, 'disk');
      if (content !== null) writeFileSync(disk, content);
      // This runs the real script, but commands that would change this machine are only recorded.
      const names = { 'mkfs.ext4': 'echo mkfs', mount: 'echo mount', mkdir: ':', chown: ':', mountpoint: 'false' };
      for (const [name, does] of Object.entries(names))
        writeFileSync(join(folder, name), `#!/bin/sh\n${does}\n`, { mode: 0o755 });
      const { stdout } = spawnSync('/bin/sh', [], {
        input: contentOf('mount.sh').replace(/^device=.*$/m, `device=${disk}`),
        encoding: 'utf8',
        env: { PATH: `${folder}:/usr/bin:/bin` },
      });
      expect(stdout.trim().split('\n').join(' ')).toBe(calls);
    } finally {
      rmSync(folder, { recursive: true });
    }
  });

  it('starts only programs of Container-Optimized OS, which the rehearsals check within its scripts', () => {
    const inUnits = [...text.matchAll(/^ *Exec\w+=-?\S*\/(\S+)/gm)].map(([, name]) => name!);
    const programs = [...inUnits, ...config.runcmd.map(([name]) => name!)];
    expect(programs).toContain('docker');
    expect(programs.filter((name) => !cosPrograms.includes(name))).toEqual([]);
  });

  it('deletes the image that a new one replaces, but only once it has the new one', { tags: 'long' }, () => {
    const folder = mkdtempSync(join(tmpdir(), 'tutti-image-'));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    const programs = { systemctl: ':', docker: 'echo "$@"; case "$*" in *inspect* | *refused) exit 1; esac' };
    for (const [name, does] of Object.entries(programs))
      writeFileSync(join(folder, name), `#!/bin/sh\n${does}\n`, { mode: 0o755 });
    const removedFor = (name: string): unknown => {
      const input = imageScript(name).replaceAll('/var/lib', folder);
      const { stdout } = spawnSync('/bin/sh', [], {
        input,
        encoding: 'utf8',
        env: { PATH: `${folder}:/usr/bin:/bin` },
      });
      return /image rm (.*)/.exec(stdout)?.[1] ?? null;
    };
    expect(['one', 'one', 'refused', 'two'].map(removedFor)).toEqual([null, null, null, 'one']);
  });

  it('limits the log of each container', () => {
    for (const unit of ['node', 'credentials']) expect(contentOf(`tutti-${unit}.service`)).toContain('max-size=');
  });

  it('deletes nothing at a reboot but old bundles', () => {
    for (const { content } of config.write_files.filter(({ path }) => !path.endsWith('bundle.sh')))
      expect(content).not.toMatch(/\brm -[rf]|--force\b|wipefs|\bdd\b|volume rm|prune|mkfs\S* .*-F/);
    expect(config.runcmd.flat().join(' ')).not.toMatch(/mkfs|\brm\b|format/);
  });

  it('omits the bundle if the image contains the node', () => {
    const own = (parse(cloudInit({ image, isBundled: false, registryHost: null, hasCredentials: true })) as CloudConfig)
      .write_files;
    const unit = own.find(({ path }) => path.endsWith('tutti-node.service'))!.content;
    expect(own.some(({ path }) => path.endsWith('bundle.sh'))).toBe(false);
    expect(unit).toContain(`  ${image} \\\n  node\n`);
    expect(unit).not.toMatch(/bundle|\/app/);
    expect(own.find(({ path }) => path.endsWith('tutti-credentials.service'))!.content).toContain(
      `  ${image} \\\n  credentials sync\n`,
    );
  });
});

describe('an image in Artifact Registry', () => {
  it('is pulled with the service account of the machine', () => {
    const host = 'europe-docker.pkg.dev';
    const of = (hasCredentials: boolean): CloudConfig['write_files'] =>
      (parse(cloudInit({ image, isBundled: false, registryHost: host, hasCredentials })) as CloudConfig).write_files;
    expect(of(true).find(({ path }) => path === '/etc/tutti/docker/config.json')!.content).toBe(
      '{"credHelpers":{"europe-docker.pkg.dev":"gcr"}}\n',
    );
    const told = (hasCredentials: boolean): string[] =>
      of(hasCredentials)
        .filter(({ content }) => content === '[Service]\nEnvironment=DOCKER_CONFIG=/etc/tutti/docker\n')
        .map(({ path }) => path);
    const node = '/etc/systemd/system/tutti-node.service.d/registry.conf';
    expect([told(false), told(true)]).toEqual([[node], [node]]);
  });
});

describe('the keys of a node', () => {
  it('are not fetched without credentials', () => {
    expect(cloudInit({ image, isBundled: true, registryHost: null, hasCredentials: false })).not.toContain(
      'credentials',
    );
  });
});

describe('machineSettings', () => {
  const names = regions.map(({ name }) => name);
  const buckets = { configBucket: 'my-project-tutti-dev-config', planObject: 'plan.yaml', resultsBucket: 'results' };

  it.each([true, false])(
    'are settings that a node takes, each under a name that it knows (with credentials: %s)',
    (hasCredentials) => {
      fc.assert(
        fc.property(fc.uniqueArray(fc.constantFrom(...names), { minLength: 3, maxLength: 7 }), (list) => {
          const { nodes } = planCluster({ stack: 'dev', regions: list, nodesPerRegion: 1, loadNodesPerRegion: 1 });
          for (const node of nodes) {
            const secrets = hasCredentials ? { keys: 'keys', token: 'token', planValues: 'values' } : null;
            const given = { settings: {}, secretSettings: [] };
            const environment = machineSettings({ ...buckets, node, nodes, secrets, given }, 'founders.txt');
            // The file with the token exists only on the machine.
            const read = readSettings({ ...environment, API_AUTH_TOKEN_FILE: '' });
            expect(checkNodeSettings(read, environment)).toEqual([]);
            expect(read).toMatchObject({
              nodeId: node.id,
              region: node.region,
              bindAddress: { host: node.internalIp, port: 7000 },
              role: node.role,
              discoveryMode: 'gce',
              founders: 'gs://my-project-tutti-dev-config/founders.txt',
              configSource: 'gcs',
              gcsBucket: buckets.configBucket,
              gcsResultsBucket: buckets.resultsBucket,
              planMinNodes: nodes.length,
              timings: 'auto',
              insecure: !hasCredentials,
              tlsKeyFile: hasCredentials ? '/credentials/current/node.key' : null,
            });
          }
        }),
        { numRuns: 5 },
      );
    },
  );
});
