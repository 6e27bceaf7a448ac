import type { RequestExample } from '../result/schema/report.ts';
import { errorCategories } from '../plan/statuses.ts';
import { addTimes, createTimes, type Times } from './answer-times.ts';
import { encodeHistogram } from './encoding/encode-histogram.ts';
import { byNumber, count, histogram, list, record, unreadable, type Unchecked } from './encoding/unchecked.ts';
import { type Examples, maxBodyLength, maxTextLength, noExamples } from './examples.ts';
import { Histogram } from './histogram/histogram.ts';
import { SparseHistogram } from './histogram/sparse-histogram.ts';
import { phases } from './phases.ts';

/** Says how the values of a measured field are merged and stored. */
export interface FieldType<Value> {
  create(): Value;
  /** Returns the sum. It may change `into`, but not `from`. */
  add(into: Value, from: Value): Value;
  /** Returns equal JSON for equal values, or undefined to omit the field. */
  encode(value: Value): unknown;
  /** Throws INTERNAL, with the position `at`, for anything that `encode` cannot return. */
  decode(encoded: unknown, at: string): Value;
}

/** Makes a field null until its first value, so that the steps without one pay nothing for it. */
export const optional = <Value>(type: FieldType<Value>): FieldType<Value | null> => ({
  ...type,
  create: () => null,
  add: (into, from) => (from === null ? into : type.add(into ?? type.create(), from)),
  encode: (value) => (value === null ? undefined : type.encode(value)),
});

export const plainCount: FieldType<number> = {
  create: () => 0,
  add: (into, from) => into + from,
  encode: (value) => (value === 0 ? undefined : value),
  decode: count,
};

function addHistogram<Kind extends { add(other: Kind): void }>(into: Kind, from: Kind): Kind {
  into.add(from);
  return into;
}

export const fineHistogram: FieldType<Histogram> = {
  create: () => new Histogram(),
  add: addHistogram,
  encode: encodeHistogram,
  decode: histogram,
};

export const sparseHistogram: FieldType<SparseHistogram> = {
  create: () => new SparseHistogram(),
  add: addHistogram,
  encode: (us) => us.encode(),
  decode(encoded, at) {
    const decoded = SparseHistogram.decode(encoded);
    if (decoded === null) throw unreadable(at, 'a sparse histogram is invalid');
    return decoded;
  },
};

export const times: FieldType<Times> = {
  create: createTimes,
  add: addTimes,
  encode: ({ responseUs, serviceUs }) => [responseUs, serviceUs].map(encodeHistogram),
  decode(encoded, at) {
    const [response, service] = list(encoded, at);
    return { responseUs: histogram(response, at), serviceUs: histogram(service, at) };
  },
};

export const countsByNumber: FieldType<Map<number, number>> = {
  create: () => new Map(),
  add: addByKey,
  encode: (counts) => Object.fromEntries([...counts].sort(([one], [other]) => one - other)),
  decode: (encoded, at) => byNumber(encoded, at, count),
};

export function addByKey<Key>(into: Map<Key, number>, from: ReadonlyMap<Key, number>): Map<Key, number> {
  for (const [key, amount] of from) into.set(key, (into.get(key) ?? 0) + amount);
  return into;
}

/** The histograms are in the order of `phases`. */
export const timesByPhase: FieldType<(SparseHistogram | undefined)[]> = {
  create: () => [],
  add(into, from) {
    from.forEach((us, phase) => us && (into[phase] ??= new SparseHistogram()).add(us));
    return into;
  },
  encode(all) {
    if (!all.some(Boolean)) return undefined;
    return Object.fromEntries(all.flatMap((us, phase) => (us ? [[phases[phase]!, us.encode()] as const] : [])));
  },
  decode(encoded, at) {
    const all = record(encoded, at);
    return phases.map((phase) => (all[phase] === undefined ? undefined : sparseHistogram.decode(all[phase], at)));
  },
};

/** A list of requests. `choose` decides which of two lists remain, and keeps no more than `most`. */
export const exampleList = (choose: FieldType<Examples>['add'], most: number): FieldType<Examples> => ({
  create: () => noExamples,
  add: choose,
  encode: (examples) => (examples.length > 0 ? examples : undefined),
  decode(encoded, at) {
    const examples = list(encoded, at).map((each) => record(each, at));
    if (examples.length > most || !examples.every(isExample)) throw unreadable(at, 'an example is invalid');
    return examples as readonly unknown[] as Examples;
  },
});

const isText = (value: unknown): boolean => typeof value === 'string' && value.length <= maxTextLength;

const isListOf = (items: unknown, isItem: (item: Readonly<Record<string, unknown>>) => boolean): boolean =>
  items === undefined ||
  (Array.isArray(items) && items.every((item: Record<string, unknown> | null) => item !== null && isItem(item)));

function isExample(example: Unchecked<RequestExample>): boolean {
  const { atMs, ms, node, status, error, unanswered, traceId, body, sentAt, request, url, reason } = example;
  return (
    Number.isFinite(atMs) &&
    Number.isFinite(ms) &&
    typeof node === 'string' &&
    (status === undefined || Number.isInteger(status)) &&
    (error === undefined || errorCategories.some((each) => each === error)) &&
    (unanswered === undefined || unanswered === true) &&
    (traceId === undefined || (typeof traceId === 'string' && traceId.length === 32)) &&
    [sentAt, request, url, reason].every((text) => text === undefined || isText(text)) &&
    isListOf(example.rows, ({ name, row }) => typeof name === 'string' && Number.isInteger(row)) &&
    isListOf(example.splits, ({ name, value }) => isText(name) && isText(value)) &&
    isListOf(example.assertions, ({ number, found }) => Number.isInteger(number) && isText(found)) &&
    (body === undefined || (typeof body === 'string' && body.length <= maxBodyLength))
  );
}
