import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { withoutSettings } from '../../../scripts/lib/processes.ts';
import { tuttiPath } from '../../support/tutti-path.ts';

export interface Ended {
  readonly code: number | null;
  readonly stdout: string;
  readonly stderr: string;
}

/** Runs a command of tutti to its end. */
export const tutti = (args: readonly string[], environment: Record<string, string> = {}): Promise<Ended> =>
  run(tuttiPath, args, environment);

export async function run(
  command: string,
  args: readonly string[],
  environment: Record<string, string> = {},
): Promise<Ended> {
  const child = spawn(command, args, {
    stdio: ['ignore', 'pipe', 'pipe'],
    env: { ...withoutSettings(process.env), NO_COLOR: '1', ...environment },
  });
  let stdout = '';
  let stderr = '';
  child.stdout.setEncoding('utf8').on('data', (text: string) => (stdout += text));
  child.stderr.setEncoding('utf8').on('data', (text: string) => (stderr += text));
  const [code] = (await once(child, 'close')) as [number | null];
  return { code, stdout, stderr };
}
