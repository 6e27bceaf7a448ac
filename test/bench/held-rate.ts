// Finds the highest rate that one core holds, beside vegeta or the last release:
//   scripts/with-node test/bench/held-rate.ts [row...] [--only tutti,release,vegeta] [--rates N,N] [--seconds 8] [--ramp 12] [--delay 50] [--source] [--write]
// docs/performance.md has the method, and --write replaces the measured rows there. --rates runs each rate once, without
// a search. Both versions of tutti are packed and installed, unless --source runs them from their source. Standard error
// shows each run. Needs Linux, two cores and Go.
import { delimiter, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { outputOf } from '../apps/support/install.ts';
import { exitOnSignals } from '../support/end-with-us.ts';
import { findRelease, previousRelease } from '../support/releases.ts';
import { tutti, vegeta, type Client } from './site-runs/clients.ts';
import { delayMsOf, highestHeld, missOf, roundRates } from './site-runs/held.ts';
import * as loads from './site-runs/loads.ts';
import { measure, type Measurement } from './site-runs/measure.ts';
import { installPackage, installRelease, nodeFolder } from './site-runs/package.ts';
import { figure, percent, Tables } from './site-runs/tables.ts';

const tools = ['tutti', 'vegeta'];
/** The manual has no column for the last release, so it runs only if --only names it. */
const allTools = [...tools, 'release'];
const { values: options, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    only: { type: 'string', default: tools.join() },
    rates: { type: 'string' },
    seconds: { type: 'string', default: '8' },
    ramp: { type: 'string', default: '12' },
    delay: { type: 'string', default: '50' },
    source: { type: 'boolean', default: false },
    write: { type: 'boolean', default: false },
  },
});
const [seconds, rampSeconds, delayMs] = [Number(options.seconds), Number(options.ramp), Number(options.delay)];
/** Enough for vegeta to finish its handshakes, and to catch up afterwards. */
const peerWarmUpSeconds = 12;

/** The guesses follow the order of `tools`. They only shorten the search, and a tool without one is left out. */
type Kind = readonly [title: string, shape: loads.Shape, ...guesses: number[]];

const kinds: Readonly<Record<string, Kind>> = {
  small: ['a small response', loads.saturated, 15_000, 15_000],
  ramp: ['the same after a ramp', { ...loads.saturated, rampSeconds }, 15_000],
  pageTop: ['a page, a selector near the top', loads.pageTop, 4_000, 4_000],
  pageEnd: ['a page, a selector at the end', loads.pageEnd, 1_000, 4_000],
  xpath: ['20 kB of SOAP, an XPath', loads.soap, 800, 8_000],
  jsonFilter: ['200 kB of JSON, a filter', loads.jsonFilter, 300, 3_000],
  pageRegex: ['a page, a regular expression', loads.pageRegex, 3_000],
  pageRandom: ['a page, `pick: random` of 250 links', loads.pageRandom, 1_000],
  journey: ['a journey with JSON of 4 kB', { ...loads.journey, path: '/login' }, 6_000],
  flow: ['the same with a condition and a loop', { ...loads.decidingJourney, path: '/login' }, 5_000],
  grpc: ['a unary gRPC call', loads.grpcCalls, 10_000],
  call: ['a small response after a function call', loads.functionCall, 6_000],
  handshake: ['a new TLS connection', loads.reconnecting, 300],
};

/** Returns the measurement of one run if it held the rate. */
async function run(client: Client, { users: _users, ...shape }: loads.Shape, perSecond: number) {
  const warmUpSeconds = client === vegeta ? peerWarmUpSeconds : 0;
  const load = {
    ...shape,
    rate: perSecond / (shape.requests ?? 1),
    seconds: warmUpSeconds + seconds + (shape.rampSeconds ?? 0),
    warmUpSeconds,
    delayMs,
    siteFlags: shape.siteFlags ?? [`-timed=${shape.path ?? '/'}`],
  };
  const seen = await measure(client, load);
  const { site, reported } = seen;
  const miss = missOf(load, seen);
  console.error(
    `${client.name} at ${figure(perSecond)}/s: ${miss ?? 'held'}; p99 ${figure(reported?.p99)} ms (site ` +
      `${figure(site.p99)}), arrivals ${figure(delayMsOf(site.arrivalsMs ?? [], load))} ms late, ` +
      `${figure(site.connections)} connections, start ${figure(seen.startMs)} ms, busy ${percent(seen.clientBusy)} ` +
      `(site ${percent(seen.siteBusy)}), ${reported?.verdict ?? 'no verdict'}`,
  );
  return miss === null ? seen : null;
}

