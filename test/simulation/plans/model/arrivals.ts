// docs/reference/load.md: when the arrivals of a constant rate, or of the times in a data set, are due.
import { check } from '../difference.ts';
import { Plain, type DataSet, type Load, type Plan } from '../plan.ts';

/** With fewer arrivals, chance alone could space them evenly. */
const enoughForChance = 8;
/** One generator spaces even arrivals this precisely. The usual tolerance is as wide as a tenth of a second at speed 4. */
const timerErrorMs = 2;

export const timedSetOf = (plan: Plan, { times }: Load): DataSet => plan.data![times!.split('.')[0]!]!;

export function tenthOf(cell: string | Plain): number {
  const text = cell instanceof Plain ? cell.text : cell;
  // The generated times of day begin shortly before midnight.
  if (/^\d\d:/.test(text)) return tenthOf(`1970-01-0${text.startsWith('23') ? 1 : 2}T${text}Z`);
  return Math.floor(text.includes('T') ? Date.parse(text) / 100 : Number(text) * 10);
}

/** `startsMs` has the start of each iteration of a load, in the order of their numbers. */
export function checkArrivals(plan: Plan, load: Load, startsMs: readonly number[], toleranceMs: number): void {
  const expect = (isKept: boolean, promise: string): void =>
    check(isKept, promise, `${JSON.stringify(load)} started at ${startsMs.map(Math.round).join()}`);
  /** The target does not see when the load begins, so this compares the delays with each other. */
  const follows = (dueMs: readonly number[], withinMs: number): boolean => {
    const delays = startsMs.map((ms, at) => ms - dueMs[at]!);
    return Math.max(...delays) - Math.min(...delays) <= withinMs;
  };
  expect(
    startsMs.every((ms, at) => at === 0 || ms >= startsMs[at - 1]! - toleranceMs),
    'arrivals come in the order of their numbers',
  );
  let evenMs: readonly number[];
  if (load.model === 'timestamps') {
    const tenths = timedSetOf(plan, load)
      .rows.map(({ time }) => tenthOf(time!))
      .sort((one, other) => one - other);
    const tenthsPerSlot = tenths.some((tenth) => tenth % 10 !== 0) ? 1 : 10;
    const slotMs = (100 * tenthsPerSlot) / (load.speed ?? 1);
    const slots = tenths.map((tenth) => tenth / tenthsPerSlot);
    const earliestMs = slots.map((slot) => (slot - slots[0]!) * slotMs);
    expect(
      follows(earliestMs, slotMs + toleranceMs),
      'a row is sent within its own second, or its tenth if times have fractions',
    );
    evenMs = slots.map((slot, at) => {
      const [first, last] = [slots.indexOf(slot), slots.lastIndexOf(slot)];
      return earliestMs[at]! + (slotMs * (at - first)) / (last - first + 1);
    });
  } else if (load.target === undefined) return;
  else {
    const gapMs = 1_000 / load.target;
    evenMs = startsMs.map((_ms, at) => at * gapMs);
    expect(startsMs.at(-1)! - startsMs[0]! <= startsMs.length * gapMs + toleranceMs, 'a load keeps its rate');
  }
  if (load.arrivals !== 'random') expect(follows(evenMs, toleranceMs), 'arrivals are even');
  else if (startsMs.length >= enoughForChance) expect(!follows(evenMs, timerErrorMs), 'random arrivals are not even');
}
