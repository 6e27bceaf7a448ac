// Tests whether examples/key-value stays linearizable, as real processes, under all kinds of faults.
//   node test/linearizability/run.ts [--seconds 120] [--seed N] [--transport grpc|tcp] [--faults "kill,pause"]
//     [--keep DIRECTORY]
// It runs longer if not every kind of fault, or each of the given ones, has had its turn by then. It prints its
// progress, and at the end one line of JSON on standard output.
// Exit code 1: not linearizable, or another problem; history, logs and pictures are kept, and the command to repeat the
// run is printed. Exit code 2: this machine cannot run it, or invalid flags.
import { parseArgs } from 'node:util';
import { Unavailable } from '../support/unavailable.ts';
import { nemeses } from './nemeses/all.ts';
import { Runner } from './runner.ts';
import type { RunOptions } from './runner.ts';

/**
 * The clients' sets only grow. At the rate of their writes, the store cannot be full before that (maxStoredBytes in
 * store.ts).
 */
const maxSeconds = 10_800;

const kinds = nemeses.map(({ kind }) => kind);
const usage =
  'node test/linearizability/run.ts [--seconds 120] [--seed N] [--transport grpc|tcp] [--faults "KIND,..."] ' +
  `[--keep DIRECTORY], where KIND is ${kinds.join(', ')}`;

function readOptions(): RunOptions {
  const text = { type: 'string' } as const;
  const { values } = parseArgs({
    options: { seconds: text, seed: text, transport: text, faults: text, keep: text, broken: text },
  });
  const { transport = 'grpc', keep = null, broken = null } = values;
  const seconds = Number(values.seconds ?? 120);
  const seed = Number(values.seed ?? Date.now() % 1_000_000);
  if (!(seconds > 0) || !Number.isSafeInteger(seed)) throw new TypeError('--seconds and --seed must be numbers');
  if (seconds > maxSeconds)
    throw new TypeError(`--seconds must be at most ${maxSeconds}; for more, run it again with another seed`);
  if (transport !== 'grpc' && transport !== 'tcp') throw new TypeError('--transport must be grpc or tcp');
  // A store that is broken on purpose, to check that the checker refuses its history.
  if (broken !== null && broken !== 'stale-reads') throw new TypeError('--broken must be stale-reads');
  const faults = values.faults?.split(',') ?? kinds;
  const strange = faults.find((kind) => !kinds.includes(kind));
  if (strange !== undefined) throw new TypeError(`--faults: there is no "${strange}"`);
  return { seconds, seed, transport, faults, keep, broken };
}

/** Reports why the test cannot run. All other errors are bugs in this program. */
function refuse(error: unknown): never {
  if (error instanceof Unavailable) process.stderr.write(`${error.message}\n`);
  // Thrown by parseArgs, too.
  else if (error instanceof TypeError) process.stderr.write(`${error.message}\nusage: ${usage}\n`);
  else throw error;
  process.exit(2);
}

const open = async (): Promise<Runner> => Runner.open(readOptions());
const runner = await open().catch(refuse);
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.on(signal, () => runner.interrupt());
const result = await runner.run();
if (result !== null) process.stdout.write(`${JSON.stringify(result)}\n`);
process.exitCode = result === null ? 130 : result.verdict === 'linearizable' ? 0 : 1;
