import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createSecureServer, type ServerHttp2Session } from 'node:http2';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { sumBy } from '../../../node/src/lib/sum.ts';
import type { RunReport } from '../../../node/src/load/result/schema/report.ts';
import { makeTlsIdentity } from '../../integration/consensus/transport/support/certificates.ts';

const users = 12;
const thinkMs = 500;
const responseMs = 20;
const itemsPerOrder = 3;

/** What the target has received, by scenario. */
type Counts = ReadonlyMap<string, { received: number; repeated: number }>;

export interface Target {
  readonly url: string;
  readonly counts: Counts;
  closeConnections(): void;
  close(): void;
}

/** Starts a target that speaks only HTTP/2, counts the requests for `/SCENARIO/ITERATION`, and checks signatures. */
export async function startTarget(): Promise<Target> {
  const counts: Counts = new Map(['browse', 'order', 'visit'].map((name) => [name, { received: 0, repeated: 0 }]));
  const seen = new Map([...counts.keys()].map((name) => [name, new Set<number>()]));
  const sessions = new Set<ServerHttp2Session>();
  const server = createSecureServer(makeTlsIdentity(), (request, response) => {
    const [, scenario = '', iteration = ''] = request.resume().url.split('/');
    const own = counts.get(scenario)!;
    own.received += 1;
    own.repeated = own.received - seen.get(scenario)!.add(Number(iteration)).size;
    if (scenario === 'order' && request.headers['x-signature'] !== createHash('sha256').update(iteration).digest('hex'))
      response.statusCode = 403;
    response.setHeader('content-type', 'application/json');
    response.setHeader('server-timing', `db;dur=${responseMs}`);
    setTimeout(() => response.end(JSON.stringify({ items: itemsPerOrder })), responseMs);
  });
  server.on('session', (session) => sessions.add(session.on('close', () => sessions.delete(session))));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return {
    url: `https://127.0.0.1:${(server.address() as AddressInfo).port}`,
    counts,
    closeConnections() {
      for (const session of sessions) session.close();
    },
    close() {
      for (const session of sessions) session.destroy();
      server.close();
    },
  };
}

/** Writes the plan and its code, and returns the plan's file. Each iteration sends one request. */
export function writePlan(directory: string, url: string, minutes: number, rate: number): string {
  const code = `import { createHash } from 'node:crypto';
export const sign = (_: unknown, { iteration }: { iteration: number }): string =>
  createHash('sha256').update(String(iteration)).digest('hex');
`;
  const plan = `version: "1.0"
config: { baseUrl: "${url}", duration: ${minutes}m, httpVersion: 2, skipTlsVerify: true }
code: sign.ts
metrics: { items: { type: count } }
scenarios:
  - name: browse
    load: { model: rps, target: ${rate} }
    steps: [{ request: { method: GET, path: "/browse/\${iteration}" } }]
  - name: order
    load: { model: rps, target: ${Math.ceil(rate / 10)} }
    steps:
      - { call: sign, as: signature }
      - request: { method: POST, path: "/order/\${iteration}", headers: { X-Signature: "\${signature}" } }
        record: { items: response.json.items }
  - name: visit
    load: { model: concurrent, users: ${users} }
    steps: [{ request: { method: GET, path: "/visit/\${iteration}" }, thinkTime: ${thinkMs}ms }]
`;
  writeFileSync(join(directory, 'sign.ts'), code);
  writeFileSync(join(directory, 'plan.yaml'), plan);
  return join(directory, 'plan.yaml');
}

/** The target must have every iteration that was answered, and none beyond those that were fired or reported as lost. */
export function accountingProblems(
  { run, loads = [], metrics = [], nodes }: RunReport,
  counts: Counts,
): readonly string[] {
  const problems = run.ended === 'completed' ? [] : [`the run did not complete: ${run.ended}`];
  const lostMs = sumBy(nodes, ({ lost }) => (lost === null ? 0 : lost.toMs - lost.fromMs + thinkMs));
  for (const [name, { received, repeated }] of counts) {
    const { answered, balanced, failed, fired, lost, planned } = loads.find((load) => load.name === name)!.books;
    // Users have no planned iterations. A lost node takes a span of time with it, and a lost generator its last seconds.
    const most = fired + (planned === null ? (users * lostMs + lost * 2_000) / thinkMs : lost);
    if (!balanced) problems.push(`${name}: the counts do not add up`);
    if (received < answered || received > most)
      problems.push(`${name}: the target has ${received} requests, but the result allows ${answered} to ${most}`);
    if (planned !== null && repeated > 0) problems.push(`${name}: ${repeated} iterations arrived twice`);
    if (failed > fired / 1_000) problems.push(`${name}: ${failed} of ${fired} iterations failed`);
    if (answered < 0.75 * (planned ?? (users * run.durationMs) / (thinkMs + responseMs)))
      problems.push(`${name}: more than a quarter of the load is missing`);
    const items = metrics.find((metric) => metric.name === 'items')?.sum ?? 0;
    if (name === 'order' && (items < answered * itemsPerOrder || items > fired * itemsPerOrder))
      problems.push(`the metric has ${items} items for ${answered} orders`);
  }
  return problems;
}
