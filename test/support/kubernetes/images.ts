import { cp, mkdir, mkdtemp, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { nodeImageName } from '../../../node/src/cli/temporary-cluster/node-image.ts';
import { installOnce, outputOf } from '../../apps/support/install.ts';

/** The name of the stock Node.js image, under which the cluster has a stand-in. */
export const nodeImage = nodeImageName.replace(/@.*/, '');

/** The stand-in has only these programs of Debian, because a whole system takes a minute to load. */
const programs = 'sh tar gzip cat nice sleep ls mkdir rm cp mv dirname readlink uname tr env sha256sum'.split(' ');
const path = 'PATH=/usr/local/bin:/usr/bin';

/** Runs a subcommand of `ctr images` on the cluster's machine. */
export type ImageCommand = (...args: readonly string[]) => Promise<string>;

/** Loads the stand-in for Node.js, also under its pinned digest, and the image that holds a pod's namespaces. */
export async function loadBaseImages(images: ImageCommand): Promise<void> {
  await load(images, {
    [nodeImage]: { Env: [path], Cmd: ['node'] },
    'localhost/pause:1': { Env: [path], Entrypoint: ['sleep', 'infinity'], User: '65535:65535' },
  });
  await images('tag', nodeImage, nodeImageName.replace(/:[^:@]+@/, '@'));
}

/** Loads an image that starts like that of the Dockerfile, with a bundle of the source or with the release of `launcher`. */
export function loadTuttiImage(images: ImageCommand, name: string, launcher?: string): Promise<void> {
  const config = { Env: [path, 'CLUSTER_DATA_DIR=/data'], Entrypoint: ['tutti'], Cmd: ['node'], User: '1000:1000' };
  return load(images, { [name]: config }, async (root) => {
    const source = launcher === undefined ? '.' : join(launcher, '../../..');
    const parts = ['package.json', 'proto', ...(launcher === undefined ? ['node/bin'] : ['node', 'node_modules'])];
    const filter = (file: string): boolean => !/\/node-linux-\w+$|\.(map|md|d\.[cm]?ts)$/.test(file);
    for (const part of parts) await cp(join(source, part), join(root, 'app', part), { recursive: true, filter });
    if (launcher === undefined) await outputOf([process.execPath, 'scripts/bundle.mjs', join(root, 'app/node/dist')]);
    await mkdir(join(root, 'usr/local/bin'), { recursive: true });
    await symlink('/app/node/bin/tutti', join(root, 'usr/local/bin/tutti'));
  });
}

type Fill = (root: string) => Promise<void>;

/** Loads images by name, in the format of `docker save`. They share the layer with Node.js, and that of `fill`. */
async function load(images: ImageCommand, configs: Readonly<Record<string, object>>, fill?: Fill): Promise<void> {
  const base = await installOnce('node-layer', [process.version, ...programs].join(), (to) => packLayer(to, addNode));
  const folder = await mkdtemp(join(tmpdir(), 'tutti-image-'));
  try {
    await symlink(join(base, 'layer.tar'), join(folder, 'base.tar'));
    if (fill) await packLayer(folder, fill);
    const layers = ['base.tar', ...(fill ? ['layer.tar'] : [])];
    const sums = await outputOf(['sha256sum', ...layers.map((layer) => join(folder, layer))]);
    const rootfs = { type: 'layers', diff_ids: sums.match(/^\w+/gm)!.map((sum) => `sha256:${sum}`) };
    const platform = { os: 'linux', architecture: process.arch === 'x64' ? 'amd64' : process.arch };
    const manifest = Object.keys(configs).map((name, at) => ({
      Config: `${at}.json`,
      RepoTags: [name],
      Layers: layers,
    }));
    for (const [at, config] of Object.values(configs).entries())
      await writeFile(join(folder, `${at}.json`), JSON.stringify({ ...platform, config, rootfs }));
    await writeFile(join(folder, 'manifest.json'), JSON.stringify(manifest));
    const archive = join(folder, 'images.tar');
    const files = ['manifest.json', ...manifest.map(({ Config }) => Config), ...layers];
    await outputOf(['tar', '--create', '--dereference', '--file', archive, '--directory', folder, ...files]);
    await images('import', archive);
  } finally {
    await rm(folder, { recursive: true });
  }
}

async function packLayer(folder: string, fill: Fill): Promise<void> {
  const root = join(folder, 'root');
  await fill(root);
  await outputOf(['tar', '--create', '--mode=a+rX', '--file', join(folder, 'layer.tar'), '--directory', root, '.']);
  await rm(root, { recursive: true });
}

async function addNode(root: string): Promise<void> {
  const files = programs.map((name) => `/usr/bin/${name}`);
  const libraries = (await outputOf(['ldd', process.execPath, ...files])).match(/\/\S+(?= \()/g)!;
  for (const file of new Set([...files, ...libraries])) await cp(file, join(root, file), { dereference: true });
  await cp(process.execPath, join(root, 'usr/local/bin/node'));
  await symlink('usr/bin', join(root, 'bin'));
  await mkdir(join(root, 'etc/ssl/certs'), { recursive: true });
  await writeFile(join(root, 'etc/passwd'), 'root:x:0:0::/root:/bin/sh\nnode:x:1000:1000::/home/node:/bin/sh\n');
  await writeFile(join(root, 'etc/group'), 'root:x:0:\nnode:x:1000:\n');
  await writeFile(join(root, 'etc/nsswitch.conf'), 'hosts: files dns\n');
}
