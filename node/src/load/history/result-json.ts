import { visibleJson } from '../../lib/escape/json.ts';
import { sumBy } from '../../lib/sum.ts';
import type { RunReport } from '../result/schema/report.ts';

import { setImmediate as nextTurn } from 'node:timers/promises';

/** Far larger than any real result. */
export const maxResultBytes = 256 * 1024 * 1024;

/** About a millisecond of work. */
const sliceLength = 30_000;

/** The lists that make a report large. Each of their elements is small, or contains such lists itself. */
const longLists: ReadonlySet<string> = new Set([
  'scenarios',
  'regions',
  'steps',
  'nodes',
  'timeline',
  'events',
  'firedPerSecond',
  'endedPerSecond',
]);

/** Returns the report as indented JSON, in a buffer that shares no memory. Yields to the event loop between slices. */
export async function jsonInSlices(report: RunReport): Promise<Buffer> {
  const slices: Buffer[] = [];
  let text = '';
  for (const piece of piecesOf(report, '\n')) {
    text += piece;
    if (text.length < sliceLength) continue;
    slices.push(Buffer.from(visibleJson(text)));
    text = '';
    await nextTurn();
  }
  slices.push(Buffer.from(`${visibleJson(text)}\n`));
  const whole = Buffer.allocUnsafeSlow(sumBy(slices, ({ length }) => length));
  let at = 0;
  for (const slice of slices) {
    at += slice.copy(whole, at);
    await nextTurn();
  }
  return whole;
}

/** Yields the text of `JSON.stringify(value, null, 2)` in pieces. `newLine` includes the indent of the value. */
function* piecesOf(value: object, newLine: string): Generator<string> {
  const json = (part: unknown, at: string): string => JSON.stringify(part, null, 2).replaceAll('\n', at);
  const entries = Object.entries(value).filter(([, part]) => part !== undefined) as [string, unknown][];
  const isLong = ([key, part]: [string, unknown]): boolean =>
    longLists.has(key) && Array.isArray(part) && part.length > 0;
  if (!entries.some(isLong)) {
    yield json(value, newLine);
    return;
  }
  for (const [index, [key, part]] of entries.entries()) {
    yield `${index === 0 ? '{' : ','}${newLine}  ${JSON.stringify(key)}: `;
    if (!isLong([key, part])) {
      yield json(part, `${newLine}  `);
      continue;
    }
    for (const [position, element] of (part as readonly (object | number)[]).entries()) {
      yield `${position === 0 ? '[' : ','}${newLine}    `;
      if (typeof element === 'number') yield JSON.stringify(element);
      else yield* piecesOf(element, `${newLine}    `);
    }
    yield `${newLine}  ]`;
  }
  yield `${newLine}}`;
}
