import { createStep, type DraftStep } from '../plan/draft-plan.ts';
import type { Omissions } from '../omissions.ts';
import { type Body, maxBodyLength, parseJson } from '../http/request.ts';
import { holdsSecret } from '../values/secrets.ts';
import { celText, looksRandom, recordOf, textOf } from '../text/templates.ts';
import type { Entry, Message } from '../har/entries.ts';
import type { Hop } from '../har/redirects.ts';

/** A conversation can have thousands of messages, and each is a row of the report. */
const maxSent = 20;
const maxReceived = 200;
/** A later message is probably not an answer, but a heartbeat or news from other users, which a plan cannot wait for. */
const maxAnswerMs = 2_000;
const typeKeys = ['type', 'event', 'action', 'op', 'method', 'cmd', 'command', 'msg_type', 'msg', 'kind', 'target'];

export interface MessageHop extends Hop {
  readonly socket: DraftStep;
  /** Whether the plan has it even if no step needs a value from it. */
  readonly isWanted: boolean;
}

/**
 * Makes a step of each message of a WebSocket. It wants those of the client, and the first one of the server after the
 * opening, after a message of the client or after one of the requests that began at `causesMs`.
 */
export function messagesOf(
  { entry, step: socket }: Hop,
  causesMs: readonly number[],
  omissions: Omissions,
): readonly MessageHop[] {
  const hops: MessageHop[] = [];
  const counts = { sent: 0, received: 0 };
  let [causeMs, previousMs] = [entry.startedMs, entry.startedMs];
  for (const message of entry.messages) {
    const atMs = message.atMs >= previousMs ? message.atMs : previousMs;
    causeMs = causesMs.findLast((ms) => ms > previousMs && ms <= atMs) ?? causeMs;
    const isAnswer = causeMs !== -Infinity && !(atMs - causeMs > maxAnswerMs);
    [causeMs, previousMs] = [message.isSent ? atMs : -Infinity, atMs];
    if (message.isSent && message.isBinary)
      omissions.note('ids within binary messages, which are sent as they were recorded', entry.source);
    const problem = problemOf(message, ++counts[message.isSent ? 'sent' : 'received']);
    omissions.hasInexactMessages ||= message.isSent && (message.isBinary || problem !== null);
    if (problem === null) hops.push({ ...hopOf(message, atMs, entry), socket, isWanted: message.isSent || isAnswer });
    else if (message.isSent) {
      omissions.note(`messages of WebSockets ${problem}`, entry.source);
      causeMs = -Infinity;
    }
  }
  return hops;
}

function problemOf({ isSent, isBinary, data }: Message, number: number): string | null {
  if (!isSent) return number > maxReceived ? 'too many' : null;
  if (number > maxSent) return `after the first ${maxSent}`;
  if (data.length > maxBodyLength) return `of more than ${maxBodyLength / 1024} KiB`;
  const content = isBinary ? Buffer.from(data, 'base64').toString('latin1') : '';
  // A UUID is the id of a session or a message, and opens nothing.
  return holdsSecret(content.replace(/[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}/gi, ''))
    ? 'that are binary and hold a password or a token'
    : null;
}

function hopOf(message: Message, atMs: number, socket: Entry): Hop {
  const { isSent, isBinary, data } = message;
  const value = isBinary ? undefined : parseJson(data);
  const body: Body = isBinary
    ? { kind: 'binary', base64: data }
    : value === undefined
      ? { kind: 'text', text: data }
      : { kind: 'json', value };
  const request = {
    method: isSent ? 'POST' : 'GET',
    base: '',
    path: '',
    query: [],
    headers: [],
    body: isSent ? body : null,
  };
  const { type, until } = typeOf(message, value);
  const kind = isSent ? 'send' : 'receive';
  const step: DraftStep = { ...createStep(`${kind} ${type}`, '', request), kind };
  if (!isSent) step.keys.receive = { until };
  const response = {
    ...socket.response,
    number: -1,
    headers: [],
    mimeType: '',
    text: () => (isSent || isBinary ? '' : data),
  };
  return {
    step,
    entry: { ...socket, request, response, messages: [], startedMs: atMs, answeredMs: atMs, endedMs: atMs },
  };
}

/** Returns what a message calls itself, and the condition that finds such a message among others. */
function typeOf({ isBinary, data }: Message, json: unknown): { readonly type: string; readonly until?: string } {
  const isWord = (text: string): boolean => /^[\w .:/-]{1,40}$/.test(text) && !looksRandom(text);
  if (isBinary) return { type: 'binary' };
  const key = typeKeys.find((each) => typeof recordOf(json)[each] === 'string' && isWord(textOf(recordOf(json)[each])));
  const type = textOf(recordOf(json)[key ?? '']);
  if (key !== undefined) return { type, until: `message.json.${key} == ${JSON.stringify(type)}` };
  // Many protocols put the name of an event first in a list, after a code.
  const [quoted, event = ''] = /(?<=^\d*(?:\/[\w-]+,\d*)?\[)"([^"]+)"/.exec(data) ?? [];
  if (quoted !== undefined && isWord(event)) return { type: event, until: `message.text.contains(${celText(quoted)})` };
  return { type: data.length <= 12 && /^\d*[a-z]*$/i.test(data) ? data : 'message' };
}
