// Measures the whole command `tutti run` beside release 0.4.0, k6, wrk, h2load and vegeta, for docs/performance.md:
//   scripts/with-node test/bench/site.ts [row...] [--seconds 5] [--rounds 3] [--node 20] [--tutti PATH] [--only CLIENT]...
// Without rows, it prints the main tables. It packs and installs this clone, unless --tutti names a command. Each client
// has one core. The site has another, and counts what arrives. Standard error shows each run. Needs Linux, Go, nginx,
// openssl, wrk, h2load and micromamba.
import { realpathSync } from 'node:fs';
import { delimiter, join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { outputOf } from '../apps/support/install.ts';
import { exitOnSignals } from '../support/end-with-us.ts';
import { median } from '../support/quantile.ts';
import { findK6, h2load, k6, tutti, vegeta, wrk, type Client } from './site-runs/clients.ts';
import * as loads from './site-runs/loads.ts';
import { measure, type Measurement } from './site-runs/measure.ts';
import { installPackage, installRelease, nodeFolder, sizeMb } from './site-runs/package.ts';

const { values: options, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    seconds: { type: 'string', default: '5' },
    rounds: { type: 'string', default: '3' },
    node: { type: 'string' },
    tutti: { type: 'string' },
    only: { type: 'string', multiple: true },
  },
});
const [seconds, rounds] = [Number(options.seconds), Number(options.rounds)];

type Row = Readonly<Record<string, string>>;
const figure = (value = NaN, digits = 0): string =>
  Number.isFinite(value)
    ? value.toLocaleString('en', { minimumFractionDigits: digits, maximumFractionDigits: digits })
    : '-';
const percent = (share: number): string => `${figure(share * 100)} %`;
const distinct = (texts: readonly string[]): string => [...new Set(texts)].join(', ');

function outcomeOf({ reported }: Measurement): string {
  const { verdict = '-', failed = 0 } = reported ?? {};
  return failed === 0 ? verdict : `${verdict}, ${figure(failed)} failed`;
}

/** Measures the clients in turn, and returns the runs of each. */
async function interleaved(clients: readonly Client[], shape: loads.Shape, count: number) {
  const chosen = clients.filter((client) => client === ours || (options.only?.includes(client.name) ?? true));
  const runs = new Map(chosen.map((client): [Client, Measurement[]] => [client, []]));
  for (let round = 0; round < count; round++) {
    for (const client of chosen) {
      // The other tools compile nothing while they run, so their cost is steady sooner.
      const isBrief = shape.rate === undefined && ![ours, released].includes(client);
      const seen = await measure(client, { seconds: isBrief ? Math.ceil(seconds * 0.6) : seconds, ...shape });
      runs.get(client)!.push(seen);
      console.error(
        `${client.name}: start ${figure(seen.startMs)} ms, ${figure(seen.requestsPerSecond)}/s at ` +
          `${figure(seen.cpuUsPerRequest, 1)} µs, ${figure(seen.memoryMib)} MiB, busy ${percent(seen.clientBusy)} (site ` +
          `${percent(seen.siteBusy)}), p99 lateness ${figure(seen.reported?.latenessP99, 1)} ms, ${outcomeOf(seen)}`,
      );
    }
  }
  return runs;
}

const units = { cpuUsPerRequest: 'µs', startMs: 'ms', totalCpuMs: 'ms', memoryMib: 'MiB' };
type Figures = Partial<Record<keyof typeof units, string>>;

