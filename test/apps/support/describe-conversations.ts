import { cpSync, readFileSync, writeFileSync } from 'node:fs';
import { parseDocument, visit } from 'yaml';
import { describe, expect, it, type TestContext } from 'vitest';
import { exitCodes } from '../../../node/src/lib/exit-codes.ts';
import type { RunReport } from '../../../node/src/load/result/schema/report.ts';
import { TestCluster } from '../../e2e/support/cluster.ts';
import { expectCompleted } from '../../e2e/support/completed-run.ts';
import { type Ended, tutti } from '../../e2e/support/tutti.ts';
import { selfSigned } from '../../integration/load/generator/self-signed.ts';
import { availableOrSkip } from '../../support/available.ts';
import { buildTimeoutMs } from '../../support/go-build.ts';
import { freePorts } from '../../support/ports.ts';
import { type Counts, Sandbox } from './application.ts';
import { copyWithPackages, pythonFor } from './install.ts';
import { expectSentAsPlanned } from '../../support/sent-warnings.ts';

export interface Size {
  readonly users: number;
  readonly staySeconds: number;
  /** Replaces the default interval of each server's heartbeat, and that in the plan. */
  readonly heartbeatSeconds?: number;
  /** Runs the plan for Socket.IO on a cluster of this size. */
  readonly nodes?: number;
}

type Server = 'socket-io' | 'graphql-ws' | 'grpcio';

const plans: Readonly<Record<Server, string>> = {
  'socket-io': 'examples/socket-io.yaml',
  'graphql-ws': 'test/apps/websockets/graphql-ws.yaml',
  grpcio: 'test/apps/grpcio/plan.yaml',
};
/** How often a user of each plan sends something and then thinks. */
const rounds = 4;

