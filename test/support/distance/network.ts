import { type ChildProcessByStdio, execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import type { Readable, Writable } from 'node:stream';
import { promisify } from 'node:util';
import { goTool } from '../go-tool.ts';
import { Unavailable } from '../unavailable.ts';

/** Round trips in milliseconds. Each pair is named once; a pair that is not named has no delay. */
export type RoundTrips = Readonly<Record<string, Readonly<Record<string, number>>>>;

export const threeContinents: RoundTrips = { us: { eu: 100, asia: 190 }, eu: { asia: 250 } };

/** What happens to packets in one direction. */
interface Path {
  readonly delayMs?: number;
  readonly lossPercent?: number;
  /** 0 means no limit. */
  readonly mbitPerSecond?: number;
  readonly isCut?: boolean;
}

/** Returns the path of the program that delays the packets. @throws Unavailable */
export async function findWan(): Promise<string> {
  try {
    await promisify(execFile)('unshare', ['--net', 'nsenter', 'ip', 'tuntap', 'add', 'mode', 'tun']);
  } catch (cause) {
    throw new Unavailable('distance between nodes needs Linux, root, /dev/net/tun, iproute2 and util-linux', { cause });
  }
  return goTool('wan', join(import.meta.dirname, 'wan'));
}

/** Regions with real delay between them. Several networks can exist at once, and none changes the machine's own. */
export class WideNetwork {
  readonly #child: ChildProcessByStdio<Writable, Readable, null>;
  readonly #closed: Promise<unknown>;
  readonly #answers: AsyncIterator<string>;
  readonly #namespaces = new Map<string, string>();

  private constructor(program: string) {
    this.#child = spawn(program, { stdio: ['pipe', 'pipe', 'inherit'] });
    this.#closed = once(this.#child, 'close');
    this.#answers = createInterface(this.#child.stdout)[Symbol.asyncIterator]();
  }

  /** Gives each region a network namespace, from which only the other regions can be reached. @throws Unavailable */
  static async open(roundTrips: RoundTrips): Promise<WideNetwork> {
    const network = new WideNetwork(await findWan());
    const regions = new Set(Object.entries(roundTrips).flatMap(([from, others]) => [from, ...Object.keys(others)]));
    for (const [index, region] of [...regions].entries()) await network.addRegion(region, `10.77.${index + 1}.0/24`);
    for (const [from, others] of Object.entries(roundTrips)) {
      for (const [to, roundTripMs] of Object.entries(others)) await network.setRoundTrip(from, to, roundTripMs);
    }
    return network;
  }

  /**
   * For a process that routes between namespaces of its own: creates a device that returns each packet after the delay
   * between the regions of its addresses, and drops the packets of other addresses. `program` comes from `findWan`.
   */
  static async openRouter(program: string, device: string): Promise<WideNetwork> {
    const network = new WideNetwork(program);
    await network.#ask({ do: 'router', device });
    return network;
  }

  get regions(): readonly string[] {
    return [...this.#namespaces.keys()];
  }

  async addRegion(region: string, range: string): Promise<void> {
    this.#namespaces.set(region, await this.#ask({ do: 'region', region, range }));
  }

  /** Returns an address in the region's namespace. `host` is from 1 to 254. */
  address(region: string, host = 1): string {
    return `10.77.${this.regions.indexOf(region) + 1}.${host}`;
  }

  regionOf(address: string): string {
    return this.regions[Number(address.split('.')[2]) - 1]!;
  }

  /** Returns the beginning of a command that runs the rest of it in the region, as the same process. */
  in(region: string): readonly [string, ...string[]] {
    const namespace = this.#namespaces.get(region);
    if (namespace === undefined) throw new Error(`unknown region ${region}`);
    return ['nsenter', `--net=${namespace}`, '--'];
  }

  /** Lets the test reach 127.0.0.1:`port` of the region at its own 127.0.0.1:`port`, without delay and despite cuts. */
  async expose(region: string, port: number): Promise<void> {
    await this.#ask({ do: 'expose', region, port });
  }

  async setRoundTrip(first: string, second: string, roundTripMs: number): Promise<void> {
    await this.shapeBothWays({ delayMs: roundTripMs / 2 }, first, second);
  }

  /** Changes the paths from one region to another. A region that is left out stands for all. */
  async shape(path: Path, from?: string, to?: string): Promise<void> {
    const named = (region?: string): readonly string[] => (region === undefined ? this.regions : [region]);
    await Promise.all(
      named(from).flatMap((region) => named(to).map((other) => this.#ask({ do: 'path', region, to: other, path }))),
    );
  }

  async shapeBothWays(path: Path, first: string, second?: string): Promise<void> {
    await Promise.all([this.shape(path, first, second), this.shape(path, second, first)]);
  }

  /** Silently drops all packets between the region and another one, or all others. */
  cut(region: string, other?: string): Promise<void> {
    return this.shapeBothWays({ isCut: true }, region, other);
  }

  heal(): Promise<void> {
    return this.shape({ isCut: false });
  }

  /** Returns how many bytes the path has carried, with the headers of the packets. */
  async bytes(from: string, to: string): Promise<number> {
    return Number(await this.#ask({ do: 'bytes', region: from, to }));
  }

  async close(): Promise<void> {
    this.#child.stdin.end();
    await this.#closed;
  }

  async #ask(command: object): Promise<string> {
    this.#child.stdin.write(`${JSON.stringify(command)}\n`);
    const answer = await this.#answers.next();
    if (answer.done === true) throw new Error(`wan ended at ${JSON.stringify(command)}; see its message above`);
    return answer.value;
  }
}
