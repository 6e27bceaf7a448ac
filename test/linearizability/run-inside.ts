// Runs one episode in the namespaces that run.ts has created: five nodes, the clients and the faults. Leaves its
// history and summary.json in the given directory. Whether the history is linearizable is judged outside.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { Episode } from './episode.ts';

const text = { type: 'string' } as const;
const { values } = parseArgs({
  options: { seconds: text, seed: text, directory: text, transport: text, faults: text, broken: text },
  strict: true,
});
const { directory = '', transport = 'grpc', faults = '', broken = null } = values;

// The process outside holds the other end. However it ends, this process then ends too, and with this first process of
// the namespace all others do.
process.stdin.on('close', () => process.exit(1)).resume();

const seed = Number(values.seed);
const episode = new Episode({
  // Voters that have promised a lease elect no leader early, so half of the runs have no leases, like tutti's own
  // nodes.
  directory,
  transport,
  broken,
  seed,
  leases: seed % 2 === 1,
  seconds: Number(values.seconds),
  faults: faults.split(','),
});
const summary = await episode.run();
writeFileSync(join(directory, 'summary.json'), JSON.stringify(summary));
process.exit(0);
