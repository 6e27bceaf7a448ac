import type { Entry } from '../har/entries.ts';
import type { Hop } from '../har/redirects.ts';
import { minPauseMs } from '../har/timeline.ts';
import { changesSomething } from '../http/request.ts';
import type { Omissions } from '../omissions.ts';
import type { DraftStep } from '../plan/draft-plan.ts';
import { type Heartbeats, heartbeatsOf } from './heartbeats.ts';
import { messagesOf } from './message-steps.ts';
import { opensSocket } from './read-socket.ts';

/** A server that ends a session, as after a logout, closes its WebSocket within this time. */
const maxCloseMs = 2_000;
/**
 * Answers the pings of an Engine.IO server. They come only every 25 s, so a short recording has none, but a plan with
 * longer pauses gets them.
 */
const engineIoReply = { reply: [{ when: "message.text == '2'", text: '3' }] };

/** Returns the hop with a `websocket` step and its messages if its request opens a WebSocket, or else unchanged. */
export function withSocketStep(hop: Hop, entries: readonly Entry[], omissions: Omissions): Hop {
  const { entry } = hop;
  if (!opensSocket(entry.response.status)) return hop;
  const closedMs = closedMsOf(entry, entries);
  const changesMs = entries.filter(({ request }) => changesSomething(request)).map(({ startedMs }) => startedMs);
  const heartbeats = heartbeatsOf(entry.messages, entry.startedMs, closedMs);
  if (heartbeats.repliesVary)
    omissions.note('replies to heartbeats, which always send the first recorded one', entry.source);
  const isEngineIo = entry.request.query.some(({ name, value }) => name === 'EIO' && value === '4');
  const onClose = onCloseOf(entry, closedMs, heartbeats, changesMs, entries);
  const keys = { ...(isEngineIo && engineIoReply), ...heartbeats.keys, onClose };
  const action: DraftStep['action'] = ({ body }, { target }) => {
    const hasSubprotocols = body?.kind === 'socket' && body.subprotocols.length > 0;
    return { websocket: { ...target, ...(hasSubprotocols && { subprotocols: body.subprotocols }), ...keys } };
  };
  const step: DraftStep = { ...hop.step, inner: [], action };
  return { entry, step, closedMs, messages: messagesOf({ entry, step }, heartbeats, changesMs, omissions) };
}

/** Returns `allow` if the server probably closed the socket, `fail` if it kept it open, or undefined if that is unclear. */
function onCloseOf(
  { closedBy, messages, startedMs }: Entry,
  closedMs: number,
  heartbeats: Heartbeats,
  changesMs: readonly number[],
  entries: readonly Entry[],
): 'allow' | 'fail' | undefined {
  if (closedBy !== null) return closedBy === 'server' ? 'allow' : 'fail';
  const last = messages.findLast((message) => !heartbeats.messages.has(message));
  const sinceMs = Math.max(closedMs - maxCloseMs, messages.findLast(({ isSent }) => isSent)?.atMs ?? startedMs);
  if (changesMs.some((ms) => ms > sinceMs && ms <= closedMs)) return 'allow';
  // The last message may have been the server's goodbye.
  if (!(closedMs - (last?.atMs ?? startedMs) >= minPauseMs)) return undefined;
  const next = entries.find((each) => each.startedMs > closedMs - minPauseMs);
  if (next === undefined) return last === messages.at(-1) ? undefined : 'fail';
  return next.isNavigation && next.startedMs < closedMs + minPauseMs ? 'fail' : undefined;
}

/** If the recording does not say when a WebSocket closed, it is taken to stay open until the next page. */
function closedMsOf({ startedMs, endedMs, messages }: Entry, entries: readonly Entry[]): number {
  if (messages.length > 0 || endedMs - startedMs > 1_000)
    return messages.reduce((latest, { atMs }) => (atMs > latest ? atMs : latest), endedMs);
  return entries.find((each) => each.isNavigation && each.startedMs > startedMs)?.startedMs ?? entries.at(-1)!.endedMs;
}
