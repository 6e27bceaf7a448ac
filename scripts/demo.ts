import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { loadavg, tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import type { ClusterHealth } from '../node/src/server/api/health.ts';
import { ClusterClient } from '../node/src/cli/cluster/client.ts';
import { checkOutputFiles, fail, printReport } from '../node/src/cli/output.ts';
import type { LiveView } from '../node/src/load/result/progress.ts';
import { progressLine } from '../node/src/cli/terminal/progress-line.ts';
import type { RunProgress } from '../node/src/cluster/coordinator/run-service.ts';
import { exitCodes } from '../node/src/lib/exit-codes.ts';
import type { RunReport } from '../node/src/load/result/schema/report.ts';
import { LeaderStory, lossSentence } from './lib/demo-story.ts';
import { Processes } from './lib/processes.ts';
import { takenAddress } from './lib/taken-port.ts';
import { waitFor } from './lib/wait-for.ts';

/**
 * Shows a whole load test on one machine: a target, three nodes, one run whose leader is killed half-way, and the
 * merged result.
 */
const usage = `Usage: scripts/demo [--keep] [--out <file>]

Starts a small shop and three tutti nodes on 127.0.0.1, runs examples/checkout.yaml on them (20 seconds), kills the
leader with SIGKILL half-way, and prints the merged result. Stops everything that it started, also on Ctrl-C.

  --keep   leave the shop and the nodes running, and print how to reach and stop them
  --out    the file for the result: .json, .html, .csv, .xml or .md (default: demo-result.json and demo-result.html)
`;
const options = readOptions();
if (options.help) {
  console.log(usage);
  process.exit(0);
}

function readOptions(): { readonly keep?: boolean; readonly out?: string; readonly help?: boolean } {
  try {
    return parseArgs({
      options: {
        keep: { type: 'boolean' },
        out: { type: 'string' },
        help: { type: 'boolean', short: 'h' },
      },
    }).values;
  } catch (error) {
    console.error(`scripts/demo: ${(error as Error).message}\n\n${usage}`);
    process.exit(exitCodes.invalidInput);
  }
}

const out = options.out === undefined ? ['demo-result.json', 'demo-result.html'] : [options.out];
const planFile = 'examples/checkout.yaml';
const shopAddress = '127.0.0.1:18080';
const members = ['a', 'b', 'c'].map((id, index) => ({
  id,
  raft: `127.0.0.1:${7001 + index}`,
  api: `127.0.0.1:${8081 + index}`,
}));
const list = members.map(({ id, raft }) => `${id}=${raft}`).join(',');
/** Enough for a very busy machine. If a process ends, the demo stops waiting at once. */
const patienceMs = 10 * 60_000;
const remarkEveryMs = 10_000;

try {
  await checkOutputFiles(out);
} catch (error) {
  fail(error);
}
// Checked before anything starts, because another program at the shop's address would get the load.
const taken = await takenAddress([shopAddress, ...members.flatMap(({ raft, api }) => [raft, api])]);
if (taken !== null) {
  console.error(
    `The demo needs ${taken}, which another process is using. Stop that process first. (A demo with --keep prints how at its end.)`,
  );
  process.exit(1);
}

const directory = mkdtempSync(join(tmpdir(), 'tutti-demo-'));
const processes = new Processes(directory, options.keep === true);
const client = new ClusterClient({ nodes: members.map(({ api }) => `http://${api}`), token: null, patienceMs: 60_000 });
const line = progressLine({});
const leaders = new LeaderStory();
let keeping = false;

for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) {
  process.on(signal, () => void cleanUp().then(() => process.exit(130)));
}
try {
  await demo();
} catch (error) {
  line.end();
  console.error(`\nThe demo failed: ${error instanceof Error ? error.message : String(error)}`);
  console.error(processes.lastWords());
  process.exitCode = 1;
} finally {
  await cleanUp();
}

async function demo(): Promise<void> {
  console.log(`1. Target: a small shop on http://${shopAddress}`);
  processes.start('shop', [process.execPath, 'examples/shop/server.ts', shopAddress]);
  await patiently('the shop to answer', async () => (await fetch(`http://${shopAddress}/health`)).ok);

  console.log(`2. Cluster: nodes a, b and c, each with its own log on disk under ${directory}`);
  for (const member of members) startNode(member);
  const formed = await patiently('the nodes to form a cluster', formedCluster);
  console.log(`   ${leaders.seen(formed) ?? ''}; all three are members`);
  console.log(`   Watch the run in a browser: http://${members[0]!.api}/ (every node serves this page)`);

  console.log(`3. Run: ${planFile}, submitted to node a; every node gets it through the replicated log`);
  const text = readFileSync(planFile, 'utf8');
  const accepted = await client.post<{ run_id: string }>(
    '/config',
    { 'content-type': 'application/yaml', 'idempotency-key': directory },
    text,
  );
  console.log(`   accepted as ${accepted.run_id}`);
  const killed = await followAndKillLeader();

  const report = await client.get<RunReport>('/result');
  console.log('\n4. Result, merged over all nodes:\n');
  await printReport(report, { out, plan: { text } });
  summarize(report, killed);
  if (options.keep) await keepRunning(killed.leader);
}

