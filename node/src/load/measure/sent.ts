import { count, list, record, unreadable } from './encoding/unchecked.ts';
import { addByKey, type FieldType } from './field-types.ts';

// What a step really sent (ADR 137). The first step of a scenario also holds what belongs to the whole scenario.

/** Counting this far shows whether traffic varies, and bounds the memory and the log. */
export const maxDistinct = 100;

/** More than `maxDistinct` values become `many`, whatever the order in which they are merged. */
type Distinct = Set<number> | 'many';

export type DistinctName =
  /** The keyed digests of a step's requests. */
  | 'requests'
  /** By the id of a `RowSource`, the rows that were read and the users that read them. */
  | `rows${number}`
  | `users${number}`
  /** By divisor, the values of `iteration % divisor`. */
  | `remainders${number}`;

export type SentCount =
  /** The requests that `requests` may lack, because they were not compared with the others. */
  | 'uncompared'
  /** The requests other than GET and HEAD, of a step whose method has variables. */
  | 'submissions'
  | 'redirectedToGet'
  /** The lists that were longer than the `max` of a `forEach`. */
  | 'cutLists'
  | 'cutBodies'
  | 'cutPages'
  /** By divisor, the iterations whose remainder was recorded. */
  | `divided${number}`
  /** By the id of a `RowSource`, the iterations that read a row. */
  | `reads${number}`;

export interface SentValues {
  readonly distinct: Map<DistinctName, Distinct>;
  readonly counts: Map<SentCount, number>;
}

/** Adds values to a set, and leaves `values` unchanged. */
export function addDistinct({ distinct }: SentValues, name: DistinctName, values: Iterable<number> | 'many'): void {
  const known = distinct.get(name) ?? new Set<number>();
  if (known === 'many') return;
  if (values !== 'many') for (const value of values) known.add(value);
  distinct.set(name, values === 'many' || known.size > maxDistinct ? 'many' : known);
}

/** Returns the size of a set, or `maxDistinct + 1` for any larger size. */
export function distinctCount(sent: SentValues | null, name: DistinctName): number {
  const values = sent?.distinct.get(name);
  return values === 'many' ? maxDistinct + 1 : (values?.size ?? 0);
}

export const sentCount = (sent: SentValues | null, name: SentCount): number => sent?.counts.get(name) ?? 0;

export const sentValues: FieldType<SentValues> = {
  create: () => ({ distinct: new Map(), counts: new Map() }),
  add(into, from) {
    for (const [name, values] of from.distinct) addDistinct(into, name, values);
    addByKey(into.counts, from.counts);
    return into;
  },
  encode: ({ distinct, counts }) =>
    Object.fromEntries(
      [...distinct, ...counts]
        .sort(([one], [other]) => (one < other ? -1 : 1))
        .map(([name, value]) => [name, value instanceof Set ? [...value].sort((a, b) => a - b) : value]),
    ),
  decode(encoded, at) {
    const sent = sentValues.create();
    for (const [name, value] of Object.entries(record(encoded, at))) {
      if (!/^[a-z]{1,32}\d{0,16}$/i.test(name)) throw unreadable(at, 'a figure of what was sent has an invalid name');
      if (typeof value === 'number') sent.counts.set(name as SentCount, count(value, at));
      else
        addDistinct(
          sent,
          name as DistinctName,
          value === 'many' ? value : list(value, at).map((each) => count(each, at)),
        );
    }
    return sent;
  },
};