async function search(client: Client, shape: loads.Shape, guess: number) {
  const held = new Map<number, Measurement>();
  const holds = async (rate: number): Promise<boolean> => {
    const seen = await run(client, shape, rate);
    if (seen !== null) held.set(rate, seen);
    return seen !== null;
  };
  for (const rate of rates ?? []) await holds(rate);
  const rate = rates === undefined ? await highestHeld(roundRates, guess, holds) : Math.max(0, ...held.keys());
  return {
    text: rate === 0 ? `below ${figure(Math.min(...(rates ?? roundRates)))}` : figure(rate),
    seen: held.get(rate),
  };
}

async function clientOf(tool: string): Promise<Client> {
  if (tool === 'vegeta') return vegeta;
  if (tool === 'tutti') return tutti(tool, options.source ? resolve('node/bin/tutti') : await installPackage());
  return tutti(tool, await (options.source ? findRelease(previousRelease) : installRelease(previousRelease)));
}

const names = positionals.length > 0 ? positionals : Object.keys(kinds);
const [only, rates] = [options.only.split(','), options.rates?.split(',').map(Number)];
if (
  !names.every((name) => name in kinds) ||
  !only.every((tool) => allTools.includes(tool)) ||
  ![seconds, rampSeconds, delayMs, ...(rates ?? [])].every((value) => Number.isInteger(value) && value > 0)
) {
  throw new Error(
    `usage: held-rate.ts [${Object.keys(kinds).join('|')}]... [--only ${allTools.join()}] [--rates N,N] [--seconds N] [--ramp SECONDS] [--delay MS] [--source] [--write]`,
  );
}
if (options.write && (rates !== undefined || options.only !== tools.join()))
  throw new Error('--write replaces whole rows, so it takes no --rates or --only');
exitOnSignals();
const clients: Client[] = [];
for (const tool of only) clients.push(await clientOf(tool));
process.env.PATH = [await nodeFolder(undefined), process.env.PATH].join(delimiter);
// This builds the tools while both cores are available, and fills each package's cache of compiled code.
if (rates === undefined) for (const client of clients) await measure(client, { seconds: 1, rate: 20, isSecure: false });
// This process shares the core of the site, so that the clients have the other to themselves.
await outputOf(['taskset', '--all-tasks', '--cpu-list', '--pid', '0', String(process.pid)]);

const tables = new Tables();
const found = new Map<string, Awaited<ReturnType<typeof search>>>();
for (const name of names) {
  const [title, shape, ...guesses] = kinds[name]!;
  // vegeta extracts nothing, so rows with the same path share its search.
  const keyOf = (tool: string): string => `${tool} ${tool === 'vegeta' ? (shape.path ?? name) : name}`;
  const guessOf = (tool: string): number | undefined => guesses[tools.indexOf(tool === 'release' ? 'tutti' : tool)];
  for (const client of clients) {
    const [key, guess] = [keyOf(client.name), guessOf(client.name)];
    if (guess !== undefined && !found.has(key)) found.set(key, await search(client, shape, guess));
  }
  const ours = found.get(keyOf('tutti'))?.seen;
  tables.print({
    'kind of request': title,
    ...Object.fromEntries(
      only.map((tool) => [tool, (guessOf(tool) !== undefined && found.get(keyOf(tool))?.text) || '']),
    ),
    processor: ours === undefined ? '-' : percent(ours.clientBusy),
    MiB: figure(ours?.memoryMib),
  });
  if (options.write) await tables.writeInto('docs/performance.md');
}
