import { spawn } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { endWithUs } from '../../support/end-with-us.ts';
import { sourceCondition } from '../../support/source-condition.ts';

const root = join(import.meta.dirname, '../../..');
const serverPath = join(root, 'examples/key-value/server.ts');
/** The options that node/bin/tutti sets, since several members share the cores of one machine. */
export const nodeOptions = [
  sourceCondition,
  '--v8-pool-size=1',
  '--initial-old-space-size=128',
  '--max-semi-space-size=4',
];
/** Keeps compiled code between starts, as the program itself does, since these tests start some thirty processes. */
const env = { ...process.env, NODE_COMPILE_CACHE: join(root, 'node_modules/.cache/tutti') };

export interface Status {
  readonly nodeId: string;
  readonly role: string;
  readonly leading: boolean;
  readonly term: number;
  readonly leaderId: string | null;
  readonly appliedIndex: number;
  readonly snapshotIndex: number;
  readonly membership: { readonly unmet: number } | null;
}

export interface Digest {
  readonly appliedIndex: number;
  readonly digest: string;
}

export interface Reply {
  readonly status: number;
  readonly body: Readonly<Record<string, unknown>>;
}

/** Runs the example's `server.ts` in a process of its own. */
export class KeyValueNode {
  readonly id: string;
  readonly #child: ChildProcess;
  readonly #output: string[] = [];
  #url = '';

  get url(): string {
    return this.#url;
  }

  private constructor(id: string, child: ChildProcess) {
    this.id = id;
    this.#child = child;
    child.stderr!.on('data', (chunk: Buffer) => this.#output.push(chunk.toString()));
  }

  static spawn(id: string, options: readonly string[]): KeyValueNode {
    const child = spawn(process.execPath, [...nodeOptions, serverPath, ...options], {
      stdio: ['ignore', 'pipe', 'pipe'],
      env,
    });
    return new KeyValueNode(id, endWithUs(child));
  }

  static async start(id: string, nodes: string, dataDir: string, more: readonly string[] = []): Promise<KeyValueNode> {
    const data = join(dataDir, id);
    const node = KeyValueNode.spawn(id, [
      '--id',
      id,
      '--nodes',
      nodes,
      '--http',
      '127.0.0.1:0',
      '--data',
      data,
      ...more,
    ]);
    const lines = createInterface({ input: node.#child.stdout! });
    const ended = once(node.#child, 'exit').then(() => {
      throw new Error(`${id} ended before it listened: ${node.output}`);
    });
    const [line] = (await Promise.race([once(lines, 'line'), ended])) as [string];
    ended.catch(() => undefined);
    node.#url = (JSON.parse(line) as { http: string }).http;
    return node;
  }

  get pid(): number {
    return this.#child.pid!;
  }

  get output(): string {
    return this.#output.join('');
  }

  get isRunning(): boolean {
    return this.#child.exitCode === null && this.#child.signalCode === null;
  }

  /**
   * Gives each request its own connection, so that a request to a lost node fails at once and is never repeated
   * automatically.
   */
  async ask(method: string, path: string, body?: string, headers: Record<string, string> = {}): Promise<Reply> {
    const response = await fetch(`${this.#url}${path}`, {
      method,
      headers: { connection: 'close', ...headers },
      signal: AbortSignal.timeout(20_000),
      ...(body === undefined ? {} : { body }),
    });
    return { status: response.status, body: (await response.json()) as Reply['body'] };
  }

  async status(): Promise<Status> {
    return (await this.ask('GET', '/status')).body as unknown as Status;
  }

  async digest(): Promise<Digest> {
    const { status, body } = await this.ask('GET', '/digest');
    if (status !== 200) throw new Error(`${this.id} answered with ${status} ${JSON.stringify(body)}`);
    return body as unknown as Digest;
  }

  /** Resolves with the exit code. */
  async ended(): Promise<number | null> {
    if (this.isRunning) await once(this.#child, 'exit');
    return this.#child.exitCode;
  }

  /** Asks the process to stop in order, and resolves with the exit code. */
  stop(): Promise<number | null> {
    this.#child.kill('SIGTERM');
    return this.ended();
  }

  signal(signal: NodeJS.Signals): void {
    this.#child.kill(signal);
  }

  async kill(): Promise<void> {
    if (!this.isRunning) return;
    this.#child.kill('SIGKILL');
    await this.ended();
  }
}
