// How each tool sends a load, and what it reports.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { RunReport } from '../../../node/src/load/result/schema/report.ts';
import { condaProgram, outputOf } from '../../apps/support/install.ts';
import { findDebianProgram } from '../../support/find-program.ts';
import { goModuleTool } from '../../support/go-module-tool.ts';
import type { Load } from './loads.ts';
import { directory } from './package.ts';
import { authority } from './sites.ts';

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
  reported?(output: string): Promise<Reported>;
}

export const tutti = (name: string, program: string): Client => ({
  name,
  command(baseUrl, { seconds, rate, users, hasNewConnections, steps, config }) {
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
      load: rate === undefined ? { model: 'concurrent' } : { model: 'rps', target: rate },
      scenarios: [{ name: 'visit', steps: steps ?? [{ name: 'get', request: { method: 'GET', path: '/' } }] }],
    };
    const file = join(directory, 'plan.json');
    writeFileSync(file, JSON.stringify(plan));
    return [program, 'run', file, '--json', '--quiet', '--no-history'];
  },
  reported(output) {
    const { totals, verdict } = JSON.parse(output) as RunReport;
    const { p50, p99 } = totals.response;
    return Promise.resolve({
      p50,
      p99,
      failed: totals.failedRequests,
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

export const findK6 = (): Promise<string> => condaProgram('k6', 'k6=1.2.3');

export const k6: Client = {
  name: 'k6',
  async command(
    url,
    { seconds, rate, users, delayMs = 0, hasNewConnections, script = 'http.get(url);', scriptHead = '' },
  ) {
    const duration = `${seconds}s`;
    // k6 drops an arrival for which it has no user ready, so it gets twice as many as the response time needs.
    const preAllocatedVUs = Math.max(10, Math.ceil((2 * (rate ?? 0) * delayMs) / 1_000));
    const visit =
      rate === undefined
        ? { executor: 'constant-vus', vus: users, duration }
        : { executor: 'constant-arrival-rate', rate, duration, preAllocatedVUs, maxVUs: 10 * preAllocatedVUs };
    const options = { scenarios: { visit }, noConnectionReuse: hasNewConnections, summaryTrendStats: ['med', 'p(99)'] };
    writeFileSync(
      join(directory, 'script.js'),
      `import http from 'k6/http';
import { check } from 'k6';
${scriptHead}
const url = '${url}';
export const options = ${JSON.stringify(options)};
export const handleSummary = ({ metrics }) => ({ stdout: JSON.stringify(metrics) });
export default function () { ${script} }`,
    );
    const flags = ['--quiet', '--no-usage-report', '--address=', '--log-output=none'];
    return ['env', `SSL_CERT_FILE=${authority}`, await findK6(), 'run', ...flags, 'script.js'];
  },
  reported(output) {
    const metrics = JSON.parse(output) as Record<string, { readonly values: Record<string, number> } | undefined>;
    const value = (metric: string, name: string): number => metrics[metric]?.values[name] ?? 0;
    return Promise.resolve({
      p50: value('http_req_duration', 'med'),
      p99: value('http_req_duration', 'p(99)'),
      // This metric "passes" when a request fails.
      failed: value('http_req_failed', 'passes') + value('checks', 'fails'),
    });
  },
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

export const vegeta: Client = {
  name: 'vegeta',
  async command(url, { seconds, isSecure, rate, users, hasNewConnections }) {
    writeFileSync(join(directory, 'targets'), `GET ${url}/\n`);
    const flags = ['-targets=targets', '-output=results', `-duration=${seconds}s`, `-rate=${rate ?? 0}`];
    if (users !== undefined) flags.push(`-workers=${users}`, `-max-workers=${users}`);
    if (isSecure) flags.push(`-root-certs=${authority}`);
    return [await findVegeta(), 'attack', ...flags, `-keepalive=${hasNewConnections !== true}`];
  },
  async reported() {
    const stdout = await outputOf([await findVegeta(), 'report', '-type=json', join(directory, 'results')]);
    const { latencies, requests, success } = JSON.parse(stdout) as {
      readonly latencies: Record<'50th' | '99th', number>;
      readonly requests: number;
      readonly success: number;
    };
    return { p50: latencies['50th'] / 1e6, p99: latencies['99th'] / 1e6, failed: Math.round(requests * (1 - success)) };
  },
};
