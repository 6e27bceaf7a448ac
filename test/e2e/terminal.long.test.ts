import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { describe, expect, it, type TestContext } from 'vitest';
import { depth } from '../support/depth.ts';
import { TestCluster } from './support/cluster.ts';
import { prompt, Terminal } from './support/terminal.ts';

/** Starts a target that answers with a status, or holds its responses back while the status is null. */
async function startTarget(context: TestContext): Promise<{ port: number; answerWith(status: number | null): void }> {
  let status: number | null = 200;
  const held: ServerResponse[] = [];
  const flush = (): void => {
    if (status !== null) for (const response of held.splice(0)) response.writeHead(status).end();
  };
  const server = createServer({ keepAliveTimeout: 0 }, (_request, response) => {
    held.push(response);
    flush();
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  context.onTestFinished(() => {
    server.closeAllConnections();
    server.close();
  });
  return {
    port: (server.address() as AddressInfo).port,
    answerWith(next) {
      status = next;
      flush();
    },
  };
}

/** The run outlasts the test, which ends it. */
const planFor = (port: number): string => `
version: "1.0"
metadata: { name: "結果 shop" }
config: { baseUrl: "http://127.0.0.1:${port}", duration: 5m, timeout: 4m, workers: 2000 }
load: { model: rps, target: 10 }
scenarios: [{ name: s, steps: [{ request: { method: GET, path: / } }] }]
`;
const stopAtFailure = 'thresholds: [{ metric: failedRequests, expect: count < 1, abortOnFail: true }]\n';

/** Every part of the view but the charts, from top to bottom, after responses have arrived. */
const wholeView =
  /^結果 shop · .*\nrunning [█░]+ .* of 5:00\n[^]*^now .*\/s[^]*^whole run .*\ds?m?s\n[^]*^errors[^]*^nodes[^]*^(IN PROGRESS|FAILING)/m;
/** A busy machine may spoil the verdict, whose reasons then take the place of the charts. */
const inCharts = ({ source }: RegExp): RegExp => new RegExp(`${source}|^warning (?:DEGRADED|GENERATOR|TARGET)`, 'm');
const charts = inCharts(/^requests completed per second +time +now +whole run\n[^]*^response time, p99/);
const answering = /^\d+ iterations? in flight/m;
const partsOfView = /^running [█░]|completed per second|┤|^IN PROGRESS|^FAILING|^now /m;
/** A progress bar whose row has exactly this width. */
const barOf = (columns: number): RegExp => new RegExp(`^(?=running [█░]+ .* of 5:00$).{${columns - 1}}$`, 'm');

async function startRun(context: TestContext, terminal: Terminal): ReturnType<typeof startTarget> {
  const target = await startTarget(context);
  writeFileSync(join(terminal.directory, 'plan.yaml'), planFor(target.port) + stopAtFailure);
  await terminal.press('tutti run plan.yaml --generators 1 --metrics-addr none; echo "exit $?"', 'Enter');
  await terminal.shows(wholeView, charts, answering);
  return target;
}

const sizes = (
  [
    [80, 24],
    [60, 20],
    [160, 50],
  ] as const
).slice(0, depth === 'soak' ? 3 : 1);

describe('tutti run in tmux', () => {
  it.for(sizes)(
    'at %dx%d shows an outage at once, and leaves only its log and its summary',
    async ([columns, rows], context) => {
      const terminal = await Terminal.open(context, columns, rows);
      const target = await startRun(context, terminal);
      target.answerWith(null);
      await terminal.shows(
        wholeView,
        charts,
        barOf(columns),
        /^NO RESPONSE FOR ([2-9]|\d\d+) s: \d+ in flight, \d+ requests waiting/m,
        inCharts(/┤.*×/),
      );
      target.answerWith(200);
      await terminal.shows(wholeView, charts, answering, inCharts(/^ *[\d.]+s┤/));
      // A failed request stops the run, which writes a log line while the view is drawn.
      target.answerWith(500);
      await terminal.shows(/^exit \d+/m);
      const everything = await terminal.everything();
      expect(everything).toMatch(
        /^\[[\d:.]+\] WARN: stopping the run, because a threshold failed: failedRequests count < 1$/m,
      );
      expect(everything).not.toMatch(partsOfView);
      expect(everything).toMatch(
        /\nall steps [^]*\nthresholds\n {2}FAILED .*\n\nFAILED: 1 of 1 threshold failed: .*\n[^]*\n(VALID|\w+-LIMITED|DEGRADED).*\n( .*\n)*exit 99\n/,
      );
      expect(await terminal.isNormal()).toBe(true);
    },
  );

  it('fits the terminal again after each resize, and after a key press', async (context) => {
    const terminal = await Terminal.open(context, 80, 24);
    await startRun(context, terminal);
    await terminal.press('Enter');
    for (const [columns, rows] of [
      [160, 50],
      [100, 30],
      [60, 20],
    ] as const) {
      await terminal.resize(columns, rows);
      const screen = await terminal.shows(wholeView, charts, barOf(columns));
      expect(screen.match(/^running |^IN PROGRESS/gm), screen).toEqual(['running ', 'IN PROGRESS']);
    }
    await terminal.press('C-c');
    await terminal.shows(/^exit 105/m);
  });
});

describe('tutti watch in tmux', () => {
  async function startCluster(context: TestContext): Promise<{ node: string; cluster: TestCluster }> {
    const cluster = await TestCluster.prepare(1);
    context.onTestFinished(() => cluster.stop());
    cluster.startNode('a');
    await cluster.formed();
    return { node: cluster.member('a').api, cluster };
  }

  it('shows an outage, and leaves a clean terminal at Ctrl-Z and Ctrl-C', async (context) => {
    const terminal = await Terminal.open(context, 80, 24);
    const target = await startTarget(context);
    const { node, cluster } = await startCluster(context);
    await cluster.submit(planFor(target.port), 'watched');
    await terminal.press(`tutti watch --patience 100 --node ${node}`, 'Enter');
    await terminal.shows(wholeView, charts, answering);
    target.answerWith(null);
    await terminal.shows(wholeView, charts, /^NO RESPONSE FOR/m, /^nodes +1 sending load: a$/m);
    await terminal.press('C-z');
    expect(await terminal.shows(/Stopped/)).not.toMatch(partsOfView);
    await terminal.press('fg', 'Enter');
    await terminal.shows(wholeView);
    await terminal.press('C-c');
    await terminal.shows(new RegExp(`^run-\\w+ continues on the cluster[^]*^${prompt}$`, 'm'));
    expect(await terminal.everything()).not.toMatch(partsOfView);
    expect(await terminal.isNormal()).toBe(true);
  });
});
