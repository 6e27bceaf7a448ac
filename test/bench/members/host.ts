// Runs some of the members of test/bench/members.ts, and answers each of its orders with one message.
import { type Consensus, customTimings, openMember } from '../../../node/src/consensus/index.ts';
import { type Clock, systemClock } from '../../../node/src/lib/clock.ts';

export interface Place {
  readonly id: string;
  readonly dataDirectory: string;
  readonly nodes: string;
  readonly transport: 'grpc' | 'tcp';
}

export interface MemberState {
  readonly id: string;
  readonly leading: boolean;
  readonly term: number;
  /** Whether its log names every member as a voter. */
  readonly isFounded: boolean;
  readonly appliedIndex: number;
  readonly connectedPeers: number;
}

const slowdown = Number(process.argv[2]);
const real: Clock = { ...systemClock };
Object.assign(systemClock, {
  nowMs: () => real.nowMs() / slowdown,
  at: (atMs, callback) => real.at(atMs * slowdown, callback),
} satisfies Clock);
const timings = customTimings(100, 500);

const members = new Map<string, Consensus<undefined>>();

const orders = {
  async open(places: readonly Place[]): Promise<void> {
    const common = {
      stateMachine: { apply: (): undefined => undefined },
      secret: 'the secret of this benchmark',
      timings,
    };
    await Promise.all(places.map(async (place) => members.set(place.id, await openMember({ ...place, ...common }))));
  },
  async close(places: readonly Place[]): Promise<void> {
    await Promise.all(places.map(({ id }) => members.get(id)!.close()));
  },
  /** Returns the index of a new entry, and how long it took to commit and apply it. */
  async propose(leader: string): Promise<{ readonly index: number; readonly tookMs: number }> {
    const startedMs = performance.now();
    const { index } = await members.get(leader)!.propose(new Uint8Array(256));
    return { index, tookMs: performance.now() - startedMs };
  },
  states: (): readonly MemberState[] =>
    [...members].map(([id, member]) => {
      const { leading, term, appliedIndex, membership } = member.status();
      const connectedPeers = member.peers().filter(({ state }) => state === 'connected').length;
      return { id, leading, term, isFounded: membership?.unmet === 0, appliedIndex, connectedPeers };
    }),
  usage(): { readonly cpuMs: number; readonly rssBytes: number } {
    const { user, system } = process.cpuUsage();
    return { cpuMs: (user + system) / 1_000, rssBytes: process.memoryUsage.rss() };
  },
};

export type Orders = typeof orders;

process.on('disconnect', () => process.exit());
// A rejection ends this process, and with it the benchmark.
process.on('message', ([name, argument]: [keyof Orders, never]) => {
  void Promise.resolve(orders[name](argument)).then((answer: unknown) => process.send!({ answer }));
});
