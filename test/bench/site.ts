// Measures the whole command `tutti run` beside oha, vegeta, wrk, h2load and Locust, for docs/performance.md:
//   scripts/with-node test/bench/site.ts [row...] [--seconds 5] [--rounds 3] [--node 20] [--tutti PATH] [--release] [--only CLIENT]... [--write]
// Without rows, it prints that page's tables of costs and accuracy, and --write puts them there. It packs and installs this
// clone, unless --tutti names a command. --release adds the last release to the other tools. Each client has one core.
// The site has another, and counts what arrives. Standard error shows each run. Needs Linux, Go, cargo, and
// what `.ci/prepare --bench` installs.
import { realpathSync } from 'node:fs';
import { delimiter, join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { outputOf } from '../apps/support/install.ts';
import { exitOnSignals } from '../support/end-with-us.ts';
import { median } from '../support/quantile.ts';
import { previousRelease } from '../support/releases.ts';
import { h2load, oha, tutti, vegeta, wrk, type Client } from './site-runs/clients.ts';
import * as loads from './site-runs/loads.ts';
import { locust } from './site-runs/locust.ts';
import { measure, type Measurement } from './site-runs/measure.ts';
import { installPackage, installRelease, nodeFolder, sizeMb } from './site-runs/package.ts';
import { figure, percent, Tables, type Row } from './site-runs/tables.ts';

const { values: options, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    seconds: { type: 'string', default: '5' },
    rounds: { type: 'string', default: '3' },
    node: { type: 'string' },
    tutti: { type: 'string' },
    release: { type: 'boolean', default: false },
    write: { type: 'boolean', default: false },
    only: { type: 'string', multiple: true },
  },
});
const [seconds, rounds] = [Number(options.seconds), Number(options.rounds)];

const ratio = (own: number, other: number): string => figure(own / other, own < 10 * other ? 2 : 0);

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
      // The compiled tools are steady sooner than tutti, and than Locust, whose users send in waves.
      const isBrief = shape.rate === undefined && ![ours, locust, ...released].includes(client);
      const factor = isBrief ? 0.6 : shape.warmsUpSlowly === true ? 2 : 1;
      const seen = await measure(client, { seconds: Math.ceil(seconds * factor), ...shape });
      runs.get(client)!.push(seen);
      console.error(
        `${client.name}: start ${figure(seen.startMs)} ms, ${figure(seen.requestsPerSecond)}/s at ` +
          `${figure(seen.cpuUsPerRequest, 1)} µs, ${figure(seen.memoryMib)} MiB, busy ${percent(seen.clientBusy)} (site ` +
          `${percent(seen.siteBusy)}), p99 lateness ${figure(seen.reported?.latenessP99, 1)} ms, ${outcomeOf(seen)}, ` +
          `key exchange ${seen.site.keyExchange ?? '-'}`,
      );
    }
  }
  return runs;
}

const units = { cpuUsPerRequest: 'µs', startMs: 'ms', totalCpuMs: 'ms', memoryMib: 'MiB' };
type Figures = Partial<Record<keyof typeof units, string>>;

/** Like `interleaved`, for tutti and other clients. Rejects if requests fail. */
async function successfulRuns(others: readonly Client[], shape: loads.Shape, count: number) {
  const runs = await interleaved([ours, ...others], shape, count);
  for (const [{ name }, all] of runs) {
    const failed = all.find(({ reported }) => (reported?.failed ?? 0) > 0);
    if (failed !== undefined) throw new Error(`${name}: ${outcomeOf(failed)}`);
  }
  return runs;
}

