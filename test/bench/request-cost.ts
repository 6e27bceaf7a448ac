// Compares the processor time that a request costs in this clone and in a commit, in about ten minutes:
//   scripts/with-node test/bench/request-cost.ts COMMIT [fixed|rows|journey|text|expression|even|random|instances|split]... [--seconds 8] [--rounds 3]
// Both versions run at the same time on one core, so that a machine whose speed drifts affects them alike. Their sites
// share another core, and count the requests. Needs Linux, Go and openssl.
// For `random`, the commit sends even arrivals. For `instances` and `split`, the site names three instances, and the plan of
// `split` has a split by a value too, which the commit's lacks.
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { waitFor } from '../../scripts/lib/wait-for.ts';
import { endWithUs, exitOnSignals } from '../support/end-with-us.ts';
import { median } from '../support/quantile.ts';
import { findCommit } from '../support/releases.ts';
import { journey } from './site-runs/loads.ts';
import { cpuMsOfTree } from './site-runs/measure.ts';
import { directory } from './site-runs/package.ts';
import { startSite } from './site-runs/sites.ts';
import { missedTargets } from './targets.ts';

const { values: options, positionals } = parseArgs({
  allowPositionals: true,
  options: { seconds: { type: 'string', default: '8' }, rounds: { type: 'string', default: '3' } },
});
const [seconds, rounds] = [Number(options.seconds), Number(options.rounds)];
/** Node.js compiles code by how often it has run, so a slow machine needs more time for that. */
const warmUpRequests = 100_000;
const maxWarmUpSeconds = 300;

const [logIn, listOrders] = journey.steps!;
const checking = (assertion: object) => ({ steps: [logIn!, { ...listOrders, assertions: [assertion] }] });

const atRate = { steps: [{ request: { method: 'GET', path: '/' } }], load: { model: 'rps', target: 4_000 } };

const rows = {
  data: { item: { rows: Array.from({ length: 90 }, (_, at) => ({ name: `product-${at}` })) } },
  steps: [{ request: { method: 'GET', path: '/', headers: { 'X-Product': '${item.name}' } } }],
};

/** With fewer than 100 rows and users, tutti never stops comparing the requests, which is the costliest case. */
const plans: Readonly<
  Record<string, { readonly steps: readonly object[] } & Partial<Record<'data' | 'load' | 'splitBy', object>>>
> = {
  fixed: { steps: [{ request: { method: 'GET', path: '/' } }] },
  rows,
  journey: { steps: journey.steps! },
  text: checking({ type: 'bodyContains', text: 'shipped' }),
  expression: checking({ type: 'expression', expect: 'response.json.items[0].status == "shipped"' }),
  even: atRate,
  random: { ...atRate, load: { ...atRate.load, arrivals: 'random' } },
  instances: { steps: atRate.steps },
  split: { ...rows, splitBy: { product: '${item.name}' } },
};
/** The plans that the commit runs instead, and that may therefore cost a tenth more. */
const without: Readonly<Record<string, string>> = { random: 'even', split: 'rows' };

async function start(program: string, name: string, site: Awaited<ReturnType<typeof startSite>>) {
  const { steps, data, splitBy, load = { model: 'concurrent' } } = plans[name]!;
  const file = join(directory, `plan-${site.pid}.json`);
  const config = {
    baseUrl: site.url,
    duration: maxWarmUpSeconds + seconds + 60,
    workers: 50,
    skipTlsVerify: true,
    splitBy,
  };
  writeFileSync(file, JSON.stringify({ version: '1.0', config, load, data, scenarios: [{ name, steps }] }));
  const command = [program, 'run', file, '--quiet', '--no-history', '--metrics-addr', 'none'];
  const child = endWithUs(
    spawn('taskset', ['--cpu-list', '1', ...command], { stdio: ['ignore', 'ignore', 'inherit'] }),
  );
  const exited = once(child, 'exit');
  if (typeof (await Promise.race([site.firstRequestMs(), exited])) !== 'number')
    throw new Error(`${program} sent no request`);
  return {
    sample: async () => ({ requests: (await site.counts()).requests, cpuMs: cpuMsOfTree(child.pid!) }),
    async stop() {
      child.kill('SIGTERM');
      await exited;
      await site.stop();
    },
  };
}

/** Returns the microseconds per request of each program. */
async function costsOf(programs: readonly string[], name: string): Promise<readonly number[]> {
  const load = { seconds, isSecure: true, siteFlags: name === 'instances' || name === 'split' ? ['-instances=3'] : [] };
  const sites = [await startSite(load), await startSite(load)];
  const planNames = [without[name] ?? name, name];
  const runs = await Promise.all(programs.map((program, at) => start(program, planNames[at]!, sites[at]!)));
  const sampleAfter = (wait: number) => sleep(wait * 1_000).then(() => Promise.all(runs.map((run) => run.sample())));
  const from = await waitFor('the warm-up', maxWarmUpSeconds * 1_000, async () => {
    const samples = await sampleAfter(1);
    return samples.every(({ requests }) => requests >= warmUpRequests) && samples;
  });
  const to = await sampleAfter(seconds);
  await Promise.all(runs.map((run) => run.stop()));
  return to.map(({ cpuMs, requests }, at) => ((cpuMs - from[at]!.cpuMs) * 1_000) / (requests - from[at]!.requests));
}

const [named, ...names] = positionals;
if (named === undefined || !names.every((name) => name in plans))
  throw new Error(`usage: request-cost.ts COMMIT [${Object.keys(plans).join('|')}]...`);
exitOnSignals();
const commit = execFileSync('git', ['rev-parse', '--verify', named], { encoding: 'utf8' }).trim();
const programs = [await findCommit(commit), resolve('node/bin/tutti')];
const targets = [];
for (const name of names.length > 0 ? names : Object.keys(plans)) {
  const percents = [];
  for (let round = 0; round < rounds; round++) {
    const [before = NaN, now = NaN] = await costsOf(programs, name);
    process.stderr.write(`${name}: ${before.toFixed(2)} µs before, ${now.toFixed(2)} µs now\n`);
    percents.push((now / before - 1) * 100);
  }
  targets.push({
    what: `${name}: more time per request, in %`,
    is: Number(median(percents).toFixed(1)),
    atMost: name in without ? 10 : 3,
  });
}
process.stdout.write(`${JSON.stringify({ commit, targets, missed: missedTargets(targets) }, null, 2)}\n`);
