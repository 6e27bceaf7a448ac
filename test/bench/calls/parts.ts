// The calls that the benchmark times. Each part runs in a folder of its own, which has plan.yaml and users.csv.
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { HealingCluster } from '../../../scripts/lib/healing-cluster.ts';
import { Processes } from '../../../scripts/lib/processes.ts';
import { waitFor } from '../../../scripts/lib/wait-for.ts';
import { TestCluster } from '../../e2e/support/cluster.ts';
import type { Random } from '../../simulation/world/random.ts';
import { endWithUs } from '../../support/end-with-us.ts';
import { freePorts } from '../../support/ports.ts';
import { drawCurl, drawLog, drawOpenApi, drawPostman, drawResult, fillHistory } from './inputs.ts';
import type { Meter, Server } from './meter.ts';
import { drawRecording } from './recording.ts';

export const usualSize = {
  steps: 50,
  rows: 5_000,
  recordedEntries: 400,
  loggedLines: 100_000,
  operations: 100,
  postmanRequests: 50,
  curlCommands: 10,
  runs: 100,
};

export interface Bench {
  readonly meter: Meter;
  readonly random: Random;
  readonly size: typeof usualSize;
  /** The address of the plan's target. */
  readonly target: string;
}

const hasRequests = /"requests": ?[1-9]/;
const written = /written to/;
const history = 'state/tutti/runs';

async function imports({ meter, random, size }: Bench): Promise<void> {
  const files = {
    'visit.har': drawRecording(random, size.recordedEntries),
    'access.log': drawLog(random, size.loggedLines),
    'openapi.yaml': drawOpenApi(random, size.operations),
    'postman.json': drawPostman(random, size.postmanRequests),
    'curl.txt': drawCurl(random, size.curlCommands),
  };
  for (const [name, content] of Object.entries(files)) {
    writeFileSync(name, content);
    const more = `--out ${name}.yaml --force --base-url https://shop.example`;
    await meter.localCommand(`tutti import ${name}`, more, /\.yaml/);
  }
}

async function plans({ meter, target }: Bench): Promise<void> {
  await meter.localCommand('tutti --version', '', /^\d+\.\d+/);
  await meter.localCommand('tutti help', 'run', /^Usage: tutti run/);
  await meter.localCommand('tutti completion', 'bash', /complete /);
  await meter.localCommand('tutti complete', '--current --ou -- run', /--out/);
  await meter.localCommand('tutti init', `${target}/products --out -`, /scenarios:/);
  await meter.localCommand('tutti validate', 'plan.yaml', /valid/);
  await meter.localCommand('tutti validate --json', 'plan.yaml', /"scenarios"/);
  await meter.localCommand('tutti kube run --dry-run', 'plan.yaml --base-url http://shop.example', /kind: Job/);
}

async function results({ meter, random, size }: Bench): Promise<void> {
  for (const name of ['before.json', 'after.json']) writeFileSync(name, JSON.stringify(drawResult(random, size.steps)));
  await meter.localCommand('tutti report', 'after.json', /p95/);
  await meter.localCommand('tutti report --json', 'after.json', hasRequests);
  for (const format of ['html', 'csv', 'xml', 'md'])
    await meter.localCommand(`tutti report --out report.${format}`, 'after.json', written);
  await meter.localCommand('tutti compare before.json after.json', '', /p95/);
  await meter.localCommand('tutti compare --out compared.html', 'before.json after.json', written);

  const id = await fillHistory(random, history, drawResult(random, usualSize.steps), size.runs);
  await meter.localCommand('tutti runs', '', /run-\w{8}/);
  await meter.localCommand('tutti report --verbose', id, /p95/);
  await meter.localCommand('tutti compare', '', /p95/);
}

