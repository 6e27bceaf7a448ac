import { createParser } from 'eventsource-parser';
import { changesSomething } from '../http/request.ts';
import type { StreamEvent } from '../http/response.ts';
import type { DraftStep } from '../plan/draft-plan.ts';
import type { ReaderParts } from '../reader.ts';
import { celText } from '../text/templates.ts';
import type { Marks } from '../values/marks.ts';
import { kindOf } from '../websocket/message-kinds.ts';
import { hopOf, numberOfMessage } from '../websocket/message-steps.ts';
import type { Message } from '../websocket/read-socket.ts';
import { type Entry, isStream } from './entries.ts';
import type { Hop } from './redirects.ts';

/** A stream that opens this soon after a change probably carries its result. */
const maxAnswerMs = 5_000;
/** How long a replay listens for the events that a recording lacks: for a result, and for anything else. */
const [answerTimeout, feedTimeout] = ['30s', '3s'];
/** The positions of the steps that listen, which are beyond those of any event. */
const [earlyListener, lateListener] = [1_000, 1_001];

/** An event that the plan may wait for, at a time of the recording. */
interface Wait {
  readonly event: StreamEvent;
  readonly atMs: number;
  readonly isOptional?: boolean;
  readonly listener?: number;
  readonly keys?: object;
}

/**
 * Returns the hop with a step that reads its stream as far as the recording did, or unchanged if it has no stream. A
 * stream that stays open while the user goes on becomes a conversation around the other steps.
 */
export function withStreamStep(hop: Hop, entries: readonly Entry[], { marks, lessons }: ReaderParts): Hop {
  const { entry } = hop;
  if (!isStream(entry) || entry.response.status >= 300) return hop;
  const recorded = eventsIn(entry.response.text());
  const closedMs = recorded.length > 0 ? entry.endedMs : closedMsOf(entry, entries);
  const cause = entries
    .slice(0, entries.indexOf(entry) + 1)
    .findLast((each) => each.isNavigation || changesSomething(each.request));
  const isAnswer = cause?.isNavigation === false && entry.startedMs - cause.endedMs < maxAnswerMs;
  const changes = entries.filter(
    ({ request, startedMs }) => changesSomething(request) && startedMs > entry.startedMs && startedMs < closedMs,
  );
  const [early, late] = [earlyListener, lateListener].map((at) => lessons.streams.get(numberOfMessage(entry, at)));
  const listen = (listener: number, atMs: number, timeout: string): Wait => ({
    event: { data: '' },
    atMs,
    listener,
    keys: { timeout, onFailure: 'continue' },
  });
  const isUnheard = recorded.length === 0 && changes.length > 0 && late === undefined;
  const atEnd = isUnheard ? [listen(lateListener, closedMs - 1, feedTimeout)] : [];
  if (recorded.length === 0 && early === undefined) {
    const atStart = listen(earlyListener, entry.startedMs, isAnswer ? answerTimeout : feedTimeout);
    return conversation(hop, [atStart, ...atEnd], closedMs);
  }

  const events = [...recorded, ...(early?.events ?? []), ...(late?.events ?? [])].filter(
    (event) => !isHeartbeat(event),
  );
  const hasEnded = early?.hasEnded ?? (isAnswer && !entry.wasAborted && (changes.length === 0 || cause === entry));
  const last = events.at(-1);
  const alike = events.filter((event) => conditionOf(event).until === conditionOf(last!).until);
  const isMarked = last !== undefined && marks.shownIn(last.data).some(({ isOn }) => isOn);
  const { until } = alike.length === 1 ? conditionOf(last!) : {};
  if (hasEnded || (until !== undefined && !isMarked && changes.length === 0)) {
    hop.step.keys.stream = { format: 'sse', until };
    return { ...hop, entry: withBody(entry, events.map(({ data }) => data).join('\n')) };
  }
  const waits = waitsFor(events, entry, changes, marks);
  // What a replay has heard on a feed may have been meant for other users, so the plan does not wait for it.
  if (last !== undefined && !isMarked && (recorded.length > 0 || (isAnswer && !late?.events.length))) {
    const atMs = recorded.length > 0 && events.length > 1 ? closedMs - 1 : entry.startedMs;
    const keys =
      alike.length > 1 && waits.length === 1 && changes.length === 0 ? { repeat: { times: alike.length } } : {};
    waits.splice(events.length === 1 ? 0 : waits.length, 1, { event: last, atMs, keys });
  }
  return conversation(hop, [...waits, ...atEnd], closedMs);
}