/** Returns a row for each named figure: the median of each client, and tutti's ratio to it. */
async function compare(figures: Figures, shape: loads.Shape, others: readonly Client[] = [], count = rounds) {
  const runs = await successfulRuns([...released, ...others], shape, count);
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
      runs.has(client) ? `${amount(client)} (${ratio(valueOf(ours), valueOf(client))})` : '';
    const bare = others.find((client) => client !== locust && runs.has(client));
    return {
      figure: figures[key]!,
      tutti: amount(ours),
      ...Object.fromEntries(released.map((client) => [client.name, cell(client)])),
      'a tool that checks nothing': bare === undefined ? '' : `${bare.name}, ${cell(bare)}`,
      Locust: cell(locust),
      connections: fact((all) => figure(median(all.map(({ site }) => site.connections)))),
    };
  });
}

const cost = (name: string, shape: loads.Shape, ...others: readonly Client[]): Promise<Row[]> =>
  compare({ cpuUsPerRequest: name }, shape, others);

/** Returns a row with one figure of tutti and its peers at a fixed rate. Rejects if one of them falls behind that rate. */
async function besidePeers(name: string, key: keyof typeof units, shape: loads.Shape): Promise<Row[]> {
  const runs = await successfulRuns([...released, oha, vegeta], shape, rounds);
  const medianOf = (client: Client, of: typeof key | 'requestsPerSecond' = key): number =>
    median(runs.get(client)!.map((seen) => seen[of]));
  // A client that is behind has no idle time, and its requests then look cheaper.
  const behind = [...runs.keys()].find(
    (client) => Math.abs(medianOf(client, 'requestsPerSecond') / shape.rate! - 1) > 0.05,
  );
  if (key === 'cpuUsPerRequest' && behind !== undefined)
    throw new Error(`${behind.name} did not keep the rate: ${name}`);
  const cell = (client: Client): string =>
    `${figure(medianOf(client))} ${units[key]}${client === ours ? '' : ` (${ratio(medianOf(ours), medianOf(client))})`}`;
  return [
    { 'at a fixed rate': name, ...Object.fromEntries([...runs.keys()].map((client) => [client.name, cell(client)])) },
  ];
}

/** The peers have opened their connections by the time that is measured. */
const costAtRate = (name: string, rate: number, { users: _users, ...shape }: loads.Shape): Promise<Row[]> =>
  besidePeers(`${name}, ${figure(rate)}/s`, 'cpuUsPerRequest', { ...shape, ...atRate(rate), seconds: 2 * seconds });

