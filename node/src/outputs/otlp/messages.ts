import protobuf from 'protobufjs';
import { orNull } from '../../lib/or-null.ts';
import { type Histogram, middleOf } from '../../load/measure/histogram/histogram.ts';
import { boundsUs, countsInBounds, type Labels, type Metric } from '../../report/metrics/metrics-page.ts';
import type { OtlpSettings } from '../../settings/outputs.ts';

/** The fields of opentelemetry/proto/collector/metrics/v1 that tutti uses, under their names in JSON. */
const { root } = protobuf.parse(`
  syntax = "proto3";
  message Request { repeated ResourceMetrics resourceMetrics = 1; }
  message Response { PartialSuccess partialSuccess = 1; }
  message PartialSuccess { int64 rejectedDataPoints = 1; string errorMessage = 2; }
  message Status { int32 code = 1; string message = 2; }
  message ResourceMetrics { Resource resource = 1; repeated ScopeMetrics scopeMetrics = 2; }
  message Resource { repeated KeyValue attributes = 1; }
  message KeyValue { string key = 1; AnyValue value = 2; }
  message AnyValue { optional string stringValue = 1; }
  message ScopeMetrics { Scope scope = 1; repeated Metric metrics = 2; }
  message Scope { string name = 1; }
  message Metric {
    string name = 1; string description = 2; string unit = 3;
    Gauge gauge = 5; Sum sum = 7; Histogram histogram = 9; ExponentialHistogram exponentialHistogram = 10;
  }
  message Gauge { repeated NumberPoint dataPoints = 1; }
  message Sum { repeated NumberPoint dataPoints = 1; int32 aggregationTemporality = 2; bool isMonotonic = 3; }
  message Histogram { repeated ExplicitPoint dataPoints = 1; int32 aggregationTemporality = 2; }
  message ExponentialHistogram { repeated ExponentialPoint dataPoints = 1; int32 aggregationTemporality = 2; }
  message NumberPoint {
    fixed64 startTimeUnixNano = 2; fixed64 timeUnixNano = 3; optional double asDouble = 4;
    repeated KeyValue attributes = 7;
  }
  message ExplicitPoint {
    fixed64 startTimeUnixNano = 2; fixed64 timeUnixNano = 3; fixed64 count = 4; optional double sum = 5;
    repeated fixed64 bucketCounts = 6; repeated double explicitBounds = 7; repeated KeyValue attributes = 9;
    optional double min = 11; optional double max = 12;
  }
  message ExponentialPoint {
    repeated KeyValue attributes = 1; fixed64 startTimeUnixNano = 2; fixed64 timeUnixNano = 3; fixed64 count = 4;
    optional double sum = 5; sint32 scale = 6; fixed64 zeroCount = 7; Buckets positive = 8;
    optional double min = 12; optional double max = 13;
  }
  message Buckets { sint32 offset = 1; repeated uint64 bucketCounts = 2; }
`);
const requestType = root.lookupType('Request');
const responseType = root.lookupType('Response');
const statusType = root.lookupType('Status');

export const encodings = {
  'http/protobuf': {
    contentType: 'application/x-protobuf',
    encode: (request: object): Uint8Array => requestType.encode(requestType.fromObject(request)).finish(),
  },
  'http/json': {
    contentType: 'application/json',
    encode: (request: object): Uint8Array => Buffer.from(JSON.stringify(request)),
  },
} as const;

/**
 * Returns the unmasked explanation in an error response, which may be empty. OTLP prescribes a google.rpc.Status. Google
 * wraps its JSON form in `error`, and Prometheus sends plain text.
 */
export function errorMessageOf(body: Buffer, contentType: string): string {
  type Status = { readonly message?: unknown; readonly error?: Status };
  const isBinary = contentType.includes('protobuf');
  const text = body.toString().trim();
  const status = orNull(() => (isBinary ? statusType.toObject(statusType.decode(body)) : JSON.parse(text)) as Status);
  const message = status?.error?.message ?? status?.message;
  if (typeof message === 'string') return message;
  if (isBinary) return '';
  // Proxies and Google's front end send a whole page.
  return text.startsWith('<') ? (/<title>([^<]*)/i.exec(text)?.[1] ?? '') : text;
}

/** Returns how many points a collector has rejected although its status says success, and its unmasked explanation. */
export function partialSuccessOf(
  body: Buffer,
  contentType: string,
): { readonly rejected: number; readonly message: string } {
  type Response = {
    readonly partialSuccess?: { readonly rejectedDataPoints?: number | string; readonly errorMessage?: unknown };
  };
  try {
    const response: unknown = contentType.includes('json')
      ? JSON.parse(body.toString())
      : responseType.toObject(responseType.decode(body), { longs: Number });
    const { rejectedDataPoints = 0, errorMessage } = (response as Response).partialSuccess ?? {};
    return { rejected: Number(rejectedDataPoints), message: typeof errorMessage === 'string' ? errorMessage : '' };
  } catch {
    // Some receivers accept the points with a body of their own, such as "OK".
    return { rejected: 0, message: '' };
  }
}

