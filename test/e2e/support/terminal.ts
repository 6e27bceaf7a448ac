import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, dirname, join } from 'node:path';
import { promisify } from 'node:util';
import type { TestContext } from 'vitest';
import { withoutSettings } from '../../../scripts/lib/processes.ts';
import { waitFor } from '../../../scripts/lib/wait-for.ts';
import { availableOrSkip } from '../../support/available.ts';
import { findDebianProgram } from '../../support/find-program.ts';
import { tuttiPath } from '../../support/tutti-path.ts';

const waitMs = 120_000;
export const prompt = 'ready>';

/** A shell in a tmux server of its own, in an empty directory and with `tutti` on its PATH. It ends with the test. */
export class Terminal {
  readonly directory = mkdtempSync(join(tmpdir(), 'tutti-tmux-'));
  readonly #tmux: string;

  private constructor(tmux: string) {
    this.#tmux = tmux;
  }

  /** Starts the shell, and waits for its prompt. Skips the test if tmux is missing. */
  static async open(
    context: TestContext,
    columns: number,
    rows: number,
    shell: readonly string[] = ['env', `PS1=${prompt} `, 'HISTFILE=', 'bash', '--norc'],
  ): Promise<Terminal> {
    const terminal = new Terminal(await availableOrSkip(context, () => findDebianProgram('tmux', 'tmux')));
    context.onTestFinished(async () => {
      await terminal.#command('kill-server');
      rmSync(terminal.directory, { recursive: true, force: true, maxRetries: 5 });
    });
    const size = ['-x', String(columns), '-y', String(rows)];
    await terminal.#command(
      'set',
      '-g',
      'status',
      'off',
      ';',
      'new',
      '-d',
      ...size,
      '-c',
      terminal.directory,
      ...shell,
    );
    await terminal.shows(new RegExp(prompt));
    return terminal;
  }

  /** Types text, or presses keys that tmux knows by name, such as Enter and C-c. */
  async press(...keys: readonly string[]): Promise<void> {
    await this.#command('send-keys', '--', ...keys);
  }

  async resize(columns: number, rows: number): Promise<void> {
    await this.#command('resize-window', '-x', String(columns), '-y', String(rows));
  }

  /** Waits until the screen matches all patterns, and returns it. */
  shows(...patterns: readonly RegExp[]): Promise<string> {
    return waitFor(`a screen with ${patterns.join(' and ')}`, waitMs, async () => {
      const screen = await this.#command('capture-pane', '-p');
      if (patterns.every((pattern) => pattern.test(screen))) return screen;
      throw new Error(`\n${screen}`);
    });
  }

  /** Returns the screen and all that has scrolled off it, with wrapped lines joined. */
  async everything(): Promise<string> {
    return (await this.#command('capture-pane', '-p', '-J', '-S', '-')).replaceAll(/ +$/gm, '').trimEnd();
  }

  /** Returns whether the cursor is visible and long lines wrap. */
  async isNormal(): Promise<boolean> {
    return (await this.#command('display', '-p', '#{cursor_flag}#{wrap_flag}')).trim() === '11';
  }

  async #command(...args: readonly string[]): Promise<string> {
    const env = {
      ...withoutSettings(process.env),
      CI: '',
      NO_COLOR: '',
      LC_ALL: 'C.UTF-8',
      XDG_CONFIG_HOME: this.directory,
      XDG_DATA_HOME: this.directory,
      PATH: `${dirname(tuttiPath)}${delimiter}${process.env.PATH ?? ''}`,
    };
    const server = ['-u', '-f', '/dev/null', '-S', join(this.directory, '.socket')];
    return (await promisify(execFile)(this.#tmux, [...server, ...args], { env })).stdout;
  }
}
