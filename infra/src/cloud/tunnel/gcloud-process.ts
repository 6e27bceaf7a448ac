import { type ChildProcessByStdio, spawn, spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import type { Readable } from 'node:stream';
import { withStreams } from '../../../../node/src/lib/process/machine-limits.ts';
import { CloudFailure } from '../../failure.ts';

const isWindows = process.platform === 'win32';

/**
 * Starts a command line of gcloud, out of the reach of the terminal's Ctrl-C, with only its error output connected. If gcloud is missing,
 * the process emits ENOENT. Throws as `forCmd` and `withStreams` do.
 */
export function startGcloud([program, ...args]: readonly string[]): ChildProcessByStdio<null, null, Readable> {
  const stdio: ['ignore', 'ignore', 'pipe'] = ['ignore', 'ignore', 'pipe'];
  // On Windows gcloud is a batch file, which only cmd can run. A hidden process gets a console of its own.
  if (isWindows && (process.env.PATH ?? '').split(delimiter).some((folder) => existsSync(join(folder, 'gcloud.cmd')))) {
    const env = { ...process.env, NoDefaultCurrentDirectoryInExePath: '1' };
    return spawn('cmd.exe', ['/d', '/c', 'gcloud.cmd', ...forCmd(args)], { stdio, env, windowsHide: true });
  }
  return withStreams(spawn(program!, args, { stdio, detached: true }), 'gcloud');
}

/** Returns the arguments unchanged. Throws CloudFailure if cmd would interpret one, which no name of Google Cloud needs. */
export function forCmd(args: readonly string[]): readonly string[] {
  const odd = args.find((each) => !/^[\w.:-]+$/.test(each));
  if (odd !== undefined) throw new CloudFailure(`${JSON.stringify(odd)} is not a name in Google Cloud`);
  return args;
}

/** Ends gcloud and the processes that it has started. */
export function endGcloud(pid: number): void {
  if (isWindows) return void spawnSync('taskkill.exe', ['/pid', String(pid), '/t', '/f'], { stdio: 'ignore' });
  try {
    process.kill(-pid);
  } catch (error) {
    // ESRCH means that gcloud has already ended. macOS gives EPERM instead until its exit is collected.
    if (!['ESRCH', 'EPERM'].includes((error as NodeJS.ErrnoException).code!)) throw error;
  }
}
