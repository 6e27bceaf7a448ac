import type { Hop } from '../har/redirects.ts';
import { maxBodyLength } from '../http/parse-body.ts';
import type { Body } from '../http/request.ts';
import type { Omissions } from '../omissions.ts';
import { createStep, type DraftStep } from '../plan/draft-plan.ts';
import { parseJson, recordOf, textOf } from '../text/json.ts';
import { looksRandom } from '../text/names.ts';
import { celText } from '../text/templates.ts';
import { holdsSecret } from '../values/secrets.ts';
import type { Message } from './read-socket.ts';

/** A conversation can have thousands of messages, and each is a row of the report. */
const maxSent = 20;
const maxReceived = 200;
/** A later message is probably not a reply, but a heartbeat or a broadcast, which a plan cannot wait for. */
const maxAnswerMs = 2_000;
const caveat = 'Some WebSocket messages are missing or hard-coded (see above). Check that the site still acts on them.';
const typeKeys = ['type', 'event', 'action', 'op', 'method', 'cmd', 'command', 'msg_type', 'msg', 'kind', 'target'];

/**
 * Makes a step of each message of a WebSocket. A message from the server is optional unless it is the first after the
 * opening, after a message from the client, or after one of the requests that began at `causesMs`.
 */
export function messagesOf(socket: Hop, causesMs: readonly number[], omissions: Omissions): readonly Hop[] {
  const { entry } = socket;
  const hops: Hop[] = [];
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
    if (message.isSent && (message.isBinary || problem !== null)) omissions.replayCaveats.add(caveat);
    if (problem === null) hops.push({ ...hopOf(message, atMs, socket), isOptional: !message.isSent && !isAnswer });
    else if (message.isSent) {
      omissions.note(`WebSocket messages ${problem}`, entry.source);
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
  // A UUID is the id of a client session or a message, not a credential.
  return holdsSecret(content.replace(/[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}/gi, ''))
    ? 'that are binary and hold a password or a token'
    : null;
}

function hopOf(message: Message, atMs: number, { entry, step: connection }: Hop): Hop {
  const { isSent, isBinary, data } = message;
  const value = isBinary ? undefined : parseJson(data);
  const asText: Body = value === undefined ? { kind: 'text', text: data } : { kind: 'json', value };
  const body: Body | null = !isSent ? null : isBinary ? { kind: 'binary', base64: data } : asText;
  // The correlator finds values in requests and responses, so a message takes the form of one or the other.
  const request = { method: isSent ? 'POST' : 'GET', base: '', path: '', query: [], headers: [], body };
  const text = (): string => (isSent || isBinary ? '' : data);
  const response = { ...entry.response, number: -1, headers: [], mimeType: '', text };
  const { type, until } = typeOf(message, value);
  const step = createStep(`${isSent ? 'send' : 'receive'} ${type}`, '', request);
  return {
    step: { ...step, message: { isSent, connection }, action: isSent ? send : () => ({ receive: { until } }) },
    entry: { ...entry, request, response, messages: [], startedMs: atMs, answeredMs: atMs, endedMs: atMs },
  };
}

const send: NonNullable<DraftStep['action']> = ({ body }, written) => {
  if (body?.kind === 'binary') return { send: { base64: body.base64 } };
  return { send: body?.kind === 'text' ? { text: body.text } : written.body };
};

/** Returns the type of a message, and the condition that matches messages of this type. */
function typeOf({ isBinary, data }: Message, json: unknown): { readonly type: string; readonly until?: string } {
  const isWord = (text: string): boolean => /^[\w .:/-]{1,40}$/.test(text) && !looksRandom(text);
  if (isBinary) return { type: 'binary' };
  const key = typeKeys.find((each) => typeof recordOf(json)[each] === 'string' && isWord(textOf(recordOf(json)[each])));
  const type = textOf(recordOf(json)[key ?? '']);
  if (key !== undefined) return { type, until: `message.json.${key} == ${JSON.stringify(type)}` };
  // Protocols such as Socket.IO put the name of the event first in a list, after a code: `42["chat", ...]`.
  const [quoted, event = ''] = /(?<=^\d*(?:\/[\w-]+,\d*)?\[)"([^"]+)"/.exec(data) ?? [];
  if (quoted !== undefined && isWord(event)) return { type: event, until: `message.text.contains(${celText(quoted)})` };
  return { type: data.length <= 12 && /^\d*[a-z]*$/i.test(data) ? data : 'message' };
}
