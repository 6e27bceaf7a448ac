import { parseArgs } from 'node:util';
import { exitCodes } from '../node/src/lib/exit-codes.ts';
import type { RunReport } from '../node/src/load/result/schema/report.ts';
import { demonstrateHealing } from './lib/heal-steps.ts';
import { HealingCluster } from './lib/healing-cluster.ts';
import { takenAddress } from './lib/taken-port.ts';

const usage = `Usage: scripts/heal

Starts \`tutti api-server\` with three nodes on 127.0.0.1, and a load test on them. Meanwhile, it kills two of the nodes with
SIGKILL, waits until they are there again, changes their number to six and back to three, and restarts them one after the
other. Says how long each step took, and what became of the load. Stops everything that it started, also on Ctrl-C.
`;
try {
  const { help } = parseArgs({ options: { help: { type: 'boolean', short: 'h' } } }).values;
  if (help === true) {
    console.log(usage);
    process.exit(0);
  }
} catch (error) {
  console.error(`scripts/heal: ${(error as Error).message}\n\n${usage}`);
  process.exit(exitCodes.invalidInput);
}

const address = '127.0.0.1:7070';
const shopAddress = '127.0.0.1:18080';
const taken = await takenAddress([address, shopAddress]);
if (taken !== null) {
  console.error(`scripts/heal needs ${taken}, which another process is using. Stop that process first.`);
  process.exit(1);
}
const cluster = new HealingCluster(address);
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) {
  process.on(signal, () => void cluster.stop().then(() => process.exit(exitCodes.interrupted)));
}
try {
  const { report } = await demonstrateHealing(cluster, shopAddress, (line) => console.log(line));
  console.log(accountOf(report));
  if (!report.books.balanced) process.exitCode = 1;
} catch (error) {
  console.error(`\nscripts/heal failed: ${error instanceof Error ? error.message : String(error)}`);
  console.error(cluster.processes.lastWords());
  process.exitCode = 1;
} finally {
  await cluster.stop();
}

function accountOf({ books, run }: RunReport): string {
  const { answered, balanced, failed, lost, notFired, planned } = books;
  const seconds = (run.durationMs / 1_000).toFixed(0);
  return (
    `  the load test went on for ${seconds} s. Of ${planned ?? 0} requests, ${answered} were answered and ${failed} failed; ` +
    `${notFired + lost} were not sent or not counted while nodes were missing\n` +
    (balanced ? '  every one of them is accounted for' : '  SOME ARE NOT ACCOUNTED FOR. Please report this.')
  );
}
