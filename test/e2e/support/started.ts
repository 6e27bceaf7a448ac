import { type ChildProcess, spawn, type StdioOptions } from 'node:child_process';
import { once } from 'node:events';
import { withoutSettings } from '../../../scripts/lib/processes.ts';

/** A command in its own process group, as a shell starts it, with the output of the command and its children. */
export class Started {
  readonly child: ChildProcess;
  /** Resolves with the exit code when the command and everything that shares its output have ended. */
  readonly closed: Promise<number | null>;
  stdout = '';
  stderr = '';

  constructor(
    command: readonly string[],
    { cwd = '.', stdin = 'ignore' }: { readonly cwd?: string; readonly stdin?: 'ignore' | 'pipe' | number } = {},
  ) {
    const stdio: StdioOptions = [stdin, 'pipe', 'pipe'];
    const env = { ...withoutSettings(process.env), NO_COLOR: '1' };
    this.child = spawn(command[0]!, command.slice(1), { cwd, stdio, env, detached: true });
    this.closed = once(this.child, 'close').then(([code]) => code as number | null);
    this.child.stdout!.setEncoding('utf8').on('data', (text: string) => (this.stdout += text));
    this.child.stderr!.setEncoding('utf8').on('data', (text: string) => (this.stderr += text));
  }

  /** Waits until the command prints this text on standard error. Rejects with all output if the command ends first. */
  async says(text: string): Promise<void> {
    const ended = this.closed.then((code) => {
      throw new Error(`ended with ${code} before it said "${text}": ${this.stdout}${this.stderr}`);
    });
    ended.catch(() => undefined);
    while (!this.stderr.includes(text)) await Promise.race([once(this.child.stderr!, 'data'), ended]);
  }

  signalGroup(signal: NodeJS.Signals): void {
    process.kill(-this.child.pid!, signal);
  }

  /** Kills the processes of the command that still run. */
  killGroup(): void {
    try {
      this.signalGroup('SIGKILL');
    } catch (error) {
      // macOS reports EPERM for a group in which only zombies are left.
      const { code } = error as NodeJS.ErrnoException;
      if (code !== 'ESRCH' && code !== 'EPERM') throw error;
    }
  }
}
