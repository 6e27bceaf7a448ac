import { unansweredText } from './findings/outages.ts';
import { inFlightCause } from './findings/verdict-text.ts';
import {
  afterStall,
  inOutages,
  isCauseOfDrops,
  ofAll,
  plannedOf,
  sumOf,
  were,
  type JudgedLoad,
  type VerdictInput,
} from './verdict-input.ts';

export interface DropReasons {
  readonly shed: string | false;
  /** The limit in flight was reached because of an outage in `regions`, or because of the target. */
  readonly byOutage: string | false;
  readonly byTarget: string | false;
  readonly regions: readonly string[];
}

/** Explains the dropped iterations of a load: those that generators shed, and those above the limit in flight. */
export function dropReasons(judged: VerdictInput, load: JudgedLoad): DropReasons {
  const { dropped } = load.counts;
  const text = (count: number, why: string): string =>
    `${ofAll(count, plannedOf(load.counts))} planned iterations ${were(count)} dropped because ${why}`;
  const reason = (count: number, why: string): string | false => isCauseOfDrops(load, count) && text(count, why);
  const tooSlow = 'the generators could not keep up';
  const tooMany = (why: string): string => `the maximum number was already in flight (${why})`;
  const { regions, count, rest } = inOutages(load, ({ books, usage }) =>
    Math.max(0, books.dropped - (usage?.total.shed ?? 0)),
  );
  const ofTarget = tooMany(inFlightCause(load.run, load.name !== undefined));
  const ofOutage = count > 0 ? tooMany(unansweredText(regions)) : ofTarget;
  // Generators count what they shed for all loads together, so the part of one load may be unknown.
  const allShed = Math.min(sumOf(judged, 'shed'), judged.counts.dropped);
  const [least, most] = [Math.max(0, allShed - (judged.counts.dropped - dropped)), Math.min(allShed, dropped)];
  if (least < most) {
    const shed = reason(dropped, `${tooSlow}, or because ${rest > count ? ofTarget : ofOutage}`);
    return { shed, byOutage: false, byTarget: false, regions };
  }
  return {
    shed: reason(most - afterStall(judged, 'shedAfterStall'), tooSlow),
    byOutage: count > 0 && isCauseOfDrops(load, dropped - most) && text(count, ofOutage),
    byTarget: reason(dropped - most - count, ofTarget),
    regions,
  };
}

/** Returns the regions whose outages explain all drops above the limit in flight. Empty if the target caused some. */
export function regionsBehindDrops(judged: VerdictInput, loads: readonly JudgedLoad[]): readonly string[] {
  const all = loads.map((load) => dropReasons(judged, load));
  return all.some(({ byTarget }) => byTarget !== false) ? [] : [...new Set(all.flatMap(({ regions }) => regions))];
}
