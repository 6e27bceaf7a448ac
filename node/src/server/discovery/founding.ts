import { z } from 'zod';
import type { LocatedNode } from '../../consensus/joining.ts';
import { nodeIdPattern } from '../../lib/text/names.ts';
import { parseAddress } from '../../lib/net/address.ts';

export type { Identify, LocatedNode, NodeInfo } from '../../consensus/joining.ts';
import { parseJson } from '../../lib/text/parse-json.ts';

export interface Founder {
  readonly id: string;
  /** host:port at the time of the founding. */
  readonly address: string;
  /** If present, the node counts as this founder only while it has this disk. */
  readonly incarnation?: string | undefined;
}

/** The founders of the cluster. The list is written once, and is the same for every node. */
export interface Founding {
  readonly founders: readonly Founder[];
  /**
   * The id of the cluster, or null until it is founded. After that no node founds it again, not even founders that lost
   * their disks.
   */
  readonly clusterId: string | null;
}

// People may edit the text, so its ids and addresses are checked.
const id = z.string().regex(nodeIdPattern);
const address = z.string().refine((text) => typeof parseAddress(text, 1) !== 'string');
const schema = z.strictObject({
  formatVersion: z.literal(1),
  founders: z.array(z.strictObject({ id, address, incarnation: z.string().optional() })).min(1),
  clusterId: z.string().min(1).nullable(),
});

export function encodeFounding({ founders, clusterId }: Founding): string {
  return `${JSON.stringify({ formatVersion: 1, founders, clusterId }, null, 2)}\n`;
}

/** Returns null if the text is not a founding in this format. */
export function decodeFounding(text: string): Founding | null {
  const read = parseJson(schema, text);
  if (read === null) return null;
  const { founders, clusterId } = read;
  const isUnique = new Set(founders.map(({ id }) => id)).size === founders.length;
  return isUnique ? { founders, clusterId } : null;
}

export type FoundingStep =
  | { readonly kind: 'found'; readonly founding: Founding }
  | { readonly kind: 'wait'; readonly reason: string };

/**
 * Decides whether this node may found a cluster now, given the nodes that answer. It may once there are `expected`
 * distinct nodes, this one included, and none of them belongs to a founded cluster. A node that answers at two
 * addresses, or with this node's id, counts once. With `namesDisks`, the founding names the disk of each founder.
 */
export function nextStep(
  self: LocatedNode,
  expected: number,
  located: readonly LocatedNode[],
  namesDisks = false,
): FoundingStep {
  const member = located.find(({ clusterId }) => clusterId !== null);
  if (member !== undefined) {
    const reason = `"${member.nodeId}" at ${member.address} belongs to a founded cluster; waiting for the list of its founders`;
    return { kind: 'wait', reason };
  }
  if (self.isLearner) return { kind: 'wait', reason: 'a learner cannot found a cluster; waiting for the founders' };
  const present = [self, ...distinct(self, located).filter(({ isLearner }) => !isLearner)];
  if (present.length < expected) {
    const names = present.map(({ nodeId }) => `"${nodeId}"`).join(', ');
    return { kind: 'wait', reason: `${present.length} of ${expected} expected nodes are up: ${names}` };
  }
  const founders = present
    .slice(0, expected)
    .map(({ nodeId: id, address, incarnation }) => ({ id, address, ...(namesDisks && { incarnation }) }))
    .sort((a, b) => compare(a.id, b.id));
  return { kind: 'found', founding: { founders, clusterId: null } };
}

/** Removes duplicates by id, process and address. The order is by id, so that every node gets the same result. */
function distinct(self: LocatedNode, located: readonly LocatedNode[]): readonly LocatedNode[] {
  const seen = new Set(keysOf(self));
  const ordered = [...located].sort((a, b) => compare(a.nodeId, b.nodeId) || compare(a.address, b.address));
  return ordered.filter((node) => {
    const keys = keysOf(node);
    if (keys.some((key) => seen.has(key))) return false;
    for (const key of keys) seen.add(key);
    return true;
  });
}

function keysOf({ nodeId, session, address }: LocatedNode): readonly string[] {
  return [`id ${nodeId}`, `session ${session}`, `address ${address}`];
}

function compare(a: string, b: string): number {
  return a < b ? -1 : a > b ? 1 : 0;
}