/** The commands that send load from this machine, and the servers that they start. */
async function runs({ meter, random, size }: Bench): Promise<void> {
  await fillHistory(random, history, drawResult(random, usualSize.steps), size.runs);
  await meter.command('tutti try', 'plan.yaml', /200/);
  await meter.commandOnce('tutti run', 'plan.yaml --generators 1 --metrics-addr none --json', hasRequests);
  await meter.commandOnce('tutti capacity', 'plan.yaml --generators 1 --min 20 --max 20 --duration 5s', /20/);

  const processes = new Processes('.');
  const printed = (name: string, pattern: RegExp): Promise<RegExpExecArray> =>
    waitFor(name, 120_000, () => pattern.exec(readFileSync(`${name}.log`, 'utf8')) ?? false, processes.firstDead);
  const start = (name: string, args: string): void =>
    void endWithUs(processes.start(name, [meter.program, name, ...args.split(' ')], meter.environment));
  try {
    const [metricsPort, shopPort] = await freePorts(2);
    start('example', `shop --port ${shopPort}`);
    await printed('example', /http:/);
    meter.started('tutti example', [processes.pidOf('example')]);

    start('run', `plan.yaml --open --generators 1 --metrics-addr 127.0.0.1:${metricsPort} --duration 10m`);
    const [, url, token] = await printed('run', /(http:\S+)\/#token=(\w+)/);
    const headers = { authorization: `Bearer ${token}` };
    const page = { prefix: 'tutti run: ', url: url!, headers, pids: () => [processes.pidOf('run')] };
    const hasMeasured = async (): Promise<boolean> =>
      /"elapsedMs":([5-9]\d{3}|\d{5})/.test(await (await fetch(`${url}/run`, { headers })).text());
    await waitFor('five seconds of load', 120_000, hasMeasured, processes.firstDead);
    await meter.route(page, 'GET /plan/text', /scenarios/);
    await meter.route(page, 'GET /live', /"running"/);
    await meter.route({ ...page, url: `http://127.0.0.1:${metricsPort}` }, 'GET /metrics', /tutti_requests_total/);
  } finally {
    await processes.stopAll();
  }
}

/** Three nodes, whose leader gets the requests. The node d joins and leaves. */
async function cluster(bench: Bench): Promise<void> {
  const { meter } = bench;
  const nodes = await TestCluster.prepare(4);
  const voters = ['a', 'b', 'c'];
  const listOf = (ids: readonly string[]): string => ids.map((id) => `${id}=${nodes.member(id).raft}`).join(',');
  // The longer timings avoid elections on a busy machine, and make idle nodes cheaper.
  const start = (id: string, flags: Record<string, string>): void =>
    nodes.startNode(id, { timings: 'wan', nodes: listOf(voters), ...flags }, meter.environment, meter.program);
  const server = { prefix: '', url: `http://${nodes.member('a').api}`, pids: () => nodes.processes.pids() };
  try {
    for (const id of voters)
      start(id, id === 'a' ? { 'config-source': 'file', 'config-file': resolve('plan.yaml') } : {});
    await nodes.formed();
    meter.started('tutti node', server.pids());
    await nodes.runReaches('finished');
    await nodes.makeLeader('a');
    await readRun(bench, server, join(nodes.directory, 'a/runs'));
    await controlRuns(bench, server, nodes);
    await administer(bench, server, nodes, async () => {
      rmSync(join(nodes.directory, 'd'), { recursive: true, force: true });
      start('d', { nodes: `${listOf([...voters, 'd'])}/learner` });
      await nodes.until('d to answer', () => nodes.health('d'));
    });
    await nodes.processes.stopAll();
    const disk = `--data-dir ${join(nodes.directory, 'a')}`;
    await meter.localCommand('tutti result --json', disk, hasRequests);
    await meter.localCommand('tutti recover --inspect', disk, /voter/);
    meter.local.add('tutti recover --yes');
    await meter.commandOnce('tutti recover --yes', disk, /is now the only voter/);
  } finally {
    await nodes.stop();
  }
}

async function readRun({ meter, random, size }: Bench, node: Server, folder: string): Promise<void> {
  await meter.route(node, 'GET /health', /"ok"/);
  await meter.route(node, 'GET /health/cluster', /"members"/);
  await meter.route(node, 'GET /ready', /true/);
  await meter.route(node, 'GET /', /<html/);
  await meter.route(node, 'GET /page/*', /uPlot/, { path: '/page/packages/uplot.js' });
  await meter.route(node, 'GET /run', /"finished"/);
  await meter.route(node, 'GET /live', /"finished"/);
  await meter.route(node, 'GET /plan', /scenarios/);
  await meter.route(node, 'GET /metrics', /tutti_requests_total/);
  await meter.route(node, 'GET /result', hasRequests);
  await meter.route(node, 'GET /result/local', hasRequests);
  await meter.route(node, 'GET /result.html', /<html/);
  await meter.route(node, 'GET /result.csv', /p95/);
  await meter.route(node, 'GET /result.xml', /<testsuite/);
  await meter.route(node, 'GET /result.md', /p95/);

  const id = await fillHistory(random, folder, drawResult(random, size.steps), size.runs);
  await meter.route(node, 'GET /runs', new RegExp(id));
  await meter.route(node, 'GET /runs/:id', hasRequests, { path: `/runs/${id}` });
  await meter.route(node, 'GET /runs/:id/result.html', /<html/, { path: `/runs/${id}/result.html` });
  await meter.route(node, 'GET /runs/:id/result.csv', /p95/, { path: `/runs/${id}/result.csv` });
  await meter.route(node, 'GET /runs/:id/result.xml', /<testsuite/, { path: `/runs/${id}/result.xml` });
  await meter.route(node, 'GET /runs/:id/result.md', /p95/, { path: `/runs/${id}/result.md` });

  await meter.command('tutti status', `--node ${node.url}`, /leader/);
  await meter.command('tutti result', `--node ${node.url}`, /p95/);
  await meter.command('tutti watch', `--node ${node.url}`, /p95/);
  await meter.command('tutti runs --node', node.url, /run-\w{8}/);
}

async function controlRuns({ meter }: Bench, node: Server, nodes: TestCluster): Promise<void> {
  await meter.route(node, 'POST /reload', /"accepted"/);
  await meter.command('tutti reload', `--node ${node.url}`, /run-/);

  const body = new FormData();
  const plan = readFileSync('plan.yaml', 'utf8').replace('duration: 5s', 'duration: 10m');
  body.set('plan', new File([plan], 'plan.yaml'));
  body.set('data', new File([readFileSync('users.csv')], 'users.csv'));
  await meter.route(node, 'POST /validate', /"valid"/, { body });
  await meter.route(node, 'POST /config', /"accepted"/, { body, status: 202 });
  const { runId } = await nodes.runReaches('running');
  await meter.route(node, 'POST /load', /"changed"/, { body: { run_id: runId, rate: 20 } });
  await meter.route(node, 'POST /stop', /"stopped":true/);
  await nodes.runReaches('finished');

  await meter.commandOnce('tutti submit', `plan.yaml --duration 10m --node ${node.url}`, /run-/);
  await nodes.runReaches('running');
  await meter.commandOnce('tutti stop', `--node ${node.url}`, /run-/);
  await nodes.runReaches('finished');
  await meter.commandOnce('tutti submit --wait', `plan.yaml --json --node ${node.url}`, hasRequests);
}

async function administer(
  { meter }: Bench,
  node: Server,
  nodes: TestCluster,
  startD: () => Promise<void>,
): Promise<void> {
  await meter.route(node, 'GET /admin/health', /"healthy":true/);
  await meter.route(node, 'GET /admin/health/detailed', /"healthy":true/);
  await meter.route(node, 'GET /admin/status', /"stats"/);
  await meter.route(node, 'GET /admin/metrics', /term/);
  await meter.route(node, 'GET /admin/leader', /"leader_id"/);
  await meter.route(node, 'GET /admin/nodes', /"has_quorum":true/);
  await meter.route(node, 'POST /admin/read', /"submissions"/);
  await meter.route(node, 'POST /admin/apply', /its own coordinator/, { body: {}, status: 409 });
  await meter.route(node, 'POST /admin/snapshot', /"index"/);
  await meter.route(node, 'POST /admin/leadership/stepdown', /./);
  await nodes.formed();
  await meter.route(node, 'POST /admin/leadership/transfer', /"a"/, { body: { target_node_id: 'a' } });
  await nodes.formed();

  const at = `--node ${node.url}`;
  await meter.command('tutti cluster nodes', at, /leader/);
  await meter.commandOnce('tutti cluster snapshot', at, /snapshot/);
  await meter.commandOnce('tutti cluster stepdown', at, /no longer leads/);
  await nodes.formed();
  await meter.commandOnce('tutti cluster transfer', `a ${at}`, /"a"/);

  const { raft } = nodes.member('d');
  await startD();
  await meter.commandOnce('tutti cluster add', `d ${raft} ${at}`, /is a voter/);
  await meter.commandOnce('tutti cluster remove', `d ${at}`, /no longer a member/);
  await nodes.processes.kill('d', 'SIGKILL');
  await startD();
  const body = { node_id: 'd', address: '127.0.0.1', port: Number(raft.split(':')[1]) };
  await meter.route(node, 'POST /admin/nodes/add', /"d"/, { body });
  await nodes.processes.kill('d', 'SIGKILL');
  await meter.route(node, 'POST /admin/nodes/remove', /"d"/, { body: { node_id: 'd' } });
}

/** Nothing here depends on the size. */
async function apiServer({ meter }: Bench): Promise<void> {
  const [port, firstClusterPort, firstApiPort] = await freePorts(3);
  const address = `127.0.0.1:${port}`;
  const hosts = new HealingCluster(address);
  const server = { prefix: 'tutti api-server: ', url: `http://${address}`, pids: () => hosts.processes.pids() };
  const ports = { API_SERVER_FIRST_CLUSTER_PORT: `${firstClusterPort}`, API_SERVER_FIRST_API_PORT: `${firstApiPort}` };
  try {
    endWithUs(hosts.launch({ ...meter.environment, ...ports, GENERATORS: '1' }, meter.program));
    await hosts.ready();
    meter.started('tutti api-server', server.pids());
    const [first] = await hosts.healed();
    await meter.route(server, 'GET /health', /"ok"/);
    await meter.route(server, 'GET /ready', /true/);
    await meter.route(server, 'GET /desired_state', /"numberReplicas"/);
    await meter.route(server, 'GET /hosts', /"apiUrl"/);
    await meter.route(server, 'GET /current_hosts', new RegExp(first!.name));
    await meter.route(server, 'PUT /desired_state', /"numberReplicas":3/, { body: { numberReplicas: 3 } });
    await meter.route(server, 'POST /desired_hosts', /3/, { body: { numDesiredHosts: 3 }, status: 202 });
    await meter.route(server, 'DELETE /current_hosts/:host', /"host"/, {
      path: `/current_hosts/${first!.name}`,
      status: 202,
    });
    await meter.command('tutti scale', `3 --api-server ${server.url}`, /3 nodes/);
    await meter.commandOnce('tutti restart', `--rolling --api-server ${server.url}`, /will restart/);
  } finally {
    await hosts.stop();
  }
}

export const parts: Readonly<Record<string, (bench: Bench) => Promise<void>>> = {
  imports,
  plans,
  results,
  runs,
  cluster,
  apiServer,
};
