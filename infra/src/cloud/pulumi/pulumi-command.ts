import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { homedir } from 'node:os';
import { delimiter, dirname, isAbsolute, join } from 'node:path';
import type { PulumiCommand } from '@pulumi/pulumi/automation/index.js';
import { withStreams } from '../../../../node/src/lib/process/machine-limits.ts';
import { CloudFailure } from '../../failure.ts';
import type { ProgressListener } from './engine.ts';

/** The oldest version that the program is tested with. */
const minVersion = '3.250.0';
const howToInstall = 'to install it: https://www.pulumi.com/docs/install/';

/** A Pulumi command has failed. The message is its error output. */
export class PulumiError extends Error {}

/**
 * Returns the `pulumi` on the PATH. If it is missing or too old and `onInstall` is given, installs Pulumi into tutti's
 * cache. Rejects with a CloudFailure.
 */
export async function findPulumi(onInstall: ProgressListener | null): Promise<PulumiCommand> {
  const { PulumiCommand } = await import('@pulumi/pulumi/automation/index.js');
  const found = await PulumiCommand.get().catch(() => null);
  if (found !== null && (onInstall === null || found.version?.compare(minVersion) !== -1)) return shielded(found);
  if (onInstall === null) throw new CloudFailure(`pulumi was not found on the PATH; ${howToInstall}`);
  const root = join(process.env.XDG_CACHE_HOME || join(homedir(), '.cache'), 'tutti', 'pulumi');
  try {
    return shielded(
      await PulumiCommand.get({ root }).catch(() => {
        onInstall(`installing Pulumi from get.pulumi.com into ${root} ...`);
        return PulumiCommand.install({ root });
      }),
    );
  } catch (cause) {
    const why = (cause as Error).message.trim().split('\n').at(-1) ?? '';
    throw new CloudFailure(`could not install Pulumi ${minVersion} or later: ${why}; ${howToInstall}`, 1, { cause });
  }
}

/**
 * Runs Pulumi in its own process session, which the Automation API has no option for. Otherwise the terminal would send
 * it every Ctrl-C, and at the second one it would quit without recording the resources that it is creating. So it gets
 * only one SIGINT, when the signal of its operation is aborted. On Windows that would kill it at once, so there it
 * finishes the whole operation.
 */
export function shielded({ command, version }: Pick<PulumiCommand, 'command' | 'version'>): PulumiCommand {
  const run = async (
    args: readonly string[],
    cwd: string,
    environment: Readonly<Record<string, string>>,
    _onOutput?: unknown,
    _onError?: unknown,
    signal?: AbortSignal,
  ): Promise<{ readonly stdout: string; readonly stderr: string; readonly code: number }> => {
    signal?.throwIfAborted();
    // Pulumi takes its language host and Node.js from the PATH.
    const folders = [...(isAbsolute(command) ? [dirname(command)] : []), dirname(process.execPath), process.env.PATH];
    // `config set` has this flag already, and would take a second one after its `--` for a value.
    const child = spawn(command, args.includes('--non-interactive') ? args : [...args, '--non-interactive'], {
      cwd,
      env: { ...process.env, ...environment, PULUMI_AUTOMATION_API: 'true', PATH: folders.join(delimiter) },
      stdio: ['ignore', 'pipe', 'pipe'],
      detached: true,
    });
    withStreams(child, 'Pulumi');
    const output = { stdout: '', stderr: '' };
    for (const name of ['stdout', 'stderr'] as const)
      child[name].setEncoding('utf8').on('data', (text: string) => (output[name] += text));
    const cancel = (): void => void child.kill('SIGINT');
    if (process.platform !== 'win32') signal?.addEventListener('abort', cancel);
    try {
      const [code] = (await once(child, 'close')) as [number | null];
      if (code !== 0) throw new PulumiError(output.stderr.trim() || output.stdout.trim());
      if (process.platform === 'win32') signal?.throwIfAborted();
      return { ...output, code };
    } finally {
      signal?.removeEventListener('abort', cancel);
    }
  };
  const replacement = { command, version, run };
  return replacement;
}