/** Declares the tests in which users stay on real servers, which must count what the report counts. */
export function describeConversations(size: Size): void {
  const { users, staySeconds, heartbeatSeconds, nodes } = size;
  const all = users * rounds;

  describe.concurrent(`${users} users who stay for ${staySeconds} seconds`, { timeout: buildTimeoutMs }, () => {
    it(`answer the pings of Socket.IO${nodes === undefined ? '' : `, from ${nodes} nodes`}`, async (context) => {
      const site = await start(context, 'socket-io', size);
      const report = completed(await (nodes === undefined ? runHere(site) : runOnCluster(site, nodes)));
      const counts = await countsOf(context, site, report);
      const { 'sent ping': pings = 0, 'received pong': pongs = 0, ...others } = counts;
      expect(others).toEqual({
        ...each(users, 'connections', 'most at once', 'closed with 1000'),
        ...each(users, 'sent open', 'received connect', 'sent connect'),
        ...each(all, 'received event', 'sent ack', 'sent event'),
      });
      expect(requestsOf(report)).toEqual({
        ...each(users, 'connect', 'session', 'join', 'joined'),
        ...each(all, 'order', 'accepted', 'shipped'),
      });
      expect(pongs).toBeGreaterThanOrEqual(users);
      const { messagesReceived, ...figures } = report.totals.webSocket!;
      expect(figures).toEqual({
        messagesSent: sum(counts, 'received'),
        messagesDropped: 0,
        closeCodes: { 1000: users },
      });
      // A ping that crosses a close frame gets no pong, and the run may end before it arrives.
      expect(sum(counts, 'sent') - messagesReceived).toBeOneOf(Array.from({ length: pings - pongs + 1 }, (_, n) => n));
      expect(report.nodes).toHaveLength(nodes ?? 1);
    });

    it('fail if Socket.IO drops them, because their plan has no reply', async (context) => {
      const site = await start(context, 'socket-io', size, heartbeatSeconds ? { PATIENCE_MS: '1000' } : {});
      // After a single round, only a think time is left, so no later step notices the close.
      site.plan.deleteIn(['scenarios', 0, 'steps', 0, 'websocket', 'reply']);
      setAll(site.plan, { times: 1, thinkTime: `${staySeconds}s` });
      const ended = await runHere(site);
      expect(ended.stdout, ended.stderr).not.toBe('');
      const report = JSON.parse(ended.stdout) as RunReport;
      const counts = await countsOf(context, site, report);
      expect(counts).toMatchObject(each(users, 'connections', 'drops'));
      expect(report.totals).toMatchObject({
        failedIterations: users,
        errors: { reset_error: users },
        conversations: { endedEarly: users },
        webSocket: { messagesReceived: sum(counts, 'sent'), closeCodes: { 1005: users } },
      });
      expect(ended.code).toBe(exitCodes.thresholdsFailed);
    });

    it('hold a subscription of graphql-ws over TLS, and send heartbeats', async (context) => {
      const site = await start(context, 'graphql-ws', size);
      site.plan.setIn(['scenarios', 0, 'steps', 1, 'request', 'path'], `${site.sandbox.url}/counts`);
      const report = completed(await runHere(site));
      const counts = await countsOf(context, site, report);
      const { 'received ping': pings, 'sent pong': _pongs, 'pong frames': pongFrames, ...others } = counts;
      expect(others).toEqual({
        ...each(users, 'connections', 'most at once', 'closed with 1000'),
        ...each(users, 'received connection_init', 'sent connection_ack', 'received complete'),
        'received subscribe': users + all,
        // A subscription begins with one result. Each bid has a result of its own, and adds one to the subscription.
        'sent next': users + 2 * all,
        'sent complete': all,
      });
      expect(requestsOf(report)).toEqual({
        ...each(users, 'connect', 'init', 'accepted', 'subscribe', 'subscribed', 'unsubscribe', 'all have left'),
        ...each(all, 'bid', 'pushed'),
      });
      expect(pings).toBeGreaterThanOrEqual(users);
      expect(pongFrames).toBeGreaterThanOrEqual(users);
      expect(report.totals.webSocket).toEqual({
        messagesSent: sum(counts, 'received'),
        messagesReceived: sum(counts, 'sent'),
        messagesDropped: 0,
        closeCodes: { 1000: users },
      });
    });

    it('fail if graphql-ws throws them out while they only listen', async (context) => {
      const site = await start(context, 'graphql-ws', size, { IS_BROKEN: '1' });
      const steps = ['scenarios', 0, 'steps'];
      const subscribing = [0, 1, 2].map((at): unknown => site.plan.getIn([...steps, 0, 'steps', at]));
      site.plan.setIn([...steps, 0, 'steps'], site.plan.createNode([...subscribing, { thinkTime: `${staySeconds}s` }]));
      site.plan.deleteIn([...steps, 1]);
      const ended = await runHere(site);
      expect(ended.stdout, ended.stderr).not.toBe('');
      const report = JSON.parse(ended.stdout) as RunReport;
      expect(await countsOf(context, site, report)).toMatchObject(each(users, 'connections', 'closed with 4500'));
      expect(report.totals).toMatchObject({
        failedIterations: users,
        conversations: { endedEarly: users, failedByClose: users },
        webSocket: { closeCodes: { 4500: users } },
      });
      expect(ended.code).not.toBe(0);
    });

    it('hold three kinds of streaming calls of grpcio, with TLS and deflate', async (context) => {
      const site = await start(context, 'grpcio', size);
      const report = completed(await runHere(site));
      // The client cancels Watch, so the server completes none of these calls.
      expect(await countsOf(context, site, report)).toEqual({
        ...each(users, 'most at once', 'Watch calls', 'Upload calls', 'Chat calls', 'Post calls'),
        ...each(users, 'Upload completed', 'Chat completed', 'Post completed'),
        ...each(2 * users, 'Watch sent', 'Upload received'),
        ...each(all, 'Chat received', 'Chat sent'),
      });
      expect(requestsOf(report)).toEqual({
        ...each(users, 'watch', 'welcome', 'upload', 'first part', 'chat', 'last part', 'post', 'notified'),
        ...each(all, 'say', 'hear'),
      });
      const steps = Object.fromEntries(report.scenarios[0]!.steps.map((step) => [step.name, step]));
      expect(steps).toMatchObject({
        watch: { stream: { events: 2 * users } },
        upload: { statuses: { OK: users } },
        chat: { statuses: { OK: users }, stream: { events: all } },
      });
      // Without compression, a single message would have this size.
      expect(report.totals.bytesReceived / users).toBeLessThan(10_000);
    });
  });

  function completed(ended: Ended): RunReport {
    expect(ended.stdout, ended.stderr).not.toBe('');
    const { totals } = JSON.parse(ended.stdout) as RunReport;
    expect(totals.errors, JSON.stringify(totals.errorReasons)).toEqual({});
    expect(totals.iterations).toBe(users);
    expect(totals.conversations).toBeUndefined();
    expectSentAsPlanned(ended.stdout);
    return expectCompleted(ended);
  }
}

