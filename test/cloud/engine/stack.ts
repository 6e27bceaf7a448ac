import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import type { Workspace } from './workspace.ts';

/** An operation on one resource, done or, in a preview, planned. */
export interface Step {
  /** "create", "update", "replace", "delete", "same", ... */
  readonly op: string;
  readonly type: string;
  readonly name: string;
}

interface EngineEvent {
  readonly resourcePreEvent?: {
    readonly metadata: { readonly op: string; readonly type: string; readonly urn: string };
  };
}

/** The output of a failed command. */
export class PulumiError extends Error {}

/** A stack, operated by the real `pulumi` command in the folder of the program. */
export class Stack {
  readonly #workspace: Workspace;
  readonly #name: string;

  constructor(workspace: Workspace, name: string) {
    this.#workspace = workspace;
    this.#name = name;
  }

  static async init(workspace: Workspace, name: string): Promise<Stack> {
    const stack = new Stack(workspace, name);
    await stack.run('stack', 'init', name, '--non-interactive');
    return stack;
  }

  /** Sets values, whose keys have the syntax of `pulumi config set --path`. */
  async configure(values: Readonly<Record<string, string>>): Promise<void> {
    const pairs = Object.entries(values).flatMap(([key, value]) => ['--plaintext', `${key}=${value}`]);
    await this.run('config', 'set-all', '--stack', this.#name, '--path', ...pairs);
  }

  async unset(key: string): Promise<void> {
    await this.run('config', 'rm', '--stack', this.#name, '--path', key);
  }

  /** Updates the stack and returns all changes. */
  async up(...flags: readonly string[]): Promise<readonly Step[]> {
    return this.#steps('up', '--yes', '--skip-preview', ...flags);
  }

  async preview(): Promise<readonly Step[]> {
    return this.#steps('preview');
  }

  async destroy(): Promise<readonly Step[]> {
    return this.#steps('destroy', '--yes', '--skip-preview');
  }

  async outputs(): Promise<Readonly<Record<string, unknown>>> {
    return JSON.parse(await this.run('stack', 'output', '--stack', this.#name, '--json')) as Record<string, unknown>;
  }

  /** Runs a command of pulumi and returns its standard output. Rejects with a PulumiError that contains all output. */
  async run(...args: readonly string[]): Promise<string> {
    const child = spawn('pulumi', [...args, '--color', 'never'], {
      cwd: this.#workspace.folder,
      env: { ...process.env, ...this.#workspace.environment },
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    const output = { stdout: '', stderr: '' };
    for (const name of ['stdout', 'stderr'] as const)
      child[name].setEncoding('utf8').on('data', (text: string) => (output[name] += text));
    const [code] = (await once(child, 'close')) as [number | null];
    if (code !== 0)
      throw new PulumiError(`pulumi ${args.join(' ')} (${code ?? 'killed'}):\n${output.stdout}${output.stderr}`);
    return output.stdout;
  }

  async #steps(...args: readonly string[]): Promise<readonly Step[]> {
    const log = join(this.#workspace.folder, '../events.json');
    rmSync(log, { force: true });
    await this.run(...args, '--stack', this.#name, '--non-interactive', '--event-log', log);
    const events = readFileSync(log, 'utf8')
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line) as EngineEvent);
    return events.flatMap(({ resourcePreEvent }) => {
      if (resourcePreEvent === undefined || resourcePreEvent.metadata.op === 'same') return [];
      const { op, type, urn } = resourcePreEvent.metadata;
      return [{ op, type, name: urn.split('::').at(-1)! }];
    });
  }
}