/** Returns a row for each named figure: the median of each client, and tutti's ratio to it. Rejects if requests fail. */
async function compare(figures: Figures, shape: loads.Shape, others: readonly Client[] = [], count = rounds) {
  const runs = await interleaved([ours, released, ...others], shape, count);
  for (const [{ name }, all] of runs) {
    const failed = all.find(({ reported }) => (reported?.failed ?? 0) > 0);
    if (failed !== undefined) throw new Error(`${name}: ${outcomeOf(failed)}`);
  }
  /** Names the clients that differ from tutti, so that an unequal shape shows. */
  const fact = (of: (all: readonly Measurement[]) => string): string => {
    const own = of(runs.get(ours)!);
    const differing = [...runs].filter(([, all]) => ![own, '-'].includes(of(all)));
    return [own, ...differing.map(([{ name }, all]) => `${name}: ${of(all)}`)].join('; ');
  };
  return (Object.keys(figures) as (keyof Figures)[]).map((key): Row => {
    const valueOf = (client: Client): number => median(runs.get(client)!.map((seen) => seen[key]));
    const amount = (client: Client): string => `${figure(valueOf(client))} ${units[key]}`;
    const cell = (client: Client): string =>
      runs.has(client) ? `${amount(client)} (${figure(valueOf(ours) / valueOf(client), 2)})` : '';
    const best = others.find((client) => client !== k6 && runs.has(client));
    const verdicts = key === 'startMs' ? ` (${fact((all) => distinct(all.map(outcomeOf)))})` : '';
    return {
      figure: figures[key]!,
      tutti: amount(ours) + verdicts,
      [released.name]: cell(released),
      k6: cell(k6),
      'the cheapest tool': best === undefined ? '' : `${best.name}, ${cell(best)}`,
      connections: fact((all) => figure(median(all.map(({ site }) => site.connections)))),
      'key exchange': fact((all) => distinct(all.map(({ site }) => site.keyExchange ?? ''))),
    };
  });
}

const cost = (name: string, shape: loads.Shape, ...others: readonly Client[]): Promise<Row[]> =>
  compare({ cpuUsPerRequest: name }, shape, others);

/** Compares what clients report with what the site saw, in one run each. */
async function accuracy(shape: loads.Shape, kind = 'HTTPS', others = [released]): Promise<Row[]> {
  const load = { seconds: Math.max(8, seconds), ...shape };
  const { rate, users, delayMs = 0 } = load;
  return [...(await interleaved([ours, ...others], load, 1))].map(([{ name }, [seen]]) => {
    const { site, reported, clientBusy, memoryMib } = seen!;
    return {
      load: `${rate === undefined ? `${figure(users)} users` : `${figure(rate)}/s`}, ${kind}, ${delayMs} ms`,
      client: name,
      arrived:
        rate === undefined ? figure(site.requests) : `${figure((100 * site.requests) / rate / load.seconds, 1)} %`,
      'p99 lateness in ms': figure(reported?.latenessP99, 1),
      'p50 in ms': `${figure(reported?.p50, 1)} (${figure(site.p50, 1)})`,
      'p99 in ms': `${figure(reported?.p99, 1)} (${figure(site.p99, 1)})`,
      processor: percent(clientBusy),
      MiB: figure(memoryMib),
      verdict: outcomeOf(seen!),
    };
  });
}

type Cases = Readonly<Record<string, () => Promise<readonly Row[]>>>;
const { saturated, thinking, grpcCalls } = loads;
const atRate = (rate: number, delayMs = 50): loads.Shape => ({ isSecure: true, rate, delayMs });
const small = { seconds: 1, rate: 20, isSecure: false };
const reconnecting = { ...saturated, users: 10, hasNewConnections: true };

const mainCases: Cases = {
  plain: () => cost('HTTP/1.1, plain', { ...saturated, isSecure: false }, wrk),
  tls: () => cost('HTTP/1.1 over TLS', saturated, wrk),
  journey: () => compare({ cpuUsPerRequest: 'a journey with JSON', memoryMib: 'its memory' }, loads.journey, [k6]),
  http2: () =>
    compare({ cpuUsPerRequest: 'HTTP/2, a connection for each user', memoryMib: 'its memory' }, loads.http2PerUser, [
      k6,
      h2load,
    ]),
  streams: () => cost('HTTP/2, 50 streams on each connection', loads.http2Streams, h2load),
  grpc: () => cost('a unary gRPC call', { ...grpcCalls, users: 50, config: { connections: 'perUser' } }, k6),
  start: () => compare({ startMs: 'to the first request at 20/s' }, small, [k6]),
  start5000: () => compare({ startMs: 'the same at 5,000/s over HTTPS' }, { ...atRate(5_000), seconds: 3 }, [k6]),
  lateness50: () => accuracy(atRate(3_000)),
  lateness300: () => accuracy(atRate(3_000, 300)),
  rate10000: () => accuracy(atRate(10_000)),
};

