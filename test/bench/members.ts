// Forms a cluster of real members on loopback, each with its own log on disk and connections to all others, and then
// restarts some:
//   scripts/with-node test/bench/members.ts [members, 100] [tcp | grpc] [slowdown, 1]
// All are voters from one list and start at once, with a heartbeat of 100 ms and election timeouts from 500 ms. They
// share four processes, each of which needs an open file for every connection: 5,000 with 100 members (ulimit -n).
// A hundred members send 40,000 pings and pongs a second, which is too much for a small machine, so `slowdown` stretches
// all their intervals and time limits by that factor. The figures are in real time.
// Prints one line of JSON, and each figure on standard error as soon as it is known.
import { fork } from 'node:child_process';
import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { waitFor } from '../../scripts/lib/wait-for.ts';
import { endWithUs, exitOnSignals } from '../support/end-with-us.ts';
import { disconnect, messageFrom } from '../support/helper-process.ts';
import { freePorts } from '../support/ports.ts';
import { median } from '../support/quantile.ts';
import { directoryOnDisk } from './directory-on-disk.ts';
import type { MemberState, Orders, Place } from './members/host.ts';

const hostCount = 4;
const restartCount = 5;
const proposalCount = 20;
const idleMs = 5_000;
const patienceMs = 300_000;

const size = Number(process.argv[2] ?? 100);
const transport = process.argv[3] ?? 'tcp';
const slowdown = Number(process.argv[4] ?? 1);
if (
  !Number.isInteger(size) ||
  !(slowdown >= 1) ||
  size <= 2 * restartCount ||
  (transport !== 'tcp' && transport !== 'grpc')
)
  throw new Error(`usage: members.ts [members, more than ${2 * restartCount}] [tcp | grpc] [slowdown, at least 1]`);

exitOnSignals();
const directory = directoryOnDisk('members-bench-');
const ports = await freePorts(size);
const ids = ports.map((_, index) => String(index));
const nodes = ports.map((port, index) => `${index}=127.0.0.1:${port}`).join();
const placeOf = (id: string): Place => ({ id, dataDirectory: join(directory, id), nodes, transport });
const hosts = Array.from({ length: hostCount }, () =>
  fork(new URL('members/host.ts', import.meta.url), [String(slowdown)]),
);
for (const host of hosts) endWithUs(host);

type Answer<Name extends keyof Orders> = Awaited<ReturnType<Orders[Name]>>;

/** Gives an order to the process of the member `id`, which must have answered the one before. */
async function order<Name extends keyof Orders>(
  id: string,
  name: Name,
  argument: Parameters<Orders[Name]>[0],
): Promise<Answer<Name>> {
  const host = hosts[Number(id) % hostCount]!;
  host.send([name, argument]);
  return ((await messageFrom(host)) as { readonly answer: Answer<Name> }).answer;
}

const askAll = <Name extends 'states' | 'usage'>(name: Name): Promise<Answer<Name>[]> =>
  Promise.all(hosts.map((_, index) => order(String(index), name, undefined)));
const states = async (): Promise<readonly MemberState[]> => (await askAll('states')).flat();
const sum = (values: readonly number[]): number => values.reduce((total, value) => total + value, 0);
const cpuMs = async (): Promise<number> => sum((await askAll('usage')).map((usage) => usage.cpuMs));

const leader = (): Promise<MemberState> =>
  waitFor('a leader', patienceMs, async () => (await states()).find(({ leading }) => leading) ?? false);

/** Waits until every member is connected to all others and has applied a new entry. */
async function whole(): Promise<void> {
  const all = (what: string, holds: (state: MemberState) => boolean): Promise<boolean> =>
    waitFor(`all members to ${what}`, patienceMs, async () => (await states()).every(holds));
  await all('be connected', ({ connectedPeers, isFounded }) => isFounded && connectedPeers === size - 1);
  const { id } = await leader();
  const { index } = await order(id, 'propose', id);
  await all('apply an entry', ({ appliedIndex }) => appliedIndex >= index);
}

const figures: Record<string, number> = {};
function record(name: string, value: number): void {
  figures[name] = Number(value.toPrecision(3));
  console.error(name, figures[name]);
}

async function recordSeconds(name: string, work: () => Promise<void>): Promise<void> {
  const startedMs = performance.now();
  await work();
  await whole();
  record(name, (performance.now() - startedMs) / 1_000);
}

async function atOnce(name: 'open' | 'close', some: readonly string[]): Promise<void> {
  const placesOn = (host: number): readonly Place[] =>
    some.filter((id) => Number(id) % hostCount === host).map(placeOf);
  await Promise.all(hosts.map((_, host) => order(String(host), name, placesOn(host))));
}

async function restart(some: readonly string[]): Promise<void> {
  await atOnce('close', some);
  await atOnce('open', some);
}

await states();
await recordSeconds('formSeconds', () => atOnce('open', ids));
const first = await leader();

const [idleFromMs, cpuBeforeMs] = [performance.now(), await cpuMs()];
await delay(idleMs);
record('idleCpuPercentPerMember', (100 * ((await cpuMs()) - cpuBeforeMs)) / (performance.now() - idleFromMs) / size);
record('memoryMibPerMember', sum((await askAll('usage')).map(({ rssBytes }) => rssBytes)) / 2 ** 20 / size);

const commitsMs: number[] = [];
while (commitsMs.length < proposalCount) commitsMs.push((await order(first.id, 'propose', first.id)).tookMs);
record('commitMsP50', median(commitsMs));

const followers = ids.filter((id) => id !== first.id);
await recordSeconds('restartFollowersSeconds', () => restart(followers.slice(-restartCount)));
const { id: leaderId, term } = await leader();
record('unwantedElections', term - first.term);
await recordSeconds('restartLeaderSeconds', () => restart([leaderId]));

console.log(
  JSON.stringify({
    members: size,
    transport,
    slowdown,
    cores: availableParallelism(),
    restarted: restartCount,
    ...figures,
  }),
);
await Promise.all(hosts.map(disconnect));
