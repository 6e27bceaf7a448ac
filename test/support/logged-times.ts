import fc from 'fast-check';

const dayMs = 86_400_000;
const iso = (ms: number): string => new Date(ms).toISOString();

/** The ways in which logs write a Unix time in milliseconds. */
const spellings = {
  iso,
  zoned: (ms: number) => iso(ms + 7_200_000).replace('Z', '+02:00'),
  local: (ms: number) => iso(ms).replace('T', ' ').replace('.', ',').slice(0, -1),
  timeOfDay: (ms: number) => iso(ms).slice(11, -1),
  unix: (ms: number) => (ms / 1_000).toFixed(3),
  unixMs: String,
  unixNs: (ms: number) => `${ms}000000`,
};

export interface LoggedTimes {
  /** When each row arrived, in the order of the file. */
  readonly unixMs: readonly number[];
  readonly spelling: keyof typeof spellings;
  readonly cells: readonly string[];
}

/** Draws bursts of requests, often around midnight, and lets some rows of a second trade places. */
export const loggedTimes: fc.Arbitrary<LoggedTimes> = fc
  .record({
    startMs: fc.oneof(fc.integer({ min: -4_000, max: 0 }), fc.nat(dayMs)),
    gapsMs: fc.array(fc.oneof({ arbitrary: fc.nat(20), weight: 4 }, { arbitrary: fc.nat(2_500), weight: 1 }), {
      maxLength: 40,
      size: 'max',
    }),
    unitMs: fc.constantFrom(1, 1, 1, 1_000),
    swaps: fc.oneof(fc.constant([]), fc.array(fc.nat(40), { maxLength: 6 })),
    spelling: fc.constantFrom(...(Object.keys(spellings) as LoggedTimes['spelling'][])),
  })
  .map(({ startMs, gapsMs, unitMs, swaps, spelling }) => {
    let ms = Date.UTC(2026, 2, 1) + startMs;
    const unixMs = [0, ...gapsMs].map((gap) => Math.floor((ms += gap) / unitMs) * unitMs);
    for (const at of swaps)
      if (Math.floor(unixMs[at]! / 1_000) === Math.floor(unixMs[at + 1]! / 1_000))
        unixMs.splice(at, 2, unixMs[at + 1]!, unixMs[at]!);
    return { unixMs, spelling, cells: unixMs.map(spellings[spelling]) };
  });

/** Returns whether a row is in an earlier tenth of a second than the row before it. */
export const hasLateRow = ({ unixMs }: LoggedTimes): boolean =>
  unixMs.some((ms, at) => Math.floor(ms / 100) < Math.floor(unixMs[at - 1]! / 100));

export const csvOf = (cells: readonly string[]): string =>
  ['time;id', ...cells.map((cell, at) => `${cell};${at}`), ''].join('\n');

/** Returns a plan that sends `/hit/<number of the row>` at the times of a set. */
export const timedPlan = (set: string, baseUrl = 'http://shop.example'): string => `config: { baseUrl: '${baseUrl}' }
data: { log: ${set} }
load: { model: timestamps, times: log.time }
scenarios: [{ name: hit, steps: [{ request: { path: '/hit/\${log.id}' } }] }]
`;