const cases: Cases = {
  ...mainCases,
  async size() {
    const [own, ofK6] = [await sizeMb(join(realpathSync(command), '../../../..')), await sizeMb(await findK6())];
    return [{ figure: 'installed, MB', tutti: figure(own), k6: figure(ofK6) }];
  },
  startTls: () => compare({ startMs: 'to the first request at 20/s over HTTPS' }, { ...small, isSecure: true }, [k6]),
  wholeRun: () => compare({ totalCpuMs: 'processor for a whole run at 1,000/s' }, atRate(1_000), [k6]),
  handshake: () => cost('a new TLS connection', reconnecting, k6, vegeta),
  fullHandshake: () =>
    cost('the same, never resumed', { ...reconnecting, siteFlags: ['-full-handshakes'] }, k6, vegeta),
  page: () => cost('100 KB of HTML, gzip', loads.page),
  flow: () => cost('a condition, a computed header, a loop', loads.decidingJourney),
  rate1000: () => accuracy(atRate(1_000), 'HTTPS', [released, k6]),
  plain10000: () => accuracy({ ...atRate(10_000), isSecure: false }, 'HTTP', [released, k6]),
  stall: () => accuracy({ ...atRate(1_000), siteFlags: ['-stall-at=3s'] }, 'HTTPS, a stall of 1 s', [k6]),
  overload: () => accuracy(atRate(100_000)),
  http2Rate: () => accuracy({ ...atRate(10_000), siteFlags: ['-http2'], config: { httpVersion: '2' } }, 'HTTP/2'),
  grpcRate: () => accuracy({ ...grpcCalls, ...atRate(3_000) }, 'gRPC'),
  users: () => accuracy({ ...thinking, users: 2_000 }),
  manyUsers: () => accuracy({ ...thinking, users: 10_000, isSecure: false }, 'HTTP'),
  webSockets: () => accuracy(loads.openWebSockets(10_000, false), 'WebSocket', []),
  webSocketsTls: () => accuracy(loads.openWebSockets(10_000, true), 'WebSocket over TLS', []),
};

const names = positionals.length > 0 ? positionals : Object.keys(mainCases);
if (
  !names.every((name) => name in cases) ||
  ![seconds, rounds].every((value) => Number.isInteger(value) && value > 0)
) {
  throw new Error(
    `usage: site.ts [${Object.keys(cases).join('|')}]... [--seconds N] [--rounds N] [--node VERSION] [--tutti PATH] [--only CLIENT]...`,
  );
}
exitOnSignals();
const command = resolve(options.tutti ?? (await installPackage()));
const ours = tutti('tutti', command);
const released = tutti('0.4.0', await installRelease());
process.env.PATH = [await nodeFolder(options.node), process.env.PATH].join(delimiter);
// This process shares the core of the site, so that the clients have the other to themselves.
await outputOf(['taskset', '--all-tasks', '--cpu-list', '--pid', '0', String(process.pid)]);
// The first start of a package fills its cache of compiled code.
for (const client of [ours, released]) await measure(client, small);

const lineOf = (cells: readonly string[]): string => `| ${cells.join(' | ')} |`;
let lastHeading = '';
for (const name of names) {
  for (const row of await cases[name]!()) {
    const heading = lineOf(Object.keys(row));
    if (heading !== lastHeading) console.log(`\n${heading}\n${lineOf(Object.keys(row).map(() => '---'))}`);
    lastHeading = heading;
    console.log(lineOf(Object.values(row)));
  }
}
