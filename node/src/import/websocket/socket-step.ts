import type { Entry } from '../har/entries.ts';
import type { Hop } from '../har/redirects.ts';
import { type Connection, type Item, minPauseMs, thinkTimeOf } from '../har/timeline.ts';
import type { Omissions } from '../omissions.ts';
import type { DraftGroup, DraftNode, DraftStep } from '../plan/draft-plan.ts';
import { opensSocket } from './read-socket.ts';

/** Returns the hop with a `websocket` step if its request opens a WebSocket, or else unchanged. */
export function withSocketStep(hop: Hop, entries: readonly Entry[], omissions: Omissions): Hop {
  const { entry } = hop;
  if (!opensSocket(entry.response.status)) return hop;
  const step: DraftStep = { ...hop.step, inner: [], action };
  const connection: Connection = {
    closedMs: closedMsOf(entry, entries),
    stepsApart,
    noteEarlyClose: () => omissions.note('WebSockets that close before the steps that they overlapped', step.name),
  };
  return { entry, step, connection };
}

const action: NonNullable<DraftStep['action']> = ({ body }, { target }) => {
  const hasSubprotocols = body?.kind === 'socket' && body.subprotocols.length > 0;
  return { websocket: { ...target, ...(hasSubprotocols && { subprotocols: body.subprotocols }) } };
};

/** If the recording does not say when a WebSocket closed, it is taken to stay open until the next page. */
function closedMsOf({ startedMs, endedMs, messages }: Entry, entries: readonly Entry[]): number {
  if (messages.length > 0 || endedMs - startedMs > 1_000)
    return messages.reduce((latest, { atMs }) => (atMs > latest ? atMs : latest), endedMs);
  return entries.find((each) => each.isNavigation && each.startedMs > startedMs)?.startedMs ?? entries.at(-1)!.endedMs;
}

/**
 * Returns the steps of a WebSocket that runs apart from the other steps. It waits only for replies to its own messages
 * and for values that a step needs, because the other steps may have caused the remaining messages.
 */
function stepsApart(socket: Item, messages: readonly Item[], keepsPace: boolean): readonly DraftNode[] {
  let previousMs = socket.startedMs;
  const waitUntil = (atMs: number): readonly DraftGroup[] =>
    keepsPace && atMs - previousMs >= minPauseMs ? [{ steps: [], thinkTime: thinkTimeOf(atMs - previousMs) }] : [];
  const nodes = messages.flatMap(({ steps, startedMs }, at): readonly DraftNode[] => {
    const [step] = steps as [DraftStep];
    const { isSent } = step.message!;
    if (!isSent && step.extract.length === 0 && !messages[at - 1]?.steps[0]!.message!.isSent) return [];
    const wait = isSent ? waitUntil(startedMs) : [];
    previousMs = startedMs;
    return [...wait, step];
  });
  return [...nodes, ...waitUntil(socket.closedMs!)];
}
