// Takes the processor time of commands and requests, and fails unless they succeed.
import { exitCodes } from '../../../node/src/lib/exit-codes.ts';
import { sumBy } from '../../../node/src/lib/sum.ts';
import { run } from '../../e2e/support/tutti.ts';
import { median } from '../../support/quantile.ts';
import { cpuMs, endedChildrenMs } from '../cpu-time.ts';

/** A server under test, with the processes whose time counts. */
export interface Server {
  /** Tells its routes from those of a node. */
  readonly prefix: string;
  readonly url: string;
  readonly headers?: Readonly<Record<string, string>>;
  pids(): readonly number[];
}

interface Request {
  /** The path with the values of its parameters. */
  readonly path?: string;
  readonly body?: object;
  readonly status?: number;
}

/** Linux counts in steps of 10 ms, so a route gets so many requests, unless it has taken enough time before. */
const [maxReads, enoughMs] = [10, 1_000];

export class Meter {
  readonly figuresMs = new Map<string, number>();
  /** The commands that work only on local files. */
  readonly local = new Set<string>();
  readonly program: string;
  readonly environment: Record<string, string>;
  readonly #rounds: number;

  constructor(program: string, environment: Record<string, string>, rounds: number) {
    this.program = program;
    this.environment = environment;
    this.#rounds = rounds;
  }

  /** Like `command`, for one that works only on local files. */
  localCommand(name: string, more: string, expected: RegExp): Promise<void> {
    this.local.add(name);
    return this.command(name, more, expected);
  }

  /** Runs a command in each round, and keeps the median. `more` are the arguments that the name leaves out. */
  async command(name: string, more: string, expected: RegExp): Promise<void> {
    const timesMs: number[] = [];
    for (let round = 0; round < this.#rounds; round++) {
      await this.commandOnce(name, more, expected);
      timesMs.push(this.figuresMs.get(name)!);
    }
    this.figuresMs.set(name, median(timesMs));
  }

  /** Runs a command that cannot be repeated. Its time includes that of its child processes. */
  async commandOnce(name: string, more: string, expected: RegExp): Promise<void> {
    const args = `${name} ${more}`.trim().split(' ').slice(1);
    const beforeMs = endedChildrenMs();
    const { code, stdout, stderr } = await run(this.program, args, this.environment);
    this.#keep(name, endedChildrenMs() - beforeMs);
    // On a busy machine, a run may fall behind its schedule.
    if ((code !== exitCodes.ok && code !== exitCodes.generatorLimited) || !expected.test(stdout + stderr))
      throw new Error(`${name} ended with ${code}, and should print ${expected}:\n${stdout.slice(0, 3_000)}${stderr}`);
  }

  /** Keeps the time that processes which go on serving have taken so far. */
  started(name: string, pids: readonly number[]): void {
    this.#keep(name, sumBy(pids, cpuMs) / pids.length);
  }

  /** Keeps the mean time that the server takes for a route such as `GET /run`. Only a GET is repeated. */
  async route(server: Server, route: string, expected: RegExp, request: Request = {}): Promise<void> {
    const [method, pattern] = route.split(' ') as [string, string];
    const { path = pattern, body, status = 200 } = request;
    const isJson = body !== undefined && !(body instanceof FormData);
    const headers = { ...server.headers, ...(isJson && { 'content-type': 'application/json' }) };
    const sent = { method, headers, body: isJson ? JSON.stringify(body) : (body ?? null) };
    const pids = server.pids();
    const beforeMs = sumBy(pids, cpuMs);
    let [count, tookMs] = [0, 0];
    while (count < (method === 'GET' ? maxReads : 1) && tookMs < enoughMs) {
      const response = await fetch(server.url + path, sent);
      const text = await response.text();
      if (response.status !== status || !expected.test(text))
        throw new Error(
          `${route} should answer ${status} with ${expected}: ${response.status} ${text.slice(0, 3_000)}`,
        );
      count++;
      tookMs = sumBy(pids, cpuMs) - beforeMs;
    }
    this.#keep(server.prefix + route, tookMs / count);
  }

  #keep(name: string, ms: number): void {
    console.error(`${name}: ${Math.round(ms)} ms`);
    this.figuresMs.set(name, ms);
  }
}
