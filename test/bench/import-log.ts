// Measures the processor time and the peak memory of `tutti import` on large logs, which it gets on standard input.
// Usage: scripts/with-node test/bench/import-log.ts [--lines N] [--against TUTTI] [ROW...]
// --against names the command of another version, which imports the same lines at the same time.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { parseArgs } from 'node:util';
import { gzipSync } from 'node:zlib';

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { lines: { type: 'string', default: '10000000' }, against: { type: 'string' } },
});
const lines = Number(values.lines);
const targets = { seconds: 120, megabytes: 500, ratio: 1.2 };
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
  ingress: (n) =>
    `${line(n, inOrder(n)).trim()} 412 0.012 [shop-${['web', 'api', 'wiki'][n % 3]!}-80] [] 10.0.0.${n % 9}:8080 5120 0.012 200 ${n.toString(16).padStart(32, 'a')}\n`,
  compose: (n) =>
    `${n % 2 ? 'nginx-1 ' : `app-${n % 3}   `} | 2026-03-14T${inOrder(n)}.${n}Z ${line(n >> 1, inOrder(n))}`,
  vhost: (n) => `${n % 9 ? 'shop' : 'wiki'}.example:443 ${line(n, inOrder(n)).trim()} rt=0.012 pod=web-${n % 5}\n`,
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

/** Starts an import. `usage` has its figures, once its input has ended. */
function start(program: string, plan: string) {
  const child = spawn(program, ['import', '-', '--base-url', 'http://127.0.0.1', '--out', plan], { env });
  const usage = Promise.all([text(child.stdout), text(child.stderr), once(child, 'exit')]).then(([stdout, stderr]) => {
    if (child.exitCode !== 0 || stderr.includes('cannot be read')) throw new Error(stderr);
    const { userCPUTime, systemCPUTime, maxRSS } = JSON.parse(stdout) as NodeJS.ResourceUsage;
    const [seconds, megabytes] = [(userCPUTime + systemCPUTime) / 1e6, (maxRSS * 1024) / 1e6];
    const figures = `${seconds.toFixed(1)} s of processor time, ${megabytes.toFixed(0)} MB, ${/the plan has \S+/.exec(stderr)![0]} requests`;
    return { seconds, megabytes, figures };
  });
  return { input: child.stdin, usage };
}

for (const name of positionals.length > 0 ? positionals : Object.keys(rows)) {
  const folder = mkdtempSync(join(tmpdir(), 'tutti-bench-'));
  try {
    const programs = ['node/bin/tutti', ...(values.against === undefined ? [] : [values.against])];
    const imports = programs.map((program, at) => start(program, join(folder, `${at}.yaml`)));
    for (const piece of piecesOf(name))
      await Promise.all(imports.map(async ({ input }) => input.write(piece) || once(input, 'drain')));
    for (const { input } of imports) input.end();
    const [own, other] = await Promise.all(imports.map(({ usage }) => usage));
    const ratio = own!.seconds / (other ?? own!).seconds;
    console.log(`${name}: ${own!.figures}${other ? `; ${ratio.toFixed(2)} times ${other.figures}` : ''}`);
    if (own!.seconds > targets.seconds || own!.megabytes > targets.megabytes || ratio > targets.ratio)
      process.exitCode = 1;
  } finally {
    rmSync(folder, { recursive: true });
  }
}