interface Site {
  /** Its port serves the counts. */
  readonly sandbox: Sandbox;
  readonly plan: ReturnType<typeof parseDocument>;
}

/** Starts a server until the end of the test, and fits its plan to the size. */
async function start(context: TestContext, server: Server, size: Size, environment = {}): Promise<Site> {
  const [port, countsPort] = await freePorts(2);
  const sandbox = new Sandbox(countsPort!);
  context.onTestFinished(() => sandbox.remove());
  const { users, staySeconds, heartbeatSeconds } = size;
  const hasTls = server !== 'socket-io';
  sandbox.serve(server, await availableOrSkip(context, () => install(server, sandbox)), {
    PORT: String(port),
    COUNTS_PORT: String(countsPort),
    ...(hasTls && { TLS_KEY: selfSigned.key, TLS_CERT: selfSigned.cert }),
    ...(heartbeatSeconds && { HEARTBEAT_MS: String(heartbeatSeconds * 1000) }),
    ...environment,
  });
  await sandbox.untilServing('/counts');

  const plan = parseDocument(readFileSync(plans[server], 'utf8'));
  plan.setIn(['config', 'baseUrl'], `${hasTls ? 'https' : 'http'}://127.0.0.1:${port}`);
  plan.setIn(['load', 'users'], users);
  plan.setIn(['config', 'timeout'], '2m');
  plan.setIn(['load', 'iterations'], users);
  // A busy machine must not fail the threshold on times.
  if (server === 'socket-io') plan.deleteIn(['thresholds', 0]);
  setAll(plan, { thinkTime: `${staySeconds / rounds}s`, ...(heartbeatSeconds && { every: `${heartbeatSeconds}s` }) });
  return { sandbox, plan };
}

/** Returns the command that starts the server. @throws Unavailable */
async function install(server: Server, sandbox: Sandbox): Promise<readonly string[]> {
  if (server === 'grpcio') {
    cpSync('test/apps/grpcio', sandbox.path('site'), { recursive: true });
    return [await pythonFor('grpcio'), sandbox.path('site/server.py')];
  }
  await copyWithPackages('websockets', sandbox.path('site'));
  return [process.execPath, sandbox.path(`site/${server}.mjs`)];
}

/** Replaces the values of these keys, wherever the plan has them. */
function setAll(plan: Site['plan'], values: Readonly<Record<string, unknown>>): void {
  visit(plan, {
    Pair(_key, pair) {
      if (String(pair.key) in values) pair.value = plan.createNode(values[String(pair.key)]);
    },
  });
}

function planFile({ sandbox, plan }: Site): string {
  const file = sandbox.path('site/run.yaml');
  writeFileSync(file, plan.toString({ lineWidth: 0 }));
  return file;
}

const runHere = (site: Site): Promise<Ended> =>
  tutti(['run', planFile(site), '--generators', '1', '--metrics-addr', 'none', '--json']);

async function runOnCluster(site: Site, nodes: number): Promise<Ended> {
  const cluster = await TestCluster.start(nodes);
  try {
    const urls = cluster.members.map(({ api }) => `http://${api}`).join(',');
    return await tutti(['submit', planFile(site), '--node', urls, '--patience', '120', '--wait', '--json']);
  } finally {
    await cluster.stop();
  }
}

/** Returns the counts of the server, and attaches them to the test beside the figures of the report. */
async function countsOf(context: TestContext, { sandbox }: Site, report: RunReport): Promise<Counts> {
  const server = await sandbox.countsAt('/counts');
  const { webSocket, conversations, stream, errors } = report.totals;
  const figures = { ...requestsOf(report), ...webSocket, ...conversations, events: stream?.events, errors };
  await context.annotate(JSON.stringify({ server, report: figures, verdict: report.verdict }));
  return server;
}

const requestsOf = (report: RunReport): Counts =>
  Object.fromEntries(report.scenarios[0]!.steps.map(({ name, requests }) => [name, requests]));

const each = (count: number, ...names: readonly string[]): Counts =>
  Object.fromEntries(names.map((name) => [name, count]));

const sum = (counts: Counts, direction: 'sent' | 'received'): number =>
  Object.entries(counts).reduce((total, [name, count]) => total + (name.startsWith(direction) ? count : 0), 0);
