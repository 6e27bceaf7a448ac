import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Processes } from '../../scripts/lib/processes.ts';
import { waitFor } from '../../scripts/lib/wait-for.ts';
import { need, type Principal } from './cloud/iam/principal.ts';
import { endWithUs } from './end-with-us.ts';
import { findDebianProgram } from './find-program.ts';
import { freePorts } from './ports.ts';
import { remoteWrite } from './remote-write.ts';

export const monitoringHost = 'monitoring.googleapis.com';

type Labels = Readonly<Record<string, string>>;

interface Sample {
  readonly labels: Labels;
  readonly unixMs: number;
  readonly value: number;
}

const route = /^\/v1\/projects\/([^/]+)\/location\/global\/prometheus(\/api\/v1\/query(?:_range)?)$/;
/** The delays that Google's lists of metrics state, by the beginning of a name. */
const statedDelaysMs = { run_googleapis_com: 120_000, cloudsql_googleapis_com: 165_000 };
const statusNames = {
  401: 'UNAUTHENTICATED',
  403: 'PERMISSION_DENIED',
  404: 'NOT_FOUND',
  429: 'RESOURCE_EXHAUSTED',
  503: 'UNAVAILABLE',
} as const;

/**
 * Cloud Monitoring's API for PromQL, in front of a real Prometheus that gets each sample only after Google's delay. It
 * cannot show where Google's PromQL differs. Every project sees all samples, as in a shared metrics scope.
 */
export class CloudMonitoring {
  /** Returns the owner of a token with its roles in a project, or null for an unknown token. */
  callerOf: (token: string, project: string) => Principal | null = () => null;
  unixMs: () => number = Date.now;
  /** Replaces the stated delays. */
  delayMs: number | null = null;
  /** The projects in which the API is not enabled. */
  readonly disabledIn = new Set<string>();
  /** The next requests get these statuses. */
  readonly outages: (429 | 503)[] = [];
  readonly requests: { readonly caller: string | null; readonly status: number }[] = [];
  readonly close: () => Promise<void>;
  readonly #url: string;
  #hidden: readonly Sample[] = [];
  #written: Promise<void> = Promise.resolve();

  private constructor(url: string, close: () => Promise<void>) {
    this.#url = url;
    this.close = close;
  }

  /** @throws Unavailable */
  static async start(): Promise<CloudMonitoring> {
    const program = await findDebianProgram('prometheus', 'prometheus');
    const folder = mkdtempSync(join(tmpdir(), 'tutti-monitoring-'));
    const processes = new Processes(folder);
    const address = `127.0.0.1:${(await freePorts(1))[0]!}`;
    writeFileSync(join(folder, 'config'), '{}');
    const flags = [`--config.file=${folder}/config`, `--storage.tsdb.path=${folder}/data`];
    const listening = [`--web.listen-address=${address}`, '--web.enable-remote-write-receiver'];
    endWithUs(processes.start('prometheus', [program, ...flags, ...listening]));
    const isReady = async (): Promise<boolean> => (await fetch(`http://${address}/-/ready`)).ok;
    await waitFor('Prometheus to start', 120_000, isReady, processes.firstDead);
    return new CloudMonitoring(`http://${address}`, async () => {
      await processes.kill('prometheus', 'SIGKILL');
      rmSync(folder, { recursive: true });
    });
  }

  /** Takes a sample. Those of one series must come in order, and all must lie within an hour. */
  sample(name: string, labels: Labels, unixMs: number, value: number): void {
    this.#hidden = [...this.#hidden, { labels: { __name__: name, ...labels }, unixMs, value }];
  }

  readonly handle = (request: IncomingMessage, response: ServerResponse): void => {
    const url = new URL(request.url!, `https://${monitoringHost}`);
    const [, project = '', path] = route.exec(url.pathname) ?? [];
    const token = /^Bearer (.+)$/.exec(request.headers.authorization ?? '')?.[1];
    const caller = token === undefined ? null : this.callerOf(token, project);
    void this.#answer(caller, project, path, url.searchParams)
      .catch((error: unknown): Answer => [500, JSON.stringify({ error: { code: 500, message: String(error) } })])
      .then(([status, body]) => {
        this.requests.push({ caller: caller?.name ?? null, status });
        response.writeHead(status, { 'content-type': 'application/json' }).end(body);
      });
  };

  async #answer(
    caller: Principal | null,
    project: string,
    path: string | undefined,
    parameters: URLSearchParams,
  ): Promise<Answer> {
    if (path === undefined) return refusal(404, 'Method not found.');
    if (caller === null) return refusal(401, 'Request had invalid authentication credentials.');
    if (this.disabledIn.has(project))
      return refusal(403, `Cloud Monitoring API has not been used in project ${project} before or it is disabled.`, {
        details: [{ '@type': 'type.googleapis.com/google.rpc.ErrorInfo', reason: 'SERVICE_DISABLED' }],
      });
    if (caller.refusal(need('monitoring.timeSeries', 'list')) !== null)
      return refusal(403, 'Permission monitoring.timeSeries.list denied (or the resource may not exist).');
    const outage = this.outages.shift();
    if (outage !== undefined)
      return refusal(outage, outage === 429 ? 'Quota exceeded.' : 'The service is currently unavailable.');
    const selectors = parameters.get('query')?.match(/run_googleapis_com:container_\w+(\{[^}]*\})?/g) ?? [];
    if (selectors.some((selector) => !selector.includes('monitored_resource='))) {
      const error = "must specify a label matcher on the 'monitored_resource' label";
      return [400, JSON.stringify({ status: 'error', errorType: 'bad_data', error })];
    }
    await (this.#written = this.#written.then(() => this.#writeVisible()));
    // The Prometheus behind this has the machine's clock, and a test may have another.
    if (!parameters.has('time')) parameters.set('time', String(this.unixMs() / 1_000));
    const response = await fetch(`${this.#url}${path}?${parameters.toString()}`);
    return [response.status, await response.text()];
  }

  async #writeVisible(): Promise<void> {
    const nowMs = this.unixMs();
    const statedMs = ({ labels }: Sample): number =>
      Object.entries(statedDelaysMs).find(([prefix]) => labels.__name__!.startsWith(prefix))![1];
    const isVisible = (sample: Sample): boolean => sample.unixMs + (this.delayMs ?? statedMs(sample)) <= nowMs;
    const visible = this.#hidden.filter(isVisible);
    if (visible.length === 0) return;
    this.#hidden = this.#hidden.filter((sample) => !isVisible(sample));
    await remoteWrite(
      this.#url,
      visible.map(({ labels, unixMs, value }) => ({ labels, samples: [[unixMs, value]] })),
    );
  }
}

type Answer = readonly [status: number, body: string];

const refusal = (code: keyof typeof statusNames, message: string, more: object = {}): Answer => [
  code,
  JSON.stringify({ error: { code, message, status: statusNames[code], ...more } }),
];
