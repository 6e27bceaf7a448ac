// Installs tutti as users do.
import { copyFileSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { installOnce, outputOf } from '../../apps/support/install.ts';
import { findNodeRelease } from '../../support/node-release.ts';
import { releases, type Release } from '../../support/releases.ts';

/** Holds all files of the benchmark, until it ends. */
export const directory = mkdtempSync(join(tmpdir(), 'tutti-bench-site-'));
process.on('exit', () => rmSync(directory, { recursive: true, force: true }));
const clone = join(import.meta.dirname, '../../..');
const command = 'node_modules/.bin/tutti';

/** Packs a source tree, installs the package in a folder, and returns the path of its command. */
export async function installPackage(folder = join(directory, 'project'), source = clone): Promise<string> {
  mkdirSync(folder, { recursive: true });
  writeFileSync(join(folder, 'package.json'), '{}');
  const packed = await outputOf(['npm', 'pack', source, '--pack-destination', folder]);
  await outputOf(['npm', 'install', '--prefix', folder, join(folder, packed.trim().split('\n').at(-1)!)]);
  return join(folder, command);
}

/** Returns the command of the package of a release, which it builds once. @throws Unavailable */
export async function installRelease(release: Release): Promise<string> {
  const installed = await installOnce('package', releases[release], async (folder) => {
    const [archive, source] = [join(directory, 'release.tar'), join(directory, release)];
    await outputOf(['git', '-C', clone, 'archive', `--prefix=${release}/`, '--output', archive, releases[release]]);
    await outputOf(['tar', '-xf', archive, '-C', directory]);
    await outputOf(['npm', 'ci', '--prefix', source, '--ignore-scripts']);
    await installPackage(folder, source);
  });
  return join(installed, command);
}

/**
 * Returns a folder with the program `node` of a version such as `20`, or with the running one. It is a copy, because
 * sharing its pages with the benchmark would lower tutti's proportional set size.
 */
export async function nodeFolder(version: string | undefined): Promise<string> {
  const release = version === undefined ? null : await findNodeRelease(`linux-${process.arch}`, version);
  copyFileSync(release === null ? process.execPath : join(release, 'node'), join(directory, 'node'));
  return directory;
}

/** Returns the size of a file, or of all files in a folder, in megabytes. */
export async function sizeMb(path: string): Promise<number> {
  return Number.parseInt(await outputOf(['du', '--summarize', '--bytes', path])) / 1e6;
}
