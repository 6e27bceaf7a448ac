import { Counter, Gauge, Registry } from 'prom-client';
import { mapTexts, visibleLines } from '../../lib/escape/terminal.ts';

export interface Metric {
  readonly type: 'counter' | 'gauge';
  readonly name: string;
  readonly help: string;
  readonly labelNames: readonly string[];
  /** Iterated once, so that a large metric need not be in memory as a whole. Each sample has different labels. */
  readonly samples: Iterable<Sample>;
}

export type Labels = Readonly<Record<string, string>>;

export interface Sample {
  readonly labels: Labels;
  readonly value: number;
}

export interface PageOptions {
  readonly maxBytes: number;
  /** Lets the process do other work. It is called after each piece of samples, which takes a few milliseconds. */
  readonly pause: () => Promise<unknown>;
}

const samplesPerPiece = 500;

/**
 * Writes metrics in Prometheus's text format. A metric that would make the page larger than `maxBytes` is omitted
 * entirely, because sums over a part of it would be wrong. `omitted` builds a metric that names the omitted metrics.
 */
export async function renderPage(
  metrics: readonly Metric[],
  { maxBytes, pause }: PageOptions,
  omitted: (names: readonly string[]) => Metric,
): Promise<string> {
  const texts: string[] = [];
  const tooLarge: string[] = [];
  let leftBytes = maxBytes;
  for (const metric of metrics) {
    const rendered = await render(metric, { maxBytes: leftBytes, pause });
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
  for (const piece of piecesOf(metric.samples)) {
    const next = await format(metric, piece);
    // Every piece begins with the metric's HELP and TYPE lines, but a page may contain them only once.
    const added = text === '' ? next : next.slice(next.indexOf('\n', next.indexOf('\n') + 1) + 1);
    bytes += new TextEncoder().encode(added).length;
    if (bytes > maxBytes) return null;
    text += added;
    if (piece.length === samplesPerPiece) await pause();
  }
  return { text, bytes };
}

/** Yields at least one piece, which is empty if there are no samples. */
function* piecesOf(samples: Iterable<Sample>): IterableIterator<readonly Sample[]> {
  let piece: Sample[] = [];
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
function format({ type, name, help, labelNames }: Metric, samples: readonly Sample[]): Promise<string> {
  const registry = new Registry();
  const options = { name, help, labelNames, registers: [registry] };
  if (type === 'counter') {
    const counter = new Counter(options);
    for (const { labels, value } of samples) counter.inc(mapTexts(labels, visibleLines), value);
  } else {
    const gauge = new Gauge(options);
    for (const { labels, value } of samples) gauge.set(mapTexts(labels, visibleLines), value);
  }
  return registry.metrics();
}
