import { mkdtemp, rm } from 'node:fs/promises';
import { setTimeout as pause } from 'node:timers/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach } from 'vitest';
import type {
  Consensus,
  ConsensusEvent,
  DiscoveryMemberOptions,
  MemberOptions,
} from '../../../../node/src/consensus/index.ts';
import { openMember } from '../../../../node/src/consensus/index.ts';
import { TuttiError } from '../../../../node/src/lib/errors.ts';
import { eventually } from './eventually.ts';
import { Ledger } from './real-node.ts';

export interface Node {
  readonly id: string;
  readonly consensus: Consensus<number>;
  readonly ledger: Ledger;
  readonly events: ConsensusEvent[];
}

let parent: string;
/** The members that a test has opened. Those still open at its end are closed. */
export const nodes: Node[] = [];

/** For each test of the calling file: creates a folder before it, and closes everything after it. */
export function closeMembersAfterEach(): void {
  beforeEach(async () => {
    parent = await mkdtemp(join(tmpdir(), 'tutti-members-'));
  });
  afterEach(async () => {
    await Promise.all(nodes.map(({ consensus }) => consensus.close()));
    nodes.length = 0;
    await rm(parent, { recursive: true });
  });
}

export type Wire = 'grpc' | 'tcp';

export async function open(
  id: string,
  list: string,
  transport: Wire,
  at?: string,
  options: Pick<
    MemberOptions<number>,
    'apiToken' | 'limits' | 'log' | 'postgresUrl' | 'removeDeadAfterMs' | 'storage' | 'timings' | 'tls'
  > = {},
): Promise<Node> {
  const ledger = new Ledger();
  const consensus = await openMember<number>({
    id,
    nodes: list,
    transport,
    dataDirectory: dataOf(id),
    stateMachine: ledger,
    secret: 'between friends',
    ...options,
    ...(at !== undefined && { join: at }),
  });
  return track(id, consensus, ledger);
}

/** Opens a member that finds the others through discovery. `a` is the founder. */
export async function discover(
  id: string,
  options: Pick<DiscoveryMemberOptions<number>, 'address' | 'discovery' | 'log' | 'signal' | 'storage' | 'bind'>,
): Promise<Node> {
  const ledger = new Ledger();
  const own = { id, dataDirectory: dataOf(id), stateMachine: ledger, secret: 'between friends', founder: 'a' };
  return track(id, await openMember<number>({ ...own, ...options }), ledger);
}

function track(id: string, consensus: Consensus<number>, ledger: Ledger): Node {
  const events: ConsensusEvent[] = [];
  consensus.subscribe((event) => events.push(event));
  const node = { id, consensus, ledger, events };
  nodes.push(node);
  return node;
}

export const leader = (): Promise<Node> =>
  eventually('a leader', () => nodes.find(({ consensus }) => consensus.status().leading));

/** The member ends, or has ended, and the others continue without it. */
export async function stop(node: Node): Promise<void> {
  nodes.splice(nodes.indexOf(node), 1);
  await node.consensus.close();
}

/** The data directory of the member with this id. */
export const dataOf = (id: string): string => join(parent, id);

/** The member's disk is lost: the next member with this id finds an empty data directory. */
export const wipe = (id: string): Promise<void> => rm(dataOf(id), { recursive: true });

/** A request to the current leader; see `insist`. */
export const asLeader = (ask: (consensus: Consensus<number>) => Promise<unknown>): Promise<void> =>
  insist(async () => ask((await leader()).consensus));

/**
 * Retries where that may help, and where the outcome is unknown, because other processes on the machine may cost a
 * leader its place.
 */
export async function insist(ask: () => Promise<unknown>): Promise<void> {
  for (let isUnknown = false; ;) {
    try {
      await ask();
      return;
    } catch (error) {
      const { code, isRetryable } = TuttiError.from(error);
      // The membership change was made after all.
      if (isUnknown && code === 'CHANGE_IMPOSSIBLE') return;
      if (!isRetryable && code !== 'OUTCOME_UNKNOWN') throw error;
      isUnknown ||= code === 'OUTCOME_UNKNOWN';
      await pause(10);
    }
  }
}

/** Writes a new text exactly once: after a failed attempt, a linearizable read shows whether it took effect. */
export function write(text: string): Promise<void> {
  let wasProposed = false;
  return insist(async () => {
    const { consensus, ledger } = await leader();
    if (wasProposed && (await consensus.read(() => ledger.applied.includes(text)))) return;
    wasProposed = true;
    await consensus.propose(Buffer.from(text));
  });
}

/** All open members have applied the same commands in the same order. */
export const areEven = (): boolean => new Set(nodes.map(({ ledger }) => ledger.applied.join())).size === 1;

export const hasEnded = ({ events }: Node): boolean =>
  events.some((event) => event.kind === 'fatal' && TuttiError.from(event.error).code === 'REMOVED');
