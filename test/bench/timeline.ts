// Measures the size of the timeline after 24 hours, and what a second costs beside decoding its measurements.
//   scripts/with-node test/bench/timeline.ts [steps] [regions]
import { decodeMeasurements, encodeMeasurements } from '../../node/src/load/measure/encoding/encoding.ts';
import { createMeasurements } from '../../node/src/load/measure/merge.ts';
import { withTimelines } from '../../node/src/load/aggregate/periods.ts';
import { emptyTimeline, withSecond } from '../../node/src/load/measure/timeline/timeline.ts';
import type { RunReport } from '../../node/src/load/result/schema/report.ts';

const [steps = 10, regions = 10] = process.argv.slice(2).map(Number);
const seconds = 86_400;

/** Response times from 1 ms to 10 s: a wider range than most targets have, so the histograms are large. */
const measurements = createMeasurements({ scenarios: [{ steps: Array.from({ length: steps }) }] });
for (const step of measurements.scenarios[0]!.steps) {
  for (let sample = 0; sample < 1_000; sample++) {
    for (const histogram of [step.responseUs, step.serviceUs]) histogram.record(1_000 * 10 ** (sample / 250));
  }
  step.requests = 1_000;
}
const encoded = encodeMeasurements(measurements);
const iterations = { started: 1_000, dropped: 0, inFlight: 100 };

let timeline = emptyTimeline;
const cpuMs = { decoding: 0, timeline: 0 };
let added = 0;

function timed<Result>(what: keyof typeof cpuMs, work: () => Result): Result {
  const before = process.threadCpuUsage();
  const result = work();
  const { user, system } = process.threadCpuUsage(before);
  cpuMs[what] += (user + system) / 1_000;
  return result;
}

// One second in 128 is enough to fill every span of the earlier hours.
for (let second = 0; second < seconds; second += second < seconds - 256 ? 128 : 1) {
  const decoded = timed('decoding', () => decodeMeasurements(encoded));
  for (let region = 0; region < regions; region++, added++) {
    const measured = { second, region: `region-${region}`, measurements: decoded, iterations };
    timeline = timed('timeline', () => withSecond(timeline, measured));
  }
}

const empty = {
  scenarios: [{ steps: timeline.steps.map(() => ({})) }],
  regions: timeline.regions.map(({ region }) => ({ region })),
} as unknown as RunReport;
const megabytes = (value: object): string => (JSON.stringify(value).length / 1e6).toFixed(1);
const [timelineMs, decodingMs] = [cpuMs.timeline / added, (cpuMs.decoding * regions) / added];
console.log(`${steps} steps, ${regions} regions, 24 hours`);
console.log(`in the replicated state: ${megabytes(timeline)} MB`);
console.log(`in the JSON result:      ${megabytes(withTimelines(empty, timeline, Infinity))} MB`);
console.log(
  `a second of a region:    ${timelineMs.toFixed(2)} ms, ${(timelineMs / decodingMs).toFixed(2)} times its decoding`,
);