/** What all points of one push have in common. */
export interface PushContext {
  readonly resource: Labels;
  readonly startUnixMs: number;
  readonly unixMs: number;
  readonly histograms: OtlpSettings['histograms'];
  readonly pointsPerRequest: number;
}

const cumulative = 2;
const histogramForms = {
  exponential: { field: 'exponentialHistogram', bucketsOf: exponential },
  explicit: { field: 'histogram', bucketsOf: explicit },
} as const;

/** Yields the metrics as requests in OTLP's JSON form. Each request is built only when it is needed. */
export function* requestsOf(metrics: readonly Metric[], context: PushContext): IterableIterator<object> {
  const times = { startTimeUnixNano: `${context.startUnixMs}000000`, timeUnixNano: `${context.unixMs}000000` };
  const resource = { attributes: attributesOf(context.resource) };
  const { field, bucketsOf } = histogramForms[context.histograms];
  let batch = new Map<Metric, object[]>();
  const take = (): object => {
    const scopeMetrics = [{ scope: { name: 'tutti' }, metrics: [...batch].map((each) => metricOf(...each, field)) }];
    batch = new Map();
    return { resourceMetrics: [{ resource, scopeMetrics }] };
  };
  let points = 0;
  for (const metric of metrics) {
    for (const sample of metric.samples) {
      const value =
        'timesUs' in sample
          ? { ...totalsOf(sample.timesUs), ...bucketsOf(sample.timesUs) }
          : { asDouble: sample.value };
      if (!batch.has(metric)) batch.set(metric, []);
      batch.get(metric)!.push({ attributes: attributesOf(sample.labels), ...times, ...value });
      if (++points % context.pointsPerRequest === 0) yield take();
    }
  }
  if (batch.size > 0) yield take();
}

/** Leaves out empty labels, as Prometheus does. */
const attributesOf = (labels: Labels): readonly object[] =>
  Object.entries(labels)
    .filter(([, value]) => value !== '')
    .map(([key, value]) => ({ key, value: { stringValue: value.toWellFormed() } }));

/** Names the metric in OpenTelemetry's way, which Prometheus translates back to the name on /metrics. */
function metricOf({ type, name, help }: Metric, dataPoints: readonly object[], histogramField: string): object {
  const [, stem, seconds] = /^tutti_(.+?)(_seconds)?(?:_total)?$/.exec(name)!;
  const data = {
    gauge: { gauge: { dataPoints } },
    counter: { sum: { dataPoints, aggregationTemporality: cumulative, isMonotonic: true } },
    histogram: { [histogramField]: { dataPoints, aggregationTemporality: cumulative } },
  };
  return { name: `tutti.${stem}`, description: help, unit: seconds === undefined ? '' : 's', ...data[type] };
}

const totalsOf = (timesUs: Histogram): object => ({
  count: String(timesUs.count),
  sum: timesUs.sum / 1e6,
  ...(timesUs.count > 0 && { min: timesUs.min / 1e6, max: timesUs.max / 1e6 }),
});

/** Converts to the buckets of /metrics. */
function explicit(timesUs: Histogram): object {
  return { explicitBounds: boundsUs.map((us) => us / 1e6), bucketCounts: countsInBounds(timesUs).map(String) };
}

/** At this scale, a bucket is 2 % wide. */
const finestScale = 5;
/** The limit of OpenTelemetry's SDKs, which receivers therefore accept. */
const maxBuckets = 160;

/** Converts to seconds, in the finest scale at which the times fit into `maxBuckets`. */
function exponential(timesUs: Histogram): object {
  let zeroCount = 0;
  const found: { readonly index: number; readonly count: number }[] = [];
  timesUs.forEachBucket((bucket, count) => {
    if (bucket === 0) zeroCount = count;
    else found.push({ index: Math.ceil(Math.log2(middleOf(bucket) / 1e6) * 2 ** finestScale) - 1, count });
  });
  // An empty histogram keeps one bucket, because Google refuses a point that has none.
  const [lowest, highest] = [found[0]?.index ?? 0, found.at(-1)?.index ?? 0];
  let shift = 0;
  while ((highest >> shift) - (lowest >> shift) >= maxBuckets) shift++;
  const offset = lowest >> shift;
  const counts = Array.from({ length: (highest >> shift) - offset + 1 }, () => 0);
  for (const { index, count } of found) counts[(index >> shift) - offset]! += count;
  return {
    scale: finestScale - shift,
    zeroCount: String(zeroCount),
    positive: { offset, bucketCounts: counts.map(String) },
  };
}
