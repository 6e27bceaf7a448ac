import * as z from 'zod';
import { orNull } from '../../../lib/or-null.ts';
import { clip } from '../../../lib/text/clip.ts';
import { keptBodyBytes } from '../../generator/response.ts';

// The range query of Prometheus's HTTP API, which Cloud Monitoring serves too.

export const maxAnswerBytes = keptBodyBytes;
export const tooLarge = `its answer is larger than ${maxAnswerBytes / 2 ** 20} MiB; aggregate the query, as with sum()`;

export class QueryFailure extends Error {
  /** `transient` may pass by itself, and `forbidden` once a new role has taken effect. */
  readonly kind: 'transient' | 'forbidden' | 'final';
  readonly status: number | undefined;

  constructor(message: string, kind: QueryFailure['kind'] = 'final', status?: number) {
    super(message);
    this.kind = kind;
    this.status = status;
  }
}

/** A server with this API. */
export interface MetricSource {
  /** Names the server in messages, without its credentials. */
  readonly name: string;
  /** Gets a path below `/api/v1/`, without redirects. Rejects with a `QueryFailure`, at the latest after `withinMs`. */
  get(
    path: string,
    signal: AbortSignal,
    withinMs?: number,
  ): Promise<{ readonly status: number; readonly body: string }>;
  /** What to do about the status 401 or 403. */
  readonly accessRemedy: string;
  /** Hides the credentials in a text from the server. The values of a `label` stay apart, and the same in each answer. */
  mask(text: string, label?: string): string;
  close(): void;
}

/** Gives each request at most the time that `limitMs` returns when it begins. */
export const hurried = (source: MetricSource, limitMs: () => number): MetricSource => ({
  ...source,
  get: (path, signal, withinMs = Infinity) => source.get(path, signal, Math.min(withinMs, limitMs())),
});

/** Unix times. */
export interface QueryRange {
  readonly startMs: number;
  readonly endMs: number;
  readonly stepMs: number;
}

export interface AnsweredSeries {
  readonly labels: Readonly<Record<string, string>>;
  /** The result at each step, by Unix time, in order. It may be NaN or infinite. */
  readonly values: ReadonlyMap<number, number>;
}

const value = z.tuple([z.number(), z.string()]);
const matrix = z.object({
  status: z.literal('success'),
  data: z.object({
    resultType: z.literal('matrix'),
    result: z
      .array(z.object({ metric: z.record(z.string(), z.string()).optional(), values: z.array(value).optional() }))
      .nullish(),
  }),
  warnings: z.array(z.string()).nullish(),
  /** A cluster of VictoriaMetrics says this in place of a warning. */
  isPartial: z.boolean().nullish(),
});
/** VictoriaMetrics gives a scalar as a series. */
const instant = z.object({
  data: z.object({ result: z.union([value, z.tuple([z.object({ value })]).transform(([each]) => each.value)]) }),
});
/** Prometheus has a text here, and Google's front end an object. */
const refusal = z.object({ error: z.union([z.string(), z.object({ message: z.string() })]) });

/** Evaluates a query at each step of a range. Rejects with a `QueryFailure` that names the cause. */
export async function queryRange(
  source: MetricSource,
  query: string,
  { startMs, endMs, stepMs }: QueryRange,
  signal: AbortSignal,
): Promise<{ readonly series: readonly AnsweredSeries[]; readonly warnings: readonly string[] }> {
  const [start, end, step] = [startMs, endMs, stepMs].map((ms) => String(Math.round(ms) / 1_000));
  const parameters = new URLSearchParams({ query, start: start!, end: end!, step: step! });
  const answer = matrix.safeParse(await ask(source, `query_range?${parameters.toString()}`, signal)).data;
  if (answer === undefined)
    throw new QueryFailure(`${source.name} does not answer as Prometheus does; check its address`);
  const series = (answer.data.result ?? []).map(({ metric = {}, values }): AnsweredSeries => {
    if (values === undefined) throw new QueryFailure('its query gives a histogram; use histogram_quantile()');
    const numbers = values.map(
      ([secs, text]) => [Math.round(secs * 1_000), Number(text.replace('Inf', 'Infinity'))] as const,
    );
    // Here, because a later step clips labels, and half a secret is not found.
    const labels = Object.entries(metric).map(([label, text]) => [label, source.mask(text, label)] as const);
    return { labels: Object.fromEntries(labels), values: new Map(numbers) };
  });
  const partial = answer.isPartial ? ['the answer is partial, because a part of the storage is unavailable'] : [];
  return { series, warnings: [...partial, ...(answer.warnings ?? []).map((text) => clip(source.mask(text), 300))] };
}

/** Returns the Unix time of the server, or null if it does not tell. Rejects like `queryRange`. */
export async function serverTimeMs(source: MetricSource, signal: AbortSignal): Promise<number | null> {
  const answer = instant.safeParse(await ask(source, 'query?query=time()', signal)).data;
  return answer === undefined ? null : answer.data.result[0] * 1_000;
}

async function ask(source: MetricSource, path: string, signal: AbortSignal): Promise<unknown> {
  const { status, body } = await source.get(path, signal);
  const json = orNull(() => JSON.parse(body) as unknown);
  if (status === 200) return json;
  // A page of HTML has its reason somewhere among its styles.
  const plain = json === null && !/^\s*</.test(body) ? body : '';
  const { error = plain } = refusal.safeParse([json].flat()[0]).data ?? {};
  const reason = source.mask(typeof error === 'string' ? error : error.message);
  const detail = clip(reason.replace(/[\s\p{Cc}]+/gu, ' ').trim(), 400);
  const text = `${source.name} answered with status ${status}${detail && ` (${detail})`}`;
  if (status === 401 || status === 403)
    throw new QueryFailure(`${text}; ${source.accessRemedy}`, status === 403 ? 'forbidden' : 'final');
  if (status >= 300 && status < 400)
    throw new QueryFailure(`${text}, and tutti follows no redirect; check its address and the credentials`);
  if (status === 404) throw new QueryFailure(`${text}; check its address`);
  throw new QueryFailure(text, status === 429 || status >= 500 ? 'transient' : 'final', status);
}
