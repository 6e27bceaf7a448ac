import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { TestContext } from 'vitest';
import { availableOrSkip } from '../../support/available.ts';
import { type RoundTrips, threeContinents, WideNetwork } from '../../support/distance/network.ts';
import { type CountingTarget, startTarget } from '../../support/distance/target.ts';
import { freePorts } from '../../support/ports.ts';
import { TestCluster } from './cluster.ts';
import { type Ended, run } from './tutti.ts';
import { tuttiPath } from '../../support/tutti-path.ts';

export interface Layout {
  readonly roundTrips?: RoundTrips;
  /** The region of each node, by its id. By default, the nodes us, eu and asia are in the regions of these names. */
  readonly nodes?: Readonly<Record<string, string>>;
  readonly targetRegion?: string;
  readonly responseMs?: number;
}

export interface DistantCluster {
  readonly network: WideNetwork;
  readonly target: CountingTarget;
  /** Reaches the API of each node without delay, even if its region is cut off. */
  readonly cluster: TestCluster;
  /** Starts all nodes, and waits until they have formed a cluster. */
  readonly start: (flags?: Readonly<Record<string, string>>) => Promise<void>;
  /** Returns the URL at which programs in the regions reach the node's API. */
  readonly urlOf: (id: string) => string;
  /** Runs a command of tutti in a region. */
  readonly tuttiIn: (region: string, args: readonly string[]) => Promise<Ended>;
  readonly stop: () => Promise<void>;
}

/** Sets up regions, a target and a cluster whose nodes trust the target. No node runs yet. @throws Unavailable */
export async function prepareDistantCluster({
  roundTrips = threeContinents,
  nodes = { us: 'us', eu: 'eu', asia: 'asia' },
  targetRegion = 'us',
  responseMs = 50,
}: Layout = {}): Promise<DistantCluster> {
  const network = await WideNetwork.open(roundTrips);
  const target = await startTarget(network, targetRegion, responseMs);
  const ports = await freePorts(Object.keys(nodes).length);
  const environment: Record<string, string> = {};
  const members = Object.entries(nodes).map(async ([id, region], index) => {
    const port = ports[index]!;
    await network.expose(region, port);
    const flags = { region, 'health-addr': `0.0.0.0:${port}` };
    const machine = { command: network.in(region), flags, environment };
    return { id, raft: `${network.address(region, index + 1)}:7000`, api: `127.0.0.1:${port}`, machine };
  });
  const cluster = new TestCluster(await Promise.all(members));
  const trust = { NODE_EXTRA_CA_CERTS: join(cluster.directory, 'authority.pem') };
  writeFileSync(trust.NODE_EXTRA_CA_CERTS, target.authority);
  Object.assign(environment, trust, { CLUSTER_INSECURE: 'true' });
  return {
    network,
    target,
    cluster,
    async start(flags) {
      for (const { id } of cluster.members) cluster.startNode(id, flags);
      await cluster.formed();
    },
    urlOf: (id) => `http://${cluster.member(id).api.replace('127.0.0.1', network.address(nodes[id]!))}`,
    tuttiIn(region, args) {
      const [program, ...rest] = network.in(region);
      return run(program, [...rest, tuttiPath, ...args], trust);
    },
    async stop() {
      await Promise.all([cluster.stop(), target.stop()]);
      await network.close();
    },
  };
}

/** Prepares a distant cluster that ends with the test, or skips the test. A failure prints the nodes' last lines. */
export async function distantClusterForTest(context: TestContext, layout?: Layout): Promise<DistantCluster> {
  const distant = await availableOrSkip(context, () => prepareDistantCluster(layout));
  context.onTestFinished(({ task }) => {
    if (task.result?.state === 'fail') process.stderr.write(`${task.name}\n${distant.cluster.processes.lastWords()}\n`);
    return distant.stop();
  });
  return distant;
}
