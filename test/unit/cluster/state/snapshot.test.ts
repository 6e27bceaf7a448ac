import { expect, it } from 'vitest';
import { decodeSnapshot, encodeSnapshot, snapshotPieces } from '../../../../node/src/cluster/state/snapshot.ts';
import { createSample, encodeSample } from '../../../../node/src/load/judge/thresholds/sample.ts';
import { a, b, interval, measuredBy, planText, refusalOf, Script } from './reducer/script.ts';

const longText = `${planText}# ${'a long comment '.repeat(10_000)}\n`;

it('a snapshot shows the state of the moment at which it was begun, however late its last piece is read', () => {
  const script = Script.running(longText);
  script.count(interval(a, 0, { fired: 3, answered: 3 }));
  const whole = Buffer.from(encodeSnapshot(script.state));
  const begun = script.state;
  const pieces = snapshotPieces(script.state)[Symbol.iterator]();
  const read = [pieces.next().value as Uint8Array];
  script.count(interval(b, 0, { fired: 5, answered: 5 }));
  script.count(interval(a, 1, { fired: 7, answered: 7 }));
  for (let next = pieces.next(); next.done !== true; next = pieces.next()) read.push(next.value);
  expect(read.length).toBeGreaterThan(1);
  expect(Buffer.concat(read).equals(whole)).toBe(true);
  expect(decodeSnapshot(whole)).toEqual(begun);
});

it('a snapshot keeps what was measured in the time windows of thresholds', () => {
  const script = Script.running(`${planText}thresholds: [{ metric: responseTime, expect: p95 < 1s, from: 1s }]\n`);
  const counted = interval(a, 0, { fired: 3, answered: 3 });
  const sample = createSample();
  sample.all = 3;
  sample.timesUs.record(1_500, 3);
  const region = { region: a.region, measurements: measuredBy([counted]) };
  const command = { kind: 'countIntervals', runId: 'run-1', intervals: [counted] } as const;
  expect(refusalOf(script.do({ ...command, regions: [region] }))).toBe('STALE_COMMAND');
  expect(refusalOf(script.do({ ...command, regions: [{ ...region, windows: [encodeSample(sample)] }] }))).toBe(
    'accepted',
  );
  expect(script.run.regions[0]!.windows).toEqual([sample]);
  expect(decodeSnapshot(encodeSnapshot(script.state))).toEqual(script.state);
});
