import type { Features, StepReport } from '../../result/schema/report.ts';
import { conversation, receiveWords, sendWords } from './conversation.ts';
import { grpcWords } from './grpc.ts';
import type { ExtrasReader, MeasuredKind, StepWords } from './kind.ts';
import { request, requestWords } from './request.ts';
import { stream, streamWords } from './stream.ts';
import { webSocket, webSocketWords } from './websocket.ts';
import type { ReportedKind } from '../../plan/steps.ts';
import { callWords, code } from './call.ts';
import { guessedKind } from '../../result/compat/missing-fields.ts';
import { resources } from './resources.ts';

/** The kinds of step that have measurements of their own. Their order is the order of the fields in JSON. */
const kinds = [request, stream, webSocket, conversation, code, resources] as const;

/** What any kind has under this key. */
type Under<Key extends string> = Extract<(typeof kinds)[number], Record<Key, object>>[Key];
export type KindCounter = Under<'counters'>[number];
export type KindTime = Under<'times'>[number];
export type TimelineCounter = (Under<'inTimeline'> | Under<'gauges'>)[number];

const all: readonly MeasuredKind<KindCounter, KindTime>[] = kinds;
export const kindCounters = all.flatMap(({ counters }) => counters);
export const kindTimes = all.flatMap(({ times = [] }) => times);
export const gauges = kinds.flatMap((kind) => ('gauges' in kind ? kind.gauges : []));
export const timelineCounters = kinds.flatMap((kind) => ('inTimeline' in kind ? kind.inTimeline : []));

/** Returns the parts of the result that the kinds contribute. */
export const featuresOfKinds = (read: ExtrasReader<KindCounter, KindTime>): Features =>
  all.reduce<Features>((features, kind) => ({ ...features, ...kind.features(read) }), {});

const words = {
  request: requestWords,
  stream: streamWords,
  grpc: grpcWords,
  websocket: webSocketWords,
  send: sendWords,
  receive: receiveWords,
  call: callWords,
  resources: requestWords,
} satisfies Record<ReportedKind, StepWords>;

export const reportedKind = (step: { readonly kind: ReportedKind; readonly stream?: unknown }): ReportedKind =>
  step.kind === 'request' && step.stream !== undefined ? 'stream' : step.kind;

/** Returns the words for a kind of step. A kind of a later release is described as a request. */
export const wordsOfKind = (kind: ReportedKind): StepWords => (Object.hasOwn(words, kind) ? words[kind] : requestWords);

/** Returns the words for a step of a result. */
export const wordsOf = (step: StepReport): StepWords => wordsOfKind(step.kind ?? guessedKind(step));
