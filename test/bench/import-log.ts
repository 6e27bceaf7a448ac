// Measures the processor time and the peak memory of `tutti import` on large logs, which it gets on standard input.
// Usage: scripts/with-node test/bench/import-log.ts [--lines N] [ROW...]
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { pipeline } from 'node:stream/promises';
import { parseArgs } from 'node:util';
import { gzipSync } from 'node:zlib';

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { lines: { type: 'string', default: '10000000' } },
});
const lines = Number(values.lines);
const targets = { seconds: 120, megabytes: 500 };
const day = 86_400;
const clocks = Array.from({ length: day }, (_, second) => new Date(second * 1_000).toISOString().slice(11, 19));
const agent = 'Mozilla/5.0 (X11; Linux x86_64) AppleWebKit/537.36 (KHTML, like Gecko) Chrome/140.0.0.0 Safari/537.36';

const inOrder = (n: number): string => clocks[Math.floor((n / lines) * day)]!;
const scattered = (n: number, seconds: number): string => clocks[(n * 7_919) % seconds]!;
const pathOf = (n: number): string =>
  `/${['items', 'shops', 'help'][n % 3]!}/${n.toString(36)}?page=${n % 9}&q=red%20hat`;
const line = (n: number, clock: string): string =>
  `192.0.2.7 - - [14/Mar/2026:${clock} +0100] "GET ${pathOf(n)} HTTP/1.1" 200 5120 "-" "${agent}"\n`;

const entry = {
  httpRequest: {
    latency: '0.012s',
    remoteIp: '192.0.2.7',
    requestMethod: 'GET',
    requestSize: '310',
    requestUrl: 'https://shop.example§',
    responseSize: '5120',
    status: 200,
    userAgent: agent,
  },
  insertId: '§',
  jsonPayload: {
    '@type': 'type.googleapis.com/google.cloud.loadbalancing.type.LoadBalancerLogEntry',
    statusDetails: 'response_sent_by_backend',
  },
  logName: 'projects/shop/logs/requests',
  resource: {
    labels: { backend_service_name: 'shop', project_id: 'shop', zone: 'global' },
    type: 'http_load_balancer',
  },
  severity: 'INFO',
  timestamp: '2026-03-14T§Z',
  trace: 'projects/shop/traces/4bf92f3577b34da6a3ce929d0e0e4736',
};
const [compact, indented] = [JSON.stringify(entry), JSON.stringify([entry], null, 2).slice(1, -2)].map((each) =>
  each.split('§'),
);
const filled = (raw: string[], n: number): string =>
  String.raw({ raw }, pathOf(n), n, `${scattered(n, day)}.${n % 999_983}`);

/** All paths differ in every row. */
const rows: Record<string, (n: number) => string> = {
  sorted: (n) => line(n, inOrder(n)),
  'unsorted-gzip': (n) => line(n, scattered(n, day)),
  'unsorted-in-window': (n) => line(n, scattered(n, 900)),
  'cloud-lines': (n) => `${filled(compact!, n)}\n`,
  'cloud-array': (n) => `${n === 0 ? '[' : ','}${filled(indented!, n)}${n === lines - 1 ? '\n]\n' : ''}`,
};

function* piecesOf(name: string): Generator<string | Buffer> {
  for (let n = 0; n < lines;) {
    let piece = '';
    while (n < lines && piece.length < 100_000) piece += rows[name]!(n++);
    yield name.endsWith('gzip') ? gzipSync(piece, { level: 1 }) : piece;
  }
}

const printUsage = "process.on('exit', () => console.log(JSON.stringify(process.resourceUsage())))";
const env = { ...process.env, NODE_OPTIONS: `--import=data:text/javascript,${encodeURIComponent(printUsage)}` };

for (const name of positionals.length > 0 ? positionals : Object.keys(rows)) {
  const folder = mkdtempSync(join(tmpdir(), 'tutti-bench-'));
  try {
    const startMs = performance.now();
    const child = spawn(
      'node/bin/tutti',
      ['import', '-', '--base-url', 'http://127.0.0.1', '--out', join(folder, 'plan.yaml')],
      { env },
    );
    const [stdout, stderr] = await Promise.all([
      text(child.stdout),
      text(child.stderr),
      once(child, 'exit'),
      pipeline(piecesOf(name), child.stdin),
    ]);
    if (child.exitCode !== 0 || stderr.includes('Not counted')) throw new Error(stderr);
    const usage = JSON.parse(stdout) as NodeJS.ResourceUsage;
    const [seconds, megabytes] = [(usage.userCPUTime + usage.systemCPUTime) / 1e6, (usage.maxRSS * 1024) / 1e6];
    const elapsed = (performance.now() - startMs) / 1_000;
    console.log(
      `${name}: ${seconds.toFixed(1)} s of processor time in ${elapsed.toFixed(0)} s, ${megabytes.toFixed(0)} MB; ${/the plan has \S+/.exec(stderr)![0]} requests`,
    );
    if (seconds > targets.seconds || megabytes > targets.megabytes) process.exitCode = 1;
  } finally {
    rmSync(folder, { recursive: true });
  }
}
