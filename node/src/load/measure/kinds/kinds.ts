import type { Features } from '../../result/schema/report.ts';
import { conversation } from './conversation.ts';
import type { ExtrasReader, MeasuredKind } from './kind.ts';
import { request } from './request.ts';
import { stream } from './stream.ts';
import { webSocket } from './websocket.ts';

/** The kinds of step that have measurements of their own. Their order is the order of the fields in JSON. */
const kinds = [request, stream, webSocket, conversation] as const;

/** The names that any kind lists under this key. */
type Names<Key extends string> = Extract<(typeof kinds)[number], Record<Key, readonly string[]>>[Key][number];
export type KindCounter = Names<'counters'>;
export type KindTime = Names<'times'>;
export type TimelineCounter = Names<'inTimeline'> | Names<'gauges'>;

const all: readonly MeasuredKind<KindCounter, KindTime>[] = kinds;
export const kindCounters = all.flatMap(({ counters }) => counters);
export const kindTimes = all.flatMap(({ times = [] }) => times);
export const gauges = kinds.flatMap((kind) => ('gauges' in kind ? kind.gauges : []));
export const timelineCounters = kinds.flatMap((kind) => ('inTimeline' in kind ? kind.inTimeline : []));

/** Returns the parts of the result that the kinds contribute. */
export const featuresOfKinds = (read: ExtrasReader<KindCounter, KindTime>): Features =>
  all.reduce<Features>((features, kind) => ({ ...features, ...kind.features(read) }), {});