/** Events have no times. The first may hold an id, and one that shows a typed text follows the request that sent it. */
function waitsFor(events: readonly StreamEvent[], stream: Entry, changes: readonly Entry[], marks: Marks): Wait[] {
  let atMs = stream.startedMs;
  return events.slice(0, 500).flatMap((event, at) => {
    const shown = marks.shownIn(event.data);
    for (const mark of shown)
      atMs = Math.max(atMs, changes.find(({ request }) => marks.sentBy(request).includes(mark))?.answeredMs ?? 0);
    return at === 0 || shown.length > 0
      ? [{ event, atMs: atMs === stream.startedMs ? atMs : atMs + 0.01, isOptional: true }]
      : [];
  });
}

function conversation(hop: Hop, waits: readonly Wait[], closedMs: number): Hop {
  const step: DraftStep = { ...hop.step, inner: [], keys: { stream: { format: 'sse' } } };
  const opening = { entry: withBody(hop.entry, ''), step };
  const messages = waits.map(({ event, atMs, isOptional = false, listener, keys }, at): Hop => {
    const isListening = listener !== undefined;
    const { type, until } = isListening ? { type: 'events', until: 'false' } : conditionOf(event);
    const own = hopOf(messageOf(event, atMs), listener ?? at, opening, null, (_request, _written, { message }) => ({
      receive: {
        until:
          [until ?? [], ...message!.awaits.map((mark) => `event.data.contains(${mark})`)].flat().join(' && ') ||
          undefined,
      },
    }));
    return {
      entry: { ...own.entry, lacksContent: !isListening && !/^data:/m.test(hop.entry.response.text()) },
      step: { ...own.step, name: `receive ${type}`, keys: { ...keys }, isListening },
      isOptional,
    };
  });
  return { ...opening, messages, closedMs };
}

const withBody = (entry: Entry, body: string): Entry => ({
  ...entry,
  response: { ...entry.response, text: () => body },
});

const messageOf = ({ data }: StreamEvent, atMs = 0): Message => ({
  isSent: false,
  isBinary: false,
  data,
  text: data,
  atMs,
});

function conditionOf(event: StreamEvent): { readonly type: string; readonly until?: string | undefined } {
  const { type = 'message', data } = event;
  if (type !== 'message' && !/\d/.test(type)) return { type, until: `event.type == ${celText(type)}` };
  if (/^\W?(?:done|end)\W?$/i.test(data)) return { type: data, until: `event.data == ${celText(data)}` };
  // Plain text is content, such as a word of an answer, and differs next time.
  const kind = /^\s*[[{]/.test(data) ? kindOf(messageOf(event)) : { type: 'event' };
  return {
    type: kind.type,
    until: kind.until?.replace('message.json', 'event.json').replace('message.text', 'event.data'),
  };
}

const isHeartbeat = (event: StreamEvent): boolean =>
  [conditionOf(event).type, event.data].some((text) => /^(?:ping|heartbeat|(?:keep.?)?alive)$/i.test(text));

function eventsIn(text: string): readonly StreamEvent[] {
  const events: StreamEvent[] = [];
  createParser({ onEvent: ({ data, event }) => void events.push({ data, type: event }) }).feed(`${text}\n\n`);
  return events;
}

/** A stream is taken to stay open until the next page, until it is opened again, or until an outer socket is used. */
function closedMsOf(stream: Entry, entries: readonly Entry[]): number {
  const endsMs = entries.flatMap(({ startedMs, isNavigation, request, messages }) => {
    if (startedMs < stream.startedMs) return messages.filter(({ isSent }) => isSent).map(({ atMs }) => atMs);
    return isNavigation || (request.path === stream.request.path && request.method === stream.request.method)
      ? [startedMs]
      : [];
  });
  return endsMs.reduce((first, ms) => (ms > stream.startedMs && ms < first ? ms : first), entries.at(-1)!.endedMs + 2);
}
