import type { Clock } from '../../../lib/clock.ts';
import type { PeerStream } from './peer-stream.ts';

/**
 * The time between pings. It keeps the sixteen clock samples recent, and limits how long a dead connection goes
 * unnoticed. At 200 ms, an idle follower in a cluster of three handled as many pings as heartbeats.
 */
export const pingIntervalMs = 500;

/**
 * After this much silence, a connection counts as dead even without a reset, for example because a cable was pulled or
 * a machine has vanished. Elections have their own timeouts and do not wait for this one. It corresponds to four lost
 * pings, so a pause of one second does not close a stream.
 */
export const silentAfterMs = 2_000;

/** The longest pause of the pings. Some firewalls forget a connection after four minutes. */
export const maxPauseMs = 180_000;

/** If a tick is this late, this process itself was paused, so the silence says nothing about the peer. */
const stalledAfterMs = silentAfterMs / 2;

/**
 * Calls `onTick` every `pingIntervalMs`, and `onSilent` once if the peer is silent. Silence before `fromMs` does not
 * count. Returns a function that stops the watch.
 */
export function watchLiveness(
  clock: Clock,
  stream: PeerStream,
  onTick: () => void,
  onSilent: (reason: string) => void,
  fromMs = clock.nowMs(),
): () => void {
  let lastTickMs = fromMs;
  let cancel = clock.at(lastTickMs + pingIntervalMs, tick);
  function tick(): void {
    const nowMs = clock.nowMs();
    if (nowMs - lastTickMs > stalledAfterMs) stream.lastHeardMs = nowMs;
    lastTickMs = nowMs;
    if (nowMs - Math.max(stream.lastHeardMs, fromMs) > silentAfterMs)
      return onSilent(`silent: nothing received from the peer for ${silentAfterMs} ms`);
    cancel = clock.at(nowMs + pingIntervalMs, tick);
    // This comes last because it may end the stream.
    onTick();
  }
  return () => cancel();
}
