import { isSameAddress } from '../../transport/addresses.ts';
import { type Identify, type LocatedNode, locateNodes } from './address-prober.ts';

/** What a node without a log learns from the addresses that discovery lists. */
export interface Survey {
  /** A node that belongs to a founded cluster, or null. */
  readonly member: LocatedNode | null;
  /** The addresses that did not answer. A node there may know of a cluster, so none may be founded yet. */
  readonly silent: readonly string[];
  /** Whether the list contains this node, under its own address or another one. */
  readonly listsSelf: boolean;
}

/** Asks at every address but this node's own whether a cluster exists. */
export async function survey(
  self: Pick<LocatedNode, 'address' | 'session'>,
  addresses: readonly string[],
  identify: Identify,
): Promise<Survey> {
  const others = otherAddresses(self.address, addresses);
  const located = await locateNodes(others, identify);
  return {
    member: located.find(({ clusterId }) => clusterId !== null) ?? null,
    silent: others.filter((other) => !located.some(({ address }) => address === other)),
    listsSelf: others.length < addresses.length || located.some(({ session }) => session === self.session),
  };
}

/** Returns the addresses without `own`, however it is spelled. */
export function otherAddresses(own: string, addresses: readonly string[]): readonly string[] {
  return addresses.filter((address) => !isSameAddress(address, own));
}
