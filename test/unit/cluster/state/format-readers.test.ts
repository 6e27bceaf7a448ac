import { expect, it, vi } from 'vitest';
import type { LogFormat } from '../../../../node/src/cluster/state/formats.ts';
import {
  asVersionMismatch,
  checkAllCanRead,
  type FormatReader,
} from '../../../../node/src/cluster/state/format-readers.ts';
import { systemClock } from '../../../../node/src/lib/clock.ts';
import { TuttiError } from '../../../../node/src/lib/errors.ts';
import { PlanChecker } from '../../../../node/src/load/validate/plan-checker.ts';
import { planText } from './reducer/script.ts';

const newer = { number: 7, feature: 'teleports', isUsedBy: () => true };
const readers = (formats: Readonly<Record<string, number | null>>) => (): readonly FormatReader[] =>
  Object.entries(formats).map(([node, readableFormat]) => ({ node, readableFormat }));

it('accepts a command that every member can read', () => {
  const check = (needed: LogFormat | null, formats: Readonly<Record<string, number | null>>) => (): void =>
    checkAllCanRead(needed, { format: 6 }, readers(formats));
  expect(check(newer, { a: 7, b: 8 })).not.toThrow();
  expect(check(null, { a: 6, b: null })).not.toThrow();
});

it('refuses a command that some member may not be able to read, and names the nodes and the remedy', () => {
  const check = (formats: Readonly<Record<string, number | null>>) => (): void =>
    checkAllCanRead(newer, { format: 6 }, readers(formats));
  const refusal = (pattern: RegExp): unknown =>
    expect.objectContaining({ code: 'UPGRADE_NEEDED', message: expect.stringMatching(pattern) as string });
  expect(check({ a: 7, b: 6 })).toThrow(refusal(/teleports.*: upgrade node b$/));
  expect(check({ a: 7, c: 6, b: 6 })).toThrow(refusal(/: upgrade nodes b, c$/));
  expect(check({ a: 7, b: null })).toThrow(refusal(/^it is unknown whether [^,]*: start node b,/));
  expect(check({ a: 6, b: null })).toThrow(refusal(/: upgrade node a; start node b,/));
});

it('does not check the members once the log contains a command of that format', () => {
  const ask = vi.fn<() => readonly FormatReader[]>(() => []);
  checkAllCanRead(newer, { format: 7 }, ask);
  expect(ask).not.toHaveBeenCalled();
});

it('does not take a leader that ran out of time for an older one', async () => {
  const checker = new PlanChecker({ clock: systemClock, timeoutMs: 0 });
  const timedOut = TuttiError.from(await checker.check(planText).catch((thrown: unknown) => thrown));
  await checker.close();
  expect(asVersionMismatch(timedOut, 'a').code).toBe('PLAN_INVALID');
  expect(asVersionMismatch(new TuttiError('PLAN_INVALID', 'unknown key'), 'a').code).toBe('UPGRADE_NEEDED');
});
