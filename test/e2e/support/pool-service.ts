import { once } from 'node:events';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { type Context, defaultTextMapGetter, ROOT_CONTEXT, SpanKind, trace } from '@opentelemetry/api';
import { hrTimeToMilliseconds, W3CTraceContextPropagator } from '@opentelemetry/core';
import { BasicTracerProvider, InMemorySpanExporter, SimpleSpanProcessor } from '@opentelemetry/sdk-trace-base';
import pg from 'pg';
import { selfSigned } from '../../integration/load/generator/self-signed.ts';

const queries: Readonly<Record<string, string>> = {
  'GET /articles': 'select id, edits from articles, pg_sleep(0.005) where id = $1',
  'POST /articles': 'update articles set edits = edits + 1 where id = $1 returning id',
  'GET /export': 'select id, edits from articles, pg_sleep(0.8) where id >= $1',
};

/** A wiki with a pool of five database connections. Its Server-Timing header repeats its OpenTelemetry spans. */
export class PoolService {
  /** What the service itself has counted. `waiting` lists the values that it has reported for the pool's queue. */
  readonly counts = { hits: 0, reads: 0, exportedRows: 0, waiting: [] as number[] };
  readonly #pool: pg.Pool;
  readonly #exporter = new InMemorySpanExporter();
  readonly #provider = new BasicTracerProvider({ spanProcessors: [new SimpleSpanProcessor(this.#exporter)] });
  readonly #server = createServer({ ...selfSigned, keepAliveTimeout: 0 }, (request, response) => {
    this.#answer(request, response).then(
      (body) => response.end(typeof body === 'string' ? body : JSON.stringify(body)),
      (error: unknown) => response.writeHead(500).end(String(error)),
    );
  });

  private constructor(connectionString: string) {
    this.#pool = new pg.Pool({ connectionString, max: 5 });
  }

  /** Replaces the articles in the database, and listens on loopback. */
  static async start(databaseUrl: string): Promise<PoolService> {
    const service = new PoolService(databaseUrl);
    await service.#pool.query(`drop table if exists articles;
      create unlogged table articles as select id, 0 as edits from generate_series(0, 99) id`);
    await once(service.#server.listen(0, '127.0.0.1'), 'listening');
    return service;
  }

  get url(): string {
    return `https://127.0.0.1:${(this.#server.address() as AddressInfo).port}`;
  }

  spans(): readonly { readonly traceId: string; readonly name: string; readonly ms: number }[] {
    return this.#exporter.getFinishedSpans().map((span) => ({
      traceId: span.spanContext().traceId,
      name: span.name,
      ms: hrTimeToMilliseconds(span.duration),
    }));
  }

  async editsInDatabase(): Promise<number> {
    return (await this.#pool.query<{ sum: number }>('select sum(edits)::int from articles')).rows[0]!.sum;
  }

  async close(): Promise<void> {
    this.#server.close().closeAllConnections();
    await Promise.all([this.#pool.end(), this.#provider.shutdown()]);
  }

  async #answer({ method, url, headers }: IncomingMessage, response: ServerResponse): Promise<unknown> {
    const [, path, id = '0'] = url!.split('/');
    const route = `${method} /${path}`;
    if (path === 'traces') return this.spans().filter(({ traceId }) => traceId === id);
    if (path === 'metrics') {
      this.counts.waiting.push(this.#pool.waitingCount);
      return `pg_pool_waiting ${this.#pool.waitingCount}\n`;
    }
    const timed = async <Result>(name: string, parent: Context, act: (own: Context) => Promise<Result>) => {
      const kind = name === 'total' ? SpanKind.SERVER : SpanKind.CLIENT;
      const span = this.#provider.getTracer('wiki').startSpan(name, { kind }, parent);
      const result = await act(trace.setSpan(parent, span)).finally(() => span.end());
      const ms = hrTimeToMilliseconds(
        this.#exporter.getFinishedSpans().findLast((each) => each.spanContext() === span.spanContext())!.duration,
      );
      response.appendHeader('server-timing', `${name};dur=${ms.toFixed(3)}`);
      return result;
    };
    const caller = new W3CTraceContextPropagator().extract(ROOT_CONTEXT, headers, defaultTextMapGetter);
    return timed('total', caller, async (context) => {
      if (route === 'GET /articles') {
        const isCached = Number(id) % 5 === 0;
        this.counts.reads++;
        this.counts.hits += Number(isCached);
        response.setHeader('x-cache', isCached ? 'HIT' : 'MISS');
        if (isCached) return { rows: 1 };
      }
      const client = await timed('pool', context, () => this.#pool.connect());
      const { rows } = await timed('query', context, () => client.query(queries[route]!, [Number(id) % 100])).finally(
        () => client.release(),
      );
      if (path === 'export') this.counts.exportedRows += rows.length;
      return { rows: rows.length };
    });
  }
}

/** Readers and editors throughout, and an export in the middle third of the run. */
export const poolPlan = (url: string, seconds: number, exporters: number): string => `version: '1.0'
metadata: { name: Wiki }
config:
  baseUrl: \${env.TARGET}
  duration: ${seconds}s
  skipTlsVerify: true
  traceparent: true
  traceUrl: ${url}/traces/\${traceId}
metrics:
  cacheHit: { type: share }
  edits: { type: count }
  exportedRows: { type: count }
  poolWaiting: { type: gauge }
scenarios:
  - name: readers
    load: { model: rps, target: 40 }
    steps:
      - name: read an article
        request: { method: GET, path: '/articles/\${iteration}' }
        record: { cacheHit: 'response.headers["x-cache"] == "HIT"' }
  - name: editors
    load: { model: concurrent, users: 6, pacing: 2s }
    steps:
      - name: save
        request: { method: POST, path: '/articles/\${iteration}' }
        record: { edits: response.json.rows }
  - name: export
    load: { model: concurrent, users: ${exporters}, after: ${seconds / 3}s, duration: ${seconds / 3}s }
    steps:
      - name: download
        request: { method: GET, path: /export }
        record: { exportedRows: response.json.rows }
  - name: watch the server
    measured: false
    load: { model: rps, target: 2 }
    steps:
      - request: { method: GET, path: /metrics }
        extract: [{ type: regex, name: waiting, regex: 'pg_pool_waiting (\\S+)' }]
        record: { poolWaiting: double(waiting) }
thresholds:
  - { metric: responseTime, scenario: readers, expect: p95 < 200ms, from: 3s }
  - { metric: cacheHit, expect: share > 10% }
  - { metric: failedRequests, expect: share < 1% }
`;
