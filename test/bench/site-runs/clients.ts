// How each tool sends a load, and what it reports.
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { RunReport } from '../../../node/src/load/result/schema/report.ts';
import { installOnce, outputOf } from '../../apps/support/install.ts';
import { findDebianProgram, findProgram } from '../../support/find-program.ts';
import { goModuleTool } from '../../support/go-module-tool.ts';
import { Unavailable } from '../../support/unavailable.ts';
import type { Load } from './loads.ts';
import { directory } from './package.ts';
import { authority } from './sites.ts';
import { figuresOfVegeta } from './vegeta-results.ts';

export interface Reported {
  readonly p50: number;
  readonly p99: number;
  readonly failed: number;
  readonly verdict?: string;
  readonly latenessP99?: number;
}

export interface Client {
  readonly name: string;
  command(url: string, load: Load): readonly string[] | Promise<readonly string[]>;
  reported?(output: string, load: Load): Promise<Reported>;
}

export const tutti = (name: string, program: string): Client => ({
  name,
  command(baseUrl, { seconds, rate, rampSeconds, users, hasNewConnections, steps, config, code }) {
    const course =
      rampSeconds === undefined
        ? { target: rate }
        : { stages: [rampSeconds, seconds - rampSeconds].map((duration) => ({ target: rate, duration })) };
    const plan = {
      version: '1.0',
      metadata: { name: 'benchmark' },
      config: {
        baseUrl,
        duration: seconds,
        workers: users,
        ...(hasNewConnections && { pool: { maxIdlePerHost: 0 } }),
        ...config,
      },
      ...(code !== undefined && { code: 'code.mjs' }),
      load: rate === undefined ? { model: 'concurrent' } : { model: 'rps', ...course },
      scenarios: [{ name: 'visit', steps: steps ?? [{ name: 'get', request: { method: 'GET', path: '/' } }] }],
    };
    const file = join(directory, 'plan.json');
    writeFileSync(file, JSON.stringify(plan));
    if (code !== undefined) writeFileSync(join(directory, 'code.mjs'), code);
    return [program, 'run', file, '--json', '--quiet', '--no-history', ...(code === undefined ? [] : ['--allow-code'])];
  },
  reported(output) {
    const { totals, verdict, scenarios } = JSON.parse(output) as RunReport;
    const steps = scenarios.flatMap((scenario) => scenario.steps);
    const { p50, p99 } = totals.response;
    return Promise.resolve({
      p50,
      p99,
      failed: steps.reduce((sum, step) => sum + step.extractionsFailed, totals.failedRequests),
      verdict: verdict.kind,
      latenessP99: totals.lateness.p99,
    });
  },
});

export const wrk: Client = {
  name: 'wrk',
  command: async (url, { seconds, users }) => [
    await findDebianProgram('wrk', 'wrk'),
    '-t1',
    `-c${users}`,
    // Its time includes the handshakes.
    `-d${seconds + 1}s`,
    `${url}/`,
  ],
};

export const h2load: Client = {
  name: 'h2load',
  command: async (url, { seconds, users, streams = 1 }) => [
    await findDebianProgram('h2load', 'nghttp2-client'),
    `-c${users! / streams}`,
    `-m${streams}`,
    `-D${seconds}`,
    `${url}/`,
  ],
};

/** Built only for the cases that use it. */
const findVegeta = (): Promise<string> =>
  goModuleTool({
    name: 'vegeta',
    module: 'github.com/tsenart/vegeta/v12',
    version: 'v12.13.0',
    sum: 'h1:J/UiNS3f69MkL0tsRLVUUV8uXXQZxdRUchtS+GYiSFc=',
    versionCommand: null,
  });

/** Without a cap, a vegeta that falls behind opens thousands of connections. This allows for responses of 100 ms. */
const workersFor = (rate: number): number => Math.max(10, Math.ceil(rate / 10));

export const vegeta: Client = {
  name: 'vegeta',
  async command(url, { seconds, isSecure, rate = 0, users, hasNewConnections, path = '/' }) {
    writeFileSync(join(directory, 'targets'), `GET ${url}${path}\n`);
    // With -max-body=0, it still reads and decompresses each body, but does not write it to its results.
    const flags = ['-targets=targets', '-output=results', '-max-body=0', `-duration=${seconds}s`, `-rate=${rate}`];
    const workers = users ?? workersFor(rate);
    flags.push(`-workers=${workers}`, `-max-workers=${workers}`, `-max-connections=${workers}`);
    if (isSecure) flags.push(`-root-certs=${authority}`, '-session-tickets', '-http2=false');
    return [await findVegeta(), 'attack', ...flags, `-keepalive=${hasNewConnections !== true}`];
  },
  async reported(_output, load) {
    const file = join(directory, 'results.csv');
    await outputOf([await findVegeta(), 'encode', '-to=csv', `-output=${file}`, join(directory, 'results')]);
    return figuresOfVegeta(readFileSync(file, 'utf8'), load);
  },
};

const ohaVersion = '1.10.0';

async function findOha(): Promise<string> {
  const installed = await installOnce('oha', ohaVersion, async (folder) => {
    const cargo = await findProgram('cargo');
    if (cargo === null) throw new Unavailable('oha is built from its source: put cargo on the PATH');
    await outputOf([cargo, 'install', 'oha', '--version', ohaVersion, '--locked', '--root', folder]);
  });
  return join(installed, 'bin/oha');
}

interface OhaResult {
  readonly latencyPercentiles: Readonly<Record<'p50' | 'p99', number>>;
  readonly statusCodeDistribution: Readonly<Record<string, number>>;
  readonly errorDistribution: Readonly<Record<string, number>>;
}

/** Runs only at a rate. It asks for compressed responses, but does not decompress them. */
export const oha: Client = {
  name: 'oha',
  async command(url, { seconds, rate = 0, path = '/' }) {
    const load = ['-q', `${rate}`, '-z', `${seconds}s`, '-c', `${workersFor(rate)}`, '--latency-correction'];
    const output = ['--no-tui', '--output-format', 'json', '--wait-ongoing-requests-after-deadline'];
    // oha refuses the site's self-signed certificate even as an authority.
    return [await findOha(), ...load, ...output, '--insecure', `${url}${path}`];
  },
  reported(output) {
    const { latencyPercentiles, statusCodeDistribution, errorDistribution } = JSON.parse(output) as OhaResult;
    const failures = Object.entries({ ...statusCodeDistribution, ...errorDistribution }).filter(
      ([kind]) => kind !== '200',
    );
    return Promise.resolve({
      p50: latencyPercentiles.p50 * 1_000,
      p99: latencyPercentiles.p99 * 1_000,
      failed: failures.reduce((sum, [, count]) => sum + count, 0),
    });
  },
};
