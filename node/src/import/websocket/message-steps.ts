import { isUtf8 } from 'node:buffer';
import type { Entry } from '../har/entries.ts';
import type { Hop } from '../har/redirects.ts';
import { maxBodyLength } from '../http/parse-body.ts';
import { type Body, valuesOf } from '../http/request.ts';
import type { Omissions } from '../omissions.ts';
import { createStep, type DraftStep } from '../plan/draft-plan.ts';
import { parseJson } from '../text/json.ts';
import { looksRandom } from '../text/names.ts';
import { expressionOf } from '../text/templates.ts';
import { holdsSecret } from '../values/secrets.ts';
import { answersIn } from './answers.ts';
import { base64Of, binaryBodyOf } from './binary-messages.ts';
import type { Heartbeats } from './heartbeats.ts';
import { kindOf, type RequestId } from './message-kinds.ts';
import type { Message } from './read-socket.ts';

type Action = NonNullable<DraftStep['action']>;

/** A conversation can have thousands of messages, and each is a row of the report. */
const maxSent = 20;
const maxReceived = 500;

/**
 * Makes a step of each message of a WebSocket, except its heartbeats. A message from the server is optional unless it
 * answers the client, or one of the requests that began at `causesMs`.
 */
export function messagesOf(
  socket: Hop,
  heartbeats: Heartbeats,
  causesMs: readonly number[],
  omissions: Omissions,
): readonly Hop[] {
  const { entry } = socket;
  const messages: Message[] = [];
  const counts = { sent: 0, received: 0 };
  let atMs = entry.startedMs;
  /**
   * The messages that follow a client message that the plan leaves out. They may be its answers, so the plan does not
   * wait for them.
   */
  const orphans = new Set<Message>();
  let isAfterOmitted = false;
  for (const recorded of entry.messages) {
    if (heartbeats.messages.has(recorded)) continue;
    atMs = recorded.atMs >= atMs ? recorded.atMs : atMs;
    const message = { ...recorded, atMs };
    if (!message.isSent) {
      if (++counts.received <= maxReceived) messages.push(message);
      if (isAfterOmitted) orphans.add(message);
      continue;
    }
    const problem = problemOf(message, ++counts.sent);
    isAfterOmitted = problem !== null;
    if (problem === null) messages.push(message);
    else {
      omissions.note(`WebSocket messages ${problem}`, entry.source);
      omissions.missingWork.add(`messages to ${entry.source}`);
    }
    if (problem === null && message.isBinary && (withoutUuids(message).match(/\w{16,}/g) ?? []).some(looksRandom))
      omissions.note('ids other than UUIDs within binary messages, which are sent as they were recorded', entry.source);
  }
  const { awaited, ids } = answersIn(messages, entry.response.url, entry.startedMs, causesMs);
  return messages.map((message, at) => {
    if (message.isSent) return hopOf(message, at, socket, sentBodyOf(message), send);
    const id = ids.get(message);
    // The id is the body of the step, so that it gets the same variable as in the message that it answers.
    const body: Body | null = id?.json === undefined ? null : { kind: 'json', value: id.json };
    const isOptional = !awaited.has(message) || (orphans.has(message) && id === undefined);
    return { ...hopOf(message, at, socket, body, receive(message, id, heartbeats)), isOptional };
  });
}

const withoutUuids = ({ text }: Message): string =>
  binaryBodyOf(text)
    .parts.filter((part) => typeof part === 'string')
    .join('');

function problemOf(message: Message, number: number): string | null {
  if (number > maxSent) return `after the first ${maxSent}`;
  if (message.data.length > maxBodyLength) return `of more than ${maxBodyLength / 1024} KiB`;
  return message.isBinary && holdsSecret(withoutUuids(message))
    ? 'that are binary and hold a password or a token'
    : null;
}

function sentBodyOf({ isBinary, text }: Message): Body {
  if (isBinary) return binaryBodyOf(text);
  const value = parseJson(text);
  return value === undefined ? { kind: 'text', text } : { kind: 'json', value };
}

/** Returns the number by which a replay knows the message at a position of an entry. */
export const numberOfMessage = ({ response }: Entry, at: number): number => response.number + (at + 1) / 1024;

export function hopOf(
  message: Message,
  at: number,
  { entry, step: connection }: Hop,
  body: Body | null,
  action: Action,
): Hop {
  const { isSent, atMs } = message;
  // The correlator finds values in requests and responses, so a message takes the form of one or the other.
  const request = { method: isSent ? 'POST' : 'GET', base: '', path: '', query: [], headers: [], body };
  const text = isSent ? '' : extractableTextOf(message);
  const response = {
    ...entry.response,
    number: numberOfMessage(entry, at),
    headers: [],
    mimeType: '',
    text: () => text,
  };
  const step = createStep(`${isSent ? 'send' : 'receive'} ${kindOf(message).type}`, '', request);
  return {
    step: { ...step, message: { isSent, connection, awaits: [] }, action },
    entry: {
      ...entry,
      request,
      response,
      messages: [],
      lacksContent: false,
      startedMs: atMs,
      answeredMs: atMs,
      endedMs: atMs,
    },
  };
}

/** Extractions see a binary message as text only if it is UTF-8. */
function extractableTextOf({ isBinary, data }: Message): string {
  if (!isBinary) return data;
  const bytes = Buffer.from(data, 'base64');
  return isUtf8(bytes) ? bytes.toString() : '';
}

const send: Action = ({ body }, written) => {
  if (body?.kind === 'binary') return { send: { base64: base64Of(body) } };
  return { send: body?.kind === 'text' ? { text: body.text } : written.body };
};

/** Without a condition, a `receive` would take any message that is waiting, and the plan would run ahead of the server. */
const receive =
  (message: Message, id: RequestId | undefined, { unanswered }: Heartbeats): Action =>
  (request, _, step) => {
    const [template = ''] = valuesOf(request).at(-1) ?? [];
    const { type, until } = kindOf(message);
    const ofId = id?.until(message, expressionOf(template));
    // An answer without a type is the first message with its id.
    const own = new Set([ofId !== undefined && type === 'message' ? undefined : until, ofId].filter(Boolean));
    for (const mark of step.message!.awaits) own.add(`message.text.contains(${mark})`);
    const conditions = own.size > 0 ? [...own] : unanswered.map((condition) => `!(${condition})`);
    return { receive: { until: conditions.join(' && ') || undefined } };
  };
