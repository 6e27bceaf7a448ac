import { execFile } from 'node:child_process';
import { mkdir, readFile, rename, rm, writeFile } from 'node:fs/promises';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import type { TestContext } from 'vitest';
import { availableOrSkip } from './available.ts';
import { exists } from './find-program.ts';
import { Unavailable } from './unavailable.ts';

const run = promisify(execFile);
/** The released commits, from 0.1.0 on. */
export const releases = {
  first: 'd65307d4ae5ea5bea3a7316c4da9a8de7900062c',
  second: '862c2976a801ac962531dbdee2a110dc3a1dd72b',
  third: 'dd79afde84537aa8c7f7a4f4d981b74c3c98a16b',
  fourth: 'dd4bc20c96ee1b0486bfb8a83e898ffe46f27bf7',
  fifth: '60c2faad0463666bb15dc7febfa3b0011445cc07',
  sixth: '1c6d23d360292c04ee3ec81ac114f501b954deef',
  seventh: '36f64d77afef6389e21ee2962aafa17f306b4e32',
  eighth: '84900b2ff319be783dbdfc25c36b95c086d7c380',
  ninth: '3560d069988c413e174fe5a0827e3f98628a38dc',
  tenth: '476f54409dde4f54103c51077a44890824de9d9b',
} as const;
export type Release = keyof typeof releases;
/** The release before the current source, 0.9.0, which an upgrade starts from. */
export const previousRelease: Release = 'ninth';
const parts = ['package.json', 'package-lock.json', '.npmrc', 'node', 'proto', 'scripts'];
const installTimeoutMs = 1_800_000;

/** Returns the path of `tutti` in a release. Skips the test, in CI too, if this clone lacks the release's commit. */
export async function releaseOrSkip(context: TestContext, release: Release): Promise<string> {
  const commit = releases[release];
  if (await hasCommit(commit)) return availableOrSkip(context, () => findRelease(release));
  const reason = `this clone has no commit ${commit.slice(0, 8)}, the ${release} release: git fetch --unshallow`;
  process.stderr.write(`NOT CHECKED: ${reason}\n`);
  return context.skip(reason);
}

/** Returns it from the cache, after installing it from git's history if it is missing there. @throws Unavailable */
export const findRelease = (release: Release): Promise<string> =>
  findCommit(releases[release], `the ${release} release`);

/** Like `findRelease`, for the full hash of any commit. */
export async function findCommit(commit: string, name = `commit ${commit.slice(0, 8)}`): Promise<string> {
  const directory = join(homedir(), '.cache/tutti/releases', commit);
  const program = join(directory, 'node/bin/tutti');
  if (await exists(program)) return program;
  if (!(await hasCommit(commit))) throw new Unavailable(`${name} is not in this clone (${commit})`);
  // Another process must not find a half-finished installation under the final name.
  process.stderr.write(`Installing ${name}. This happens once and takes up to a few minutes.\n`);
  const unfinished = `${directory}.${process.pid}`;
  await mkdir(unfinished, { recursive: true });
  try {
    await install(commit, unfinished);
    await rename(unfinished, directory);
  } catch (error) {
    await rm(unfinished, { recursive: true, force: true });
    if (!(await exists(program))) throw new Unavailable(`${name} cannot be installed: ${String(error)}`);
  }
  return program;
}

async function install(commit: string, directory: string): Promise<void> {
  const archive = join(directory, 'tree.tar');
  await run('git', ['archive', '--output', archive, commit, ...parts]);
  await run('tar', ['-xf', archive, '-C', directory]);
  await rm(archive);
  await forgetRegistry(join(directory, 'package-lock.json'));
  const options = { cwd: directory, timeout: installTimeoutMs };
  // The dependencies of the first release are in its workspace, and those of later ones in the root.
  await run('npm', ['ci', '--workspace', './node', '--include-workspace-root', '--omit=dev', '--no-progress'], options);
}

/** Removes the registry's address from the lock file, so that npm uses the registry configured on this machine. */
async function forgetRegistry(lockFile: string): Promise<void> {
  const lock = JSON.parse(await readFile(lockFile, 'utf8')) as {
    readonly packages: Record<string, { resolved?: string; readonly link?: boolean }>;
  };
  // For a workspace, `resolved` is its folder.
  for (const each of Object.values(lock.packages)) if (each.link !== true) delete each.resolved;
  await writeFile(lockFile, JSON.stringify(lock));
}

function hasCommit(commit: string): Promise<boolean> {
  return run('git', ['cat-file', '-e', `${commit}^{commit}`]).then(
    () => true,
    () => false,
  );
}
