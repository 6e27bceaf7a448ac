import { encodeMembership, initialMembership } from '../../../node/src/consensus/raft/state/membership.ts';
import type { Effects, RaftCore } from '../../../node/src/consensus/raft/core.ts';
import type { Message } from '../../../node/src/consensus/raft/messages.ts';
import { createRaft } from '../../../node/src/consensus/raft/raft.ts';
import { timingProfiles } from '../../../node/src/consensus/raft/types.ts';
import { decodeFrame, encodeFrame } from '../../../node/src/consensus/transport/codec/codec.ts';
import { defaultRaftLimits } from '../../../node/src/consensus/member/options.ts';

const hopMs = 1;
const timings = timingProfiles.lan;

/** The figures of an idle cluster over the measured time. */
export interface Cost {
  readonly messages: number;
  readonly bytes: number;
  readonly heartbeats: number;
  readonly cpuUs: number;
}

/**
 * A cluster whose members all have the founding entry. The first member has the shortest timer, so it becomes the
 * leader.
 */
class Idle {
  readonly #cores: ReadonlyMap<string, RaftCore>;
  #inFlight: { readonly atMs: number; readonly bytes: Uint8Array; readonly from: string; readonly to: string }[] = [];
  #nowMs = 0;
  messages = 0;
  bytes = 0;
  heartbeats = 0;

  constructor(size: number) {
    const voters = Array.from({ length: size }, (_, at) => ({ id: `node-${at}`, incarnation: `disk-${at}` }));
    const data = encodeMembership(initialMembership({ clusterId: 'bench', voters, unmet: 0 }));
    const entry = { index: 1, term: 1, kind: 'membership' as const, data };
    this.#cores = new Map(
      voters.map((self, at) => [
        self.id,
        createRaft({
          self,
          listedSize: size,
          proposedClusterId: 'bench',
          timings,
          limits: defaultRaftLimits,
          random: () => (at === 0 ? 0 : 0.99),
          snapshot: null,
          base: { index: 0, term: 0 },
          removeDeadAfterMs: Infinity,
          hardState: { term: 1, votedFor: null, foundedElsewhere: false },
          entries: [entry],
        }),
      ]),
    );
    this.#elect();
  }

  /** Lets the idle cluster run for `ms` of virtual time. */
  run(ms: number): void {
    for (const untilMs = this.#nowMs + ms; this.#nowMs < untilMs;) {
      const dueMs = Math.min(this.#inFlight[0]?.atMs ?? Infinity, ...this.#deadlines());
      this.#nowMs = Math.max(this.#nowMs, dueMs);
      this.#deliver();
      for (const [id, core] of this.#cores) {
        if (core.deadlineMs() <= this.#nowMs) this.#carryOut(id, core.step({ kind: 'tick' }, this.#nowMs));
      }
    }
  }

  #elect(): void {
    for (const [id, core] of this.#cores) this.#carryOut(id, core.step({ kind: 'tick' }, 0));
    this.run(1_000);
    if ([...this.#cores.values()].filter((core) => core.status().role === 'leader').length !== 1) {
      throw new Error('a cluster without faults has one leader');
    }
    this.messages = this.bytes = this.heartbeats = 0;
  }

  *#deadlines(): Iterable<number> {
    for (const core of this.#cores.values()) yield core.deadlineMs();
  }

  #deliver(): void {
    const due = this.#inFlight.filter(({ atMs }) => atMs <= this.#nowMs);
    this.#inFlight = this.#inFlight.filter(({ atMs }) => atMs > this.#nowMs);
    for (const { bytes, from, to } of due) {
      const frame = decodeFrame(bytes, { from, to });
      if (frame.kind !== 'raft') throw new Error(`a frame of kind ${frame.kind}`);
      const fromIncarnation = from.replace('node', 'disk');
      const input = { kind: 'message' as const, message: frame.message, fromIncarnation };
      this.#carryOut(to, this.#cores.get(to)!.step(input, this.#nowMs));
    }
  }

  /** Writes to disk take no time. */
  #carryOut(id: string, { persist, sendNow, sendAfterPersist }: Effects): void {
    for (const message of [...sendNow, ...sendAfterPersist]) this.#send(message);
    if (persist === null) return;
    this.#carryOut(id, this.#cores.get(id)!.step({ kind: 'persisted', ticket: persist.ticket }, this.#nowMs));
  }

  #send(message: Message): void {
    const bytes = encodeFrame({ kind: 'raft', message });
    this.messages += 1;
    this.bytes += bytes.length;
    if (message.kind === 'heartbeat') this.heartbeats += 1;
    this.#inFlight.push({ atMs: this.#nowMs + hopMs, bytes, from: message.from, to: message.to });
  }
}

/** Measures tutti's consensus cores and the encoding of their messages for this many simulated seconds. */
export function measureOurs(size: number, seconds: number): Cost {
  const cluster = new Idle(size);
  const before = process.cpuUsage();
  cluster.run(seconds * 1_000);
  const { user, system } = process.cpuUsage(before);
  const { messages, bytes, heartbeats } = cluster;
  return { messages, bytes, heartbeats, cpuUs: user + system };
}
