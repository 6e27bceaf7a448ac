import { connectionProblem, fewPeers, isAnswering } from '../../consensus/network.ts';
import type { Consensus } from '../../consensus/index.ts';
import type { Clock } from '../../lib/clock.ts';
import type { Log } from '../../lib/log.ts';

/** Longer than a peer takes to restart, but soon enough for an operator who is watching. */
const silentForMs = 3000;
/** In a large cluster, nodes dial a few peers at a time, so a peer without a problem may be waiting for its turn. */
const turnMsPerPeer = 1000;
const checkEveryMs = 1000;

/** The most reasons to log for one address. Beyond this number, they differ only in their wording. */
const maxReasons = 8;

interface MissingPeer {
  readonly sinceMs: number;
  readonly logged: Set<string>;
}

/**
 * Logs once per address and reason that a peer is not connected, because nothing else would reveal a wrong address in
 * the list. `origin` names where the addresses come from. Returns the function that stops this.
 */
export function watchUnreachable(
  peers: Consensus<unknown>['peers'],
  origin: string,
  clock: Clock,
  log: Log,
): () => void {
  const missing = new Map<string, MissingPeer>();
  let cancel = (): void => undefined;
  const look = (): void => {
    const nowMs = clock.nowMs();
    const all = peers();
    const turnMs = all.length > fewPeers ? all.length * turnMsPerPeer : silentForMs;
    for (const peer of all) {
      const { address, expectedId, state } = peer;
      const reason = connectionProblem(peer);
      if (reason === null) {
        missing.delete(address);
        continue;
      }
      const known = missing.get(address) ?? { sinceMs: nowMs, logged: new Set() };
      missing.set(address, known);
      // A refusal is logged where it happens.
      if (state === 'refused' || nowMs - known.sinceMs < (peer.problem === null ? turnMs : silentForMs)) continue;
      if (known.logged.has(reason) || known.logged.size >= maxReasons) continue;
      known.logged.add(reason);
      const what = isAnswering(peer) ? 'not connected to the node' : 'cannot reach a node';
      log.warn({ address, peer: expectedId, reason }, `${what} at ${address} (from ${origin}): ${reason}`);
    }
    cancel = clock.at(nowMs + checkEveryMs, look);
  };
  look();
  return () => cancel();
}