/** Compares what clients report with what the site saw, in one run each. */
async function accuracy(shape: loads.Shape, kind = 'HTTPS', others: readonly Client[] = []): Promise<Row[]> {
  const load = { seconds: Math.max(8, seconds), ...shape };
  const { rate, users, delayMs = 0 } = load;
  return [...(await interleaved([ours, ...released, ...others], load, 1))].map(([{ name }, [seen]]) => {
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
const { saturated, thinking, grpcCalls, reconnecting } = loads;
const atRate = (rate: number, delayMs = 50): loads.Shape => ({ isSecure: true, rate, delayMs });
const small = { seconds: 1, rate: 20, isSecure: false };

const mainCases: Cases = {
  plain: () => cost('HTTP/1.1, plain', { ...saturated, isSecure: false }, wrk),
  tls: () => cost('HTTP/1.1 over TLS', saturated, wrk),
  http2: () => cost('HTTP/2, a connection for each user', loads.http2PerUser, h2load),
  streams: () => cost('HTTP/2, 50 streams on each connection', loads.http2Streams, h2load),
  journey: () => compare({ cpuUsPerRequest: 'a journey with JSON', memoryMib: 'its memory' }, loads.journey, [locust]),
  pageRegex: () => cost('a page, a regular expression', loads.pageRegex, vegeta, locust),
  pageTop: () => cost('a page, a selector near the top', loads.pageTop, vegeta, locust),
  pageEnd: () => cost('a page, a selector at the end', loads.pageEnd, vegeta, locust),
  pageRandom: () => cost('a page, `pick: random` of 250 links', loads.pageRandom, vegeta, locust),
  fixedSmall: () => costAtRate('a small response', 6_000, saturated),
  fixedPage: () => costAtRate('a page that no step reads', 800, loads.unreadPage),
  fixedPageTop: () => costAtRate('a page, a selector near the top', 800, loads.pageTop),
  start: () => besidePeers('to the first request at 20/s', 'startMs', small),
  start5000: () => besidePeers('the same at 5,000/s over HTTPS', 'startMs', { ...atRate(5_000), seconds: 2 }),
  lateness50: () => accuracy(atRate(3_000)),
  lateness300: () => accuracy(atRate(3_000, 300)),
  rate10000: () => accuracy(atRate(10_000)),
  manyUsers: () => accuracy({ ...thinking, users: 10_000, isSecure: false }, 'HTTP'),
  webSockets: () => accuracy(loads.openWebSockets(10_000, false), 'WebSocket'),
};

const cases: Cases = {
  ...mainCases,
  installed: async () => [{ 'installed, MB': figure(await sizeMb(join(realpathSync(command), '../../../..'))) }],
  startTls: () =>
    compare({ startMs: 'to the first request at 20/s over HTTPS' }, { ...small, isSecure: true }, [vegeta]),
  wholeRun: () => compare({ totalCpuMs: 'processor for a whole run at 1,000/s' }, atRate(1_000), [vegeta]),
  jsonFilter: () => cost('200 kB of JSON, a filter', loads.jsonFilter),
  xpath: () => cost('20 kB of SOAP, an XPath', loads.soap),
  flow: () => cost('a journey with a condition and a loop', loads.decidingJourney),
  grpc: () => cost('a unary gRPC call', { ...grpcCalls, users: 50 }),
  call: () => cost('a small response after a function call', loads.functionCall),
  handshake: () => cost('a new TLS connection', reconnecting, vegeta),
  fullHandshake: () => cost('the same, never resumed', { ...reconnecting, siteFlags: ['-full-handshakes'] }, vegeta),
  rate1000: () => accuracy(atRate(1_000), 'HTTPS', [vegeta]),
  plain10000: () => accuracy({ ...atRate(10_000), isSecure: false }, 'HTTP', [vegeta]),
  stall: () => accuracy({ ...atRate(1_000), siteFlags: ['-stall-at=3s'] }, 'HTTPS, a stall of 1 s', [vegeta]),
  overload: () => accuracy(atRate(100_000)),
  http2Rate: () => accuracy({ ...atRate(10_000), siteFlags: ['-http2'], config: { httpVersion: '2' } }, 'HTTP/2'),
  grpcRate: () => accuracy({ ...grpcCalls, ...atRate(3_000) }, 'gRPC'),
  users: () => accuracy({ ...thinking, users: 2_000 }),
  webSocketsTls: () => accuracy(loads.openWebSockets(10_000, true), 'WebSocket over TLS'),
};

const names = positionals.length > 0 ? positionals : Object.keys(mainCases);
if (
  !names.every((name) => name in cases) ||
  ![seconds, rounds].every((value) => Number.isInteger(value) && value > 0)
) {
  throw new Error(
    `usage: site.ts [${Object.keys(cases).join('|')}]... [--seconds N] [--rounds N] [--node VERSION] [--tutti PATH] [--release] [--only CLIENT]... [--write]`,
  );
}
if (options.write && (options.release || options.only !== undefined))
  throw new Error('--write replaces whole rows, so it takes no --release or --only');
exitOnSignals();
const command = resolve(options.tutti ?? (await installPackage()));
const ours = tutti('tutti', command);
const released = options.release ? [tutti('release', await installRelease(previousRelease))] : [];
process.env.PATH = [await nodeFolder(options.node), process.env.PATH].join(delimiter);
// This process shares the core of the site, so that the clients have the other to themselves.
await outputOf(['taskset', '--all-tasks', '--cpu-list', '--pid', '0', String(process.pid)]);
// The first start of a package fills its cache of compiled code.
for (const client of [ours, ...released]) await measure(client, small);

const tables = new Tables();
for (const name of names) for (const row of await cases[name]!()) tables.print(row);
if (options.write) await tables.writeInto('docs/performance.md');