/** Waits until the answer is not false, and prints a remark every ten seconds. */
async function patiently<Value>(what: string, ask: () => Promise<Value | false>): Promise<Value> {
  const remark = setInterval(() => {
    line.say(`   still waiting for ${what} (the load of this machine is ${loadavg()[0]!.toFixed(1)})`);
  }, remarkEveryMs);
  try {
    return await waitFor(what, patienceMs, ask, processes.firstDead);
  } finally {
    clearInterval(remark);
  }
}

function startNode(member: (typeof members)[number]): void {
  const flags = {
    'node-id': member.id,
    nodes: list,
    'bind-addr': member.raft,
    'health-addr': member.api,
    'data-dir': join(directory, member.id),
  };
  // Generators may start slowly on a busy machine.
  const fixed = { 'config-source': 'api', 'config-timeout-secs': '120', generators: '1', 'log-format': 'json' };
  const flagList = Object.entries({ ...flags, ...fixed }).flatMap(([flag, value]) => [`--${flag}`, value]);
  processes.start(member.id, ['node/bin/tutti', 'node', ...flagList]);
}

async function formedCluster(): Promise<ClusterHealth | false> {
  const health = await client.get<ClusterHealth>('/health/cluster');
  return health.cluster_formed && health.members.every((member) => member.connected) && health;
}

/** Shows the progress of the run, and kills the leader's process half-way, as a power cut would. */
async function followAndKillLeader(): Promise<Kill> {
  const seen: { kill: Kill | null } = { kill: null };
  const last = await waitFor('the run to end', patienceMs, async () => {
    const progress = await client.get<RunProgress>('/run');
    if (progress.state === 'aborted') return progress;
    const live = line.drawsCharts ? (await client.get<LiveView>('/live')).run : null;
    line.show(progress, () => live);
    const health = await client.get<ClusterHealth>('/health/cluster');
    tellLeader(health);
    const isDue = seen.kill === null && progress.elapsedMs >= progress.durationMs / 2;
    // During an election there is no leader to kill, so a later look has to find one.
    if (isDue && health.leader_id !== null) seen.kill = await killLeader(health.leader_id, progress.elapsedMs);
    return progress.state === 'finished' && progress;
  });
  line.end();
  if (last.state === 'aborted') throw new Error(`the run was aborted: ${last.reason ?? ''}`);
  if (seen.kill === null) throw new Error('the run ended before its leader could be killed');
  return seen.kill;
}

interface Kill {
  readonly leader: string;
  /** The time since the start of the run, as the API reported it just before the kill. */
  readonly atMs: number;
}

/** Prints a change of the leader. Called before the kill too, so that the reader knows that this node leads. */
function tellLeader(health: ClusterHealth): void {
  const sentence = leaders.seen(health);
  if (sentence !== null) line.say(`   ${sentence}`);
}

async function killLeader(leader: string, atMs: number): Promise<Kill> {
  const killedAtMs = performance.now();
  await processes.kill(leader, 'SIGKILL');
  line.say(
    `   half-way: SIGKILL to ${leader}, the leader. The others elect a new one, and continue to send load meanwhile`,
  );
  const after = await patiently('a new leader', async () => {
    const health = await client.get<ClusterHealth>('/health/cluster');
    return health.leader_id !== null && health.leader_id !== leader && health;
  });
  line.say(`   ${leaders.seen(after) ?? ''}, seen ${Math.round(performance.now() - killedAtMs)} ms after the kill`);
  return { leader, atMs };
}

function summarize(report: RunReport, { leader: killed, atMs }: Kill): void {
  const lost = report.nodes.find((node) => node.node === killed)?.lost;
  console.log(`\nWhat happened: the leader ${killed} was killed during the run, and the test went on.`);
  if (lost) console.log(lossSentence(killed, atMs, lost));
  console.log(
    report.books.balanced
      ? 'Every planned iteration is accounted for.'
      : 'SOME ITERATIONS ARE NOT ACCOUNTED FOR. Please report this.',
  );
  if (!report.books.balanced) process.exitCode = 1;
}

async function keepRunning(killed: string): Promise<void> {
  startNode(members.find(({ id }) => id === killed)!);
  await patiently(`${killed} to come back`, formedCluster);
  keeping = true;
  console.log(`\n--keep: ${killed} was started again. The shop and the three nodes keep running.`);
  for (const { id, api } of members)
    console.log(`  node ${id}: http://${api}   (try: curl -s http://${api}/health/cluster)`);
  console.log('  Open any of these addresses in a browser to see the result, or to start another run.');
  console.log(`  In this directory, ${process.cwd()}:`);
  console.log(
    `  again:  npx --no tutti submit ${planFile} --wait --node ${members.map(({ api }) => `http://${api}`).join(',')}`,
  );
  console.log(`  stop:   kill ${processes.pids().join(' ')}; rm -r ${directory}`);
  processes.letGo();
}

async function cleanUp(): Promise<void> {
  if (keeping) return;
  await processes.stopAll();
  rmSync(directory, { recursive: true, force: true });
}
