import { Counter, Gauge, Registry } from 'prom-client';
import { mapTexts, visibleLines } from '../../lib/escape/terminal.ts';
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

/** A line of the page. The lines of a histogram have names of their own, which end in `_bucket`, `_sum` or `_count`. */
interface Line extends Sample {
  readonly metricName?: string;
}

export interface PageOptions {
  readonly maxBytes: number;
  /** Lets the process do other work. It is called after each piece of samples, which takes a few milliseconds. */
  readonly pause: () => Promise<unknown>;
}

const samplesPerPiece = 200;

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
  let text = '';
  let bytes = 0;
  for (const piece of piecesOf(metric.type === 'histogram' ? linesOf(metric) : metric.samples)) {
    const next = await format(metric, piece);
    // Every piece begins with the metric's HELP and TYPE lines, but a page may contain them only once.
    const added = text === '' ? next : next.slice(next.indexOf('\n', next.indexOf('\n') + 1) + 1);
    bytes += new TextEncoder().encode(added).length;
    if (bytes > maxBytes) return null;
    text += added;
    if (piece.length > 0) await pause();
  }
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

function* linesOf({ name, samples }: HistogramMetric): IterableIterator<Line> {
  for (const { labels, timesUs } of samples) {
    // A standalone run adds to its histograms while the page is being written, so everything is read at once.
    const { count, sum } = timesUs;
    const counts = countsInBounds(timesUs);
    let value = 0;
    for (const [index, boundUs] of boundsUs.entries()) {
      value += counts[index]!;
      yield { metricName: `${name}_bucket`, labels: { ...labels, le: String(boundUs / 1e6) }, value };
    }
    yield { metricName: `${name}_bucket`, labels: { ...labels, le: '+Inf' }, value: count };
    yield { metricName: `${name}_sum`, labels, value: sum / 1e6 };
    yield { metricName: `${name}_count`, labels, value: count };
  }
}

/** Yields at least one piece, which is empty if there are no samples. */
function* piecesOf(samples: Iterable<Line>): IterableIterator<readonly Line[]> {
  let piece: Line[] = [];
  for (const sample of samples) {
    if (piece.length === samplesPerPiece) {
      yield piece;
      piece = [];
    }
    piece.push(sample);
  }
  yield piece;
}

/** prom-client escapes what the format itself requires: quotes, backslashes and line breaks. */
function format({ type, name, help, labelNames }: Metric, samples: readonly Line[]): Promise<string> {
  const registry = new Registry();
  const options = { name, help, labelNames, registers: [registry] };
  if (type === 'histogram') {
    // prom-client's own histogram takes only single values, but its registry writes any object that has `get`.
    const values = samples.map((line) => ({ ...line, labels: mapTexts(line.labels, visibleLines) }));
    registry.registerMetric({ name, get: () => ({ name, help, type, values }) } as unknown as Gauge);
  } else if (type === 'counter') {
    const counter = new Counter(options);
    for (const { labels, value } of samples) counter.inc(mapTexts(labels, visibleLines), value);
  } else {
    const gauge = new Gauge(options);
    for (const { labels, value } of samples) gauge.set(mapTexts(labels, visibleLines), value);
  }
  return registry.metrics();
}
