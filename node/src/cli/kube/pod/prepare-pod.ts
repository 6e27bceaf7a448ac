import { randomInt } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { hostname } from 'node:os';
import { setTimeout as delay } from 'node:timers/promises';
import { TuttiError } from '../../../lib/errors.ts';
import { printNote } from '../../output.ts';
import { FileExchange } from './file-exchange.ts';
import { folders, type PodSetup, ports, setupVariable } from './layout.ts';

const askEveryMs = 300;
const reportEveryMs = 15_000;

/**
 * Runs in a pod before its node: sets the node's id, address and region in `environment`, and waits for the plan's large files.
 * Rejects with NOT_SET_UP outside a pod of `tutti kube run`.
 */
export async function preparePod(environment: NodeJS.ProcessEnv): Promise<void> {
  const { [setupVariable]: setup, TUTTI_ZONE: zone = '', TUTTI_REGION: region = '' } = environment;
  if (setup === undefined) throw new TuttiError('NOT_SET_UP', 'only the pods of tutti kube run use this command');
  const { hosts, regions, largeFiles } = JSON.parse(setup) as PodSetup;
  environment.CLUSTER_NODE_ID = hostname();
  environment.CLUSTER_SELF_ADDR = `${hosts.find((host) => host.startsWith(`${hostname()}.`))!}:${ports.raft}`;
  // Most clusters lie within one region, so the zone says more, unless the plan sends load by region.
  environment.CLUSTER_REGION = regions.includes(region) ? region : zone || region;
  if (largeFiles.length === 0) return;
  const read = (name: string): string => readFileSync(`${folders.secret}/${name}`, 'utf8');
  const keys = { ca: read('ca'), cert: read('cert'), key: read('key') };
  const exchange = new FileExchange(folders.largeFiles, largeFiles, { ...keys, servername: hostname() });
  await exchange.listen({ host: '0.0.0.0', port: ports.files });
  let reportedMs = performance.now();
  for (const file of largeFiles) {
    while (!exchange.has(file)) {
      // Each pod that has the file passes it on, so the copies double.
      const host = hosts[randomInt(hosts.length)]!;
      await exchange.fetch(file, { host, port: ports.files }).catch((thrown: unknown) => {
        if (performance.now() - reportedMs >= reportEveryMs) {
          printNote(`waiting for ${file.path}; ${host}: ${(thrown as Error).message}`);
          reportedMs = performance.now();
        }
        return delay(askEveryMs);
      });
    }
  }
}
