import { isUtf8 } from 'node:buffer';
import { groupBy } from '../../lib/collections.ts';
import { looksRandom } from '../text/names.ts';
import { celText, escapeRegex, placeholder, substitute } from '../text/templates.ts';
import { holdsSecret } from '../values/secrets.ts';
import { kindOf } from './message-kinds.ts';
import type { Message } from './read-socket.ts';

/** The messages that only keep a WebSocket open. */
export interface Heartbeats {
  readonly messages: ReadonlySet<Message>;
  /** The keys `reply` and `heartbeat`, in the syntax of a plan. */
  readonly keys: { readonly reply?: readonly object[]; readonly heartbeat?: object };
  /** The conditions for the server's heartbeats that `reply` does not take, and that therefore reach a `receive`. */
  readonly unanswered: readonly string[];
  /** Whether the recorded replies differ from each other, so that the server may expect a value back. */
  readonly repliesVary: boolean;
}

/** Messages of one side that differ only in counters and times. */
type Series = readonly [Message, ...Message[]];

const maxLength = 200;
const maxLagMs = 1_000;
/**
 * A message counts as sent by a timer only if it repeats at intervals of at least this long. If it occurs only once, it
 * must follow a silence this long.
 */
const minTimerMs = 4_500;
/** Matches a counter or a time in a message, but not the number that gives the message's type, as in `{"type":6}`. */
const counter = /(?<=[:,[] ?"?)(?<!"(?:type|op)": ?"?)\d+(?:\.\d+)?(?=$|["\]},])/g;

/**
 * Finds the heartbeats of a WebSocket that was open from `openedMs` to `closedMs`. Any short message counts if it
 * repeats regularly all that time. A recording is often too short to show that, so a message also counts if its content
 * marks it as a heartbeat.
 */
export function heartbeatsOf(messages: readonly Message[], openedMs: number, closedMs: number): Heartbeats {
  const all = seriesOf(messages);
  const [sent, received] = [all.filter(([{ isSent }]) => isSent), all.filter(([{ isSent }]) => !isSent)];
  // Engine.IO's ping is a `2`, and its pong a `3`.
  const hasDigits = ['2', '3'].every((digit) => all.some(([{ text }]) => text === digit));
  const isPing = ([first]: Series): boolean => (hasDigits && first.text === '2') || isNamedPing(first);
  const isPong = ([first]: Series): boolean => (hasDigits && first.text === '3') || /pong/i.test(nameOf(first));
  const isTimed = (series: Series): boolean => {
    const gapsMs = gapsOf(series);
    const edgesMs = [series[0].atMs - openedMs, closedMs - series.at(-1)!.atMs];
    return isRegular(gapsMs) && gapsMs[0]! >= minTimerMs && edgesMs.every((ms) => ms < 1.5 * gapsMs[0]!);
  };

  const replies = received
    .filter((pings) => isPing(pings) || isTimed(pings) || pings[0].text === '{}')
    .flatMap((pings) => {
      const pongs = sent.find((each) => {
        // If both sides send the same message, as in SignalR and STOMP, each usually has a timer of its own.
        if (each[0].data === pings[0].data) return each[0].text.trim() !== '' && follows(each, pings, 20);
        return (isPong(each) || isTimed(pings)) && follows(each, pings, maxLagMs);
      });
      return pongs === undefined ? [] : [{ pings, pongs }];
    });

  const [beat] = [...sent.filter(isPing), ...sent.filter(isTimed)]
    .filter((series) => !replies.some(({ pongs }) => pongs === series))
    .flatMap((series) => {
      const everyMs = periodOf(series, messages, openedMs);
      return everyMs === null ? [] : [{ series, everyMs }];
    });
  const isAnswer = (series: Series): boolean =>
    beat !== undefined && follows(series, beat.series, maxLagMs) && (series.length > 1 || isFirstAfter(series[0]));
  const isFirstAfter = (message: Message): boolean => beat!.series.includes(messages[messages.indexOf(message) - 1]!);
  const unanswered = received.filter(
    (series) => !replies.some(({ pings }) => pings === series) && (isPing(series) || isAnswer(series)),
  );

  const reply = replies.map(({ pings, pongs }) => ({ when: conditionOf(pings[0]), ...contentOf(pongs[0]) }));
  // The plan repeats the first recorded heartbeat, so a counter or a time in it does not advance.
  const heartbeat = beat && { every: `${Math.round(beat.everyMs / 1000)}s`, ...contentOf(beat.series[0]) };
  return {
    messages: new Set(
      [...replies.flatMap(({ pings, pongs }) => [pings, pongs]), ...unanswered, beat?.series ?? []].flat(),
    ),
    keys: { ...(reply.length > 0 && { reply }), ...(heartbeat && { heartbeat }) },
    unanswered: unanswered.map(([first]) => conditionOf(first)),
    repliesVary: replies.some(({ pongs }) => pongs.some(({ data }) => data !== pongs[0].data)),
  };
}

/** STOMP's heartbeat is a line break, and SignalR's has the type 6. */
const isNamedPing = (message: Message): boolean =>
  /^(?:\r?\n|\{"type":6\}.)$/.test(message.text) ||
  /(?:^|[^a-z])(?:ping|heart_?beat|keep_?alive)(?![a-z])|^ka$/i.test(nameOf(message));

/** Without a type, the first word says what a message is, as in `{"ping":1700000000}` and `primus::ping::1`. */
function nameOf(message: Message): string {
  const { type } = kindOf(message);
  return type === 'message' ? (/^\W*[\w:]+/.exec(message.text)?.[0] ?? '') : type;
}

/** A message with an id or a secret is left to the steps, which can take such values from responses and hide them. */
function seriesOf(messages: readonly Message[]): readonly Series[] {
  const byShape = groupBy(
    messages.filter(({ text, atMs }) => text.length <= maxLength && !Number.isNaN(atMs)),
    ({ isSent, isBinary, text }) => `${isSent} ${isBinary} ${isBinary ? text : text.replace(counter, '#')}`,
  );
  const isPlain = ({ text }: Message): boolean =>
    !holdsSecret(text) && !(text.replace(counter, '').match(/[\w-]+/g) ?? []).some(looksRandom);
  return [...byShape.values()].filter(([first]) => isPlain(first!)) as unknown as Series[];
}

/** Returns whether each ping has its answer. The recording may end before the last one. */
const follows = (answers: Series, pings: Series, lagMs: number): boolean =>
  [0, 1].includes(pings.length - answers.length) &&
  answers.every(({ atMs }, at) => atMs >= pings[at]!.atMs && atMs - pings[at]!.atMs <= lagMs);

const gapsOf = (series: Series): readonly number[] => series.slice(1).map(({ atMs }, at) => atMs - series[at]!.atMs);

const isRegular = (gapsMs: readonly number[]): boolean =>
  gapsMs.length >= 2 && gapsMs.every((ms) => Math.abs(ms - gapsMs[0]!) <= 0.05 * gapsMs[0]! + 100);

/** Returns the period of a client's timer, or null if nothing shows one. Some timers restart with every message. */
function periodOf(series: Series, messages: readonly Message[], openedMs: number): number | null {
  const [gapsMs, silencesMs]: [number[], number[]] = [[], []];
  const beats = new Set(series);
  let [beatMs, sentMs] = [openedMs, openedMs];
  for (const message of messages.filter(({ isSent }) => isSent)) {
    const { atMs } = message;
    // Some clients send their first heartbeat at once.
    if (beats.has(message) && atMs - beatMs >= 900) {
      gapsMs.push(atMs - beatMs);
      silencesMs.push(atMs - sentMs);
    }
    [beatMs, sentMs] = [beats.has(message) ? atMs : beatMs, atMs];
  }
  const regular = [gapsOf(series), gapsMs, silencesMs].find((each) => isRegular(each) && each[0]! >= 900);
  if (regular !== undefined) return regular.at(-1)!;
  // Programmers choose round periods, such as multiples of five seconds.
  const isRound = (ms: number): boolean => ms >= minTimerMs && Math.abs(ms - Math.round(ms / 5_000) * 5_000) < 200;
  const periodMs = silencesMs.find(isRound) ?? gapsMs.at(-1) ?? 0;
  return periodMs >= minTimerMs ? periodMs : null;
}

/** Returns the condition that matches all messages of a series, and no others. */
function conditionOf({ isBinary, data, text }: Message): string {
  const bytes = Buffer.from(data, isBinary ? 'base64' : 'utf8');
  const parts = isBinary ? [isUtf8(bytes) ? bytes.toString() : data] : text.split(counter);
  return parts.length === 1
    ? `message.text == ${celText(parts[0]!)}`
    : `message.text.matches(${celText(`^${parts.map(escapeRegex).join('[0-9.]+')}$`)})`;
}

function contentOf({ isBinary, data }: Message): object {
  if (isBinary) return { base64: data };
  return { text: substitute(data, counter, ([value]) => (/^1\d{12}$/.test(value) ? placeholder('timestamp') : null)) };
}
