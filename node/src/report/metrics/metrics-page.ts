import { visibleLines } from '../../lib/escape/terminal.ts';
import { type Histogram, middleOf } from '../../load/measure/histogram/histogram.ts';

interface MetricOf<Type, Each> {
  readonly type: Type;
  readonly name: string;
  readonly help: string;
  readonly labelNames: readonly string[];
  /** Iterated once, so that a large metric need not be in memory as a whole. Each sample has different labels. */
  readonly samples: Iterable<Each>;
}

export type NumberMetric = MetricOf<'counter' | 'gauge', Sample>;
type HistogramMetric = MetricOf<'histogram', TimeSample>;
export type Metric = NumberMetric | HistogramMetric;

export type Labels = Readonly<Record<string, string>>;

export interface Sample {
  readonly labels: Labels;
  readonly value: number;
}

export interface TimeSample {
  readonly labels: Labels;
  readonly timesUs: Histogram;
}

export interface PageOptions {
  readonly maxBytes: number;
  /** Lets the process do other work. It is called after each piece of samples, which takes a few milliseconds. */
  readonly pause: () => Promise<unknown>;
}

const bytesPerPiece = 50_000;

/** The upper bounds of the buckets, from 1 ms to 75 s. Each is at most one and a half times the one before. */
export const boundsUs = [1e3, 1e4, 1e5, 1e6, 1e7].flatMap((us) =>
  [1, 1.5, 2, 2.5, 3, 4, 5, 7.5].map((times) => times * us),
);

/**
 * Writes metrics in Prometheus's text format. A metric that would make the page larger than `maxBytes` is omitted
 * entirely, because sums over a part of it would be wrong. Histograms must come last, and are all omitted if
 * any other metric is. `omitted` builds a metric that names the omitted metrics.
 */
export async function renderPage(
  metrics: readonly Metric[],
  { maxBytes, pause }: PageOptions,
  omitted: (names: readonly string[]) => Metric,
): Promise<string> {
  const texts: string[] = [];
  const tooLarge: string[] = [];
  let leftBytes = maxBytes;
  let lacksNumbers = false;
  for (const metric of metrics) {
    if (metric.type === 'histogram' && lacksNumbers) leftBytes = 0;
    const rendered = await render(metric, { maxBytes: leftBytes, pause });
    lacksNumbers ||= rendered === null && metric.type !== 'histogram';
    if (rendered === null) tooLarge.push(metric.name);
    else {
      texts.push(rendered.text);
      leftBytes -= rendered.bytes;
    }
  }
  if (tooLarge.length > 0) texts.push((await render(omitted(tooLarge), { maxBytes: Infinity, pause }))!.text);
  return texts.join('\n');
}

/** Renders one metric. Returns null if its text would exceed `maxBytes`. */
async function render(
  metric: Metric,
  { maxBytes, pause }: PageOptions,
): Promise<{ readonly text: string; readonly bytes: number } | null> {
  const { name, help, type } = metric;
  let text = `# HELP ${name} ${escaped(help)}\n# TYPE ${name} ${type}\n`;
  let bytes = Buffer.byteLength(text);
  let pausedAtBytes = 0;
  for (const sample of metric.samples) {
    const labels = Object.entries(sample.labels).map(
      ([label, value]) => `${label}="${escaped(visibleLines(value)).replaceAll('"', '\\"')}"`,
    );
    const lines = 'value' in sample ? lineOf(name, labels, sample.value) : linesOf(name, labels, sample.timesUs);
    bytes += Buffer.byteLength(lines);
    if (bytes > maxBytes) return null;
    text += lines;
    if (bytes - pausedAtBytes < bytesPerPiece) continue;
    pausedAtBytes = bytes;
    await pause();
  }
  if (bytes > maxBytes) return null;
  await pause();
  return { text, bytes };
}

/** Returns how many times fall into each bucket of `boundsUs`, followed by the number of longer times. */
export function countsInBounds(timesUs: Histogram): readonly number[] {
  const counts = Array.from({ length: boundsUs.length + 1 }, () => 0);
  let at = 0;
  timesUs.forEachBucket((bucket, inBucket) => {
    while (at < boundsUs.length && middleOf(bucket) > boundsUs[at]!) at++;
    counts[at]! += inBucket;
  });
  return counts;
}

/** Writes a histogram at once, because a standalone run adds to it while the page is being written. */
function linesOf(name: string, labels: readonly string[], timesUs: Histogram): string {
  let below = 0;
  const buckets = countsInBounds(timesUs).map((count, at) => {
    const bound = at < boundsUs.length ? boundsUs[at]! / 1e6 : '+Inf';
    return lineOf(`${name}_bucket`, [...labels, `le="${bound}"`], (below += count));
  });
  const totals = [lineOf(`${name}_sum`, labels, timesUs.sum / 1e6), lineOf(`${name}_count`, labels, timesUs.count)];
  return [...buckets, ...totals].join('');
}

const lineOf = (name: string, labels: readonly string[], value: number): string =>
  `${name}${labels.length > 0 ? `{${labels.join()}}` : ''} ${value}\n`;

const escaped = (text: string): string => text.replaceAll('\\', '\\\\').replaceAll('\n', '\\n');
