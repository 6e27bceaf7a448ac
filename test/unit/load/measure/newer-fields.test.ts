import { describe, expect, it, vi } from 'vitest';
import type { CommandBody, CommandResult } from '../../../../node/src/cluster/state/commands.ts';
import { formatOf, newestFormat } from '../../../../node/src/cluster/state/compat/formats.ts';
import { proposeIntervals } from '../../../../node/src/cluster/state/compat/proposals.ts';
import { TuttiError } from '../../../../node/src/lib/errors.ts';
import { silentLog } from '../../../../node/src/lib/log.ts';
import type { EncodedMeasurements } from '../../../../node/src/load/measure/measurements.ts';
import {
  countedUnder,
  fieldFormats,
  formatOfMeasurements,
} from '../../../../node/src/load/measure/encoding/newer-fields.ts';

const duringLoad = { 0: { begun: 1 } };
const always = { n: 2, redirects: 1, extras: { retries: 1 } };
const step = { ...always, notBuilt: 1, duringLoad, stragglers: { 3: { n: 1, duringLoad } } };
const measured = [{ ok: 1, cutShort: 1, duringLoad, steps: [step] }];

it.each([
  [undefined, [{ ok: 1, steps: [always] }]],
  [2, [{ ok: 1, steps: [{ ...always, notBuilt: 1, stragglers: { 3: { n: 1 } } }] }]],
  [3, measured],
] as const)('under the rules %s, the leader counts only what every member measures', (rules, counted) => {
  expect(countedUnder(rules, measured)).toStrictEqual(counted);
});

it('a field of a scenario needs its format, like a field of a step', () => {
  expect(formatOfMeasurements([{ ok: 1, failed: 0, cutShort: 1, duration: '', steps: [] }])).toBe(23);
});

it.each([
  [27, { n: 2, redirects: 1, notBuilt: 1 }],
  [15, { n: 2, redirects: 1 }],
  [6, { n: 2 }],
])('a batch loses only the fields that a member of format %i cannot read', async (readableFormat, kept) => {
  const propose = vi.fn((proposed: CommandBody) =>
    (formatOf(proposed)?.number ?? 0) > readableFormat
      ? Promise.reject(new TuttiError('UPGRADE_NEEDED', 'too old'))
      : Promise.resolve({ ok: true } as CommandResult),
  );
  const steps = [{ n: 2, redirects: 1, notBuilt: 1, bins: [] }];
  const region = { region: 'eu', measurements: [{ ok: 1, steps }] as unknown as EncodedMeasurements };
  const command = { kind: 'countIntervals', runId: 'run', intervals: [], regions: [region] } as const;
  await proposeIntervals({ log: silentLog, propose, state: () => ({ format: 6 }) }, command);
  const measurements = [{ ok: 1, steps: [kept] }];
  expect(propose).toHaveBeenLastCalledWith({ ...command, regions: [{ ...region, measurements }] });
});

describe('the log format of a field', () => {
  const fields = Object.values(fieldFormats).flatMap((formats) => [...formats]);

  it('has a row in formats.ts', () => {
    expect(fields.filter(([, format]) => format > newestFormat)).toEqual([]);
  });

  it('never changes, and a new field does not take a released format', () => {
    const released = {
      0: 'extractionsFailed resent unfinishedStops',
      13: 'cookiesRefused errorReasons failedAssertions redirects',
      18: 'answers broken brokenPhases examples failedIterations failedPhases givenUp longWaits notBuilt overdue phases slowest stragglers unanswered',
      20: 'extras failedGroups retriedSteps retries succeededGroups',
      22: 'closeCodes eventGap events firstEvent httpVersions messagesDropped messagesReceived messagesSent noFirstEvent openWebSockets',
      23: 'cutShort duringLoad endedEarly eventsDropped failedByClose',
      24: 'calls codeBusyUs failedByMessage lateCalls metrics timingsLeftOut uncaughtErrors',
      25: 'cachedResources excusedTimeouts reading resourcePages sent skippedResources',
      26: '',
      27: '',
    };
    const newest = Math.max(...Object.keys(released).map(Number));
    const expected = Object.entries(released).flatMap(([format, names]) =>
      names
        .split(' ')
        .filter(Boolean)
        .map((name) => `${name} ${format}`),
    );
    expect(new Set(fields.filter(([, format]) => format <= newest).map((field) => field.join(' ')))).toEqual(
      new Set(expected),
    );
  });
});
