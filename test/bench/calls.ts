// Measures the processor time of each command and HTTP route of the installed package, at a usual size and at ten times that:
//   scripts/with-node test/bench/calls.ts [--seed 1] [--rounds 3] [--node VERSION] [--tutti COMMAND] [PART...]
// calls/parts.ts has the parts and the sizes. --tutti names the command of a package that is installed already.
// Prints a table. Ends with 1 if a call fails, or if a command on local files takes over two seconds at the usual size. Needs Linux.
import { once } from 'node:events';
import { mkdirSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { delimiter, join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { outputOf } from '../apps/support/install.ts';
import { Random } from '../simulation/world/random.ts';
import { exitOnSignals } from '../support/end-with-us.ts';
import { drawPlan, drawRows } from './calls/inputs.ts';
import { Meter } from './calls/meter.ts';
import { parts, usualSize } from './calls/parts.ts';
import { endedChildrenMs } from './cpu-time.ts';
import { directory, installPackage, nodeFolder } from './site-runs/package.ts';
import { figure, Tables } from './site-runs/tables.ts';
import { missedTargets, type Target } from './targets.ts';

const localLimitMs = 2_000;

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    seed: { type: 'string', default: '1' },
    rounds: { type: 'string', default: '3' },
    node: { type: 'string' },
    tutti: { type: 'string' },
  },
});
const [seed, rounds] = [Number(values.seed), Number(values.rounds)];
const names = positionals.length > 0 ? positionals : Object.keys(parts);
if (!Number.isInteger(seed) || !Number.isInteger(rounds) || rounds < 1 || names.some((name) => !(name in parts)))
  throw new Error(`--seed and --rounds must be whole numbers, and the parts are ${Object.keys(parts).join(', ')}`);
exitOnSignals();

const program = values.tutti === undefined ? await installPackage() : resolve(values.tutti);
const node = await nodeFolder(values.node);
const site = createServer((request, response) => {
  request.resume();
  response.setHeader('content-type', 'application/json');
  setTimeout(() => response.end('{"items": [{"id": 7}]}'), Math.random() * 40);
});
await once(site.listen(0, '127.0.0.1'), 'listening');
const target = `http://127.0.0.1:${(site.address() as AddressInfo).port}`;

/** The yardstick is taken anew for each part, because the speed of a shared machine changes. */
async function bareStartMs(): Promise<number> {
  const [starts, beforeMs] = [20, endedChildrenMs()];
  for (let each = 0; each < starts; each++) await outputOf([join(node, 'node'), '-e', '0']);
  return (endedChildrenMs() - beforeMs) / starts;
}

async function measure(name: string, times: number): Promise<{ readonly meter: Meter; readonly startMs: number }> {
  const folder = join(directory, `${name}-${times}`);
  mkdirSync(folder);
  process.chdir(folder);
  const random = new Random(seed, `${name} ${times}`);
  const size = { ...usualSize };
  for (const key of Object.keys(size) as (keyof typeof size)[]) size[key] *= times;
  writeFileSync('plan.yaml', drawPlan(random, size.steps, target));
  writeFileSync('users.csv', drawRows(random, size.rows));
  const environment = {
    PATH: node + delimiter + process.env['PATH']!,
    BROWSER: 'none',
    XDG_CACHE_HOME: join(directory, 'cache'),
    XDG_STATE_HOME: join(folder, 'state'),
    HISTORY_MAX_RUNS: String(size.runs),
    HISTORY_MAX_MIB: '10000',
  };
  const meter = new Meter(program, environment, rounds);
  const startMs = await bareStartMs();
  await parts[name]!({ meter, random, size, target });
  return { meter, startMs };
}

const tables = new Tables();
const targets: Target[] = [];
try {
  for (const name of names) {
    const [usual, large] = [await measure(name, 1), await measure(name, 10)];
    for (const [call, ms] of usual.meter.figuresMs) {
      const largeMs = large.meter.figuresMs.get(call)!;
      tables.print({
        call: `\`${call}\``,
        'usual, ms': figure(ms),
        'usual, starts': figure(ms / usual.startMs, 1),
        'tenfold, ms': figure(largeMs),
        'tenfold, starts': figure(largeMs / large.startMs, 1),
      });
      if (usual.meter.local.has(call)) targets.push({ what: call, is: ms, atMost: localLimitMs });
    }
  }
} finally {
  site.close().closeAllConnections();
}
for (const { what, is } of missedTargets(targets)) console.error(`${what} takes ${is} ms, over ${localLimitMs} ms`);
