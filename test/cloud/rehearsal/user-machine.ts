import { strict as assert } from 'node:assert';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import { createServer as createSecureServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { delimiter, join } from 'node:path';
import { exitCodes } from '../../../node/src/lib/exit-codes.ts';
import { FakeGoogleCloud } from '../../support/cloud/fake-google-cloud.ts';
import { type Need, need } from '../../support/cloud/iam/principal.ts';
import { needsOfRequest } from '../../support/cloud/iam/requests.ts';
import { machineOf, poolOf } from '../engine/mirror.ts';
import type { Workspace } from '../engine/workspace.ts';
import { gcloudSettings } from '../proof/gcloud-parser.ts';
import { providerToken } from '../provider/provider.ts';
import type { Resource } from '../provider/fake-project.ts';
import { textOf, textsAt } from '../provider/values.ts';
import { forward, refuse } from './google/google-apis.ts';
import type { SimulatedCloud } from './simulated-cloud.ts';

/** The APIs that a user enables before the first command. */
const firstApis = ['serviceusage.googleapis.com', 'cloudresourcemanager.googleapis.com'];
/** What `gcloud compute ssh --tunnel-through-iap` and `gcloud run services proxy` need. */
const toTunnel = [
  need('compute.instances', 'get osLogin'),
  need('compute.projects', 'get'),
  need('iam.serviceAccounts', 'actAs'),
  need('iap.tunnelInstances', 'accessViaIAP'),
];
const toProxy = [need('run.services', 'get'), need('run.routes', 'invoke')];
const urlOf = (server: Server): string => `http://127.0.0.1:${(server.address() as AddressInfo).port}`;

/** Returns what a request to Cloud Storage needs if only gcloud sends it, or else null. */
function needsOfGcloud(request: string): readonly Need[] | null {
  const bucket = /^GET .*\/(b\/[^/]+)\/storageLayout\?/.exec(request)?.[1];
  if (bucket !== undefined) return [need('storage.objects', 'list', bucket)];
  // A resumable upload is authorized when it begins.
  return /^PUT .*&upload_id=/.test(request) ? [] : null;
}

/** A command that has been started. */
export interface Started {
  readonly output: { stdout: string; stderr: string };
  readonly hasEnded: () => boolean;
  /** Resolves with the exit code. */
  readonly ended: Promise<number | null>;
  /** Sends a signal to all of its processes, as a terminal does. */
  readonly signal: (name: NodeJS.Signals) => void;
}

/**
 * Runs commands as a user of the simulated cloud does: with a login, gcloud, Pulumi and this machine's own Node.js on the
 * PATH, and with APIs of Google that show the simulated resources and check the roles of the project's user. The caller
 * must close it.
 */
export class UserMachine {
  readonly google: FakeGoogleCloud;
  readonly home: string;
  readonly #world: SimulatedCloud;
  /** Tells gcloud where the machines and the relay are at the moment. */
  readonly #directory: Server;
  readonly #storage = createServer((request, response) => this.#askStorage(request, response));
  /** For the Pulumi program, which sends the provider's token only over TLS. */
  readonly #secureStorage: Server;
  readonly #knownNetworks = new Set<string>();

  private constructor(world: SimulatedCloud, google: FakeGoogleCloud) {
    this.#world = world;
    this.google = google;
    this.home = join(world.sandbox.directory, 'user');
    const read = (name: string): Buffer => readFileSync(join(world.sandbox.directory, name));
    this.#secureStorage = createSecureServer(
      { key: read('google.key'), cert: read('google.pem') },
      (request, response) =>
        request.headers.authorization === `Bearer ${providerToken}`
          ? this.#askStorage(request, response)
          : refuse(response, 401, 'Invalid Credentials'),
    );
    this.#directory = createServer(({ url = '' }, response) => {
      try {
        const refusal = world.sandbox.project.user.refusal(...(url === '/' ? toProxy : toTunnel));
        if (refusal !== null) throw new Error(refusal);
        response.end(url === '/' ? world.relayUrl : String(world.machines.get(url.slice(1)).pid));
      } catch (error) {
        response.writeHead(404).end(String(error));
      }
    });
  }

  /** `realGcloud` is the command that runs `gcloud storage`. The other commands of gcloud are fakes. */
  static async open(world: SimulatedCloud, realGcloud: readonly string[] = ['false']): Promise<UserMachine> {
    const google = await FakeGoogleCloud.start();
    const user = new UserMachine(world, google);
    for (const server of [user.#directory, user.#storage, user.#secureStorage])
      await once(server.listen(0, '127.0.0.1'), 'listening');
    mkdirSync(join(user.home, 'bin'), { recursive: true });
    const gcloud = `#!/bin/sh
[ "$1" != storage ] || exec ${realGcloud.join(' ')} "$@"
[ "$1" = auth ] || exec ${process.execPath} ${join(import.meta.dirname, 'gcloud.ts')} "$@"\n`;
    writeFileSync(join(user.home, 'bin/gcloud'), gcloud, { mode: 0o755 });
    google.requiresEnabledApis = true;
    google.onRequest = () => user.#showResources();
    google.serialPortOf = (name) => world.machines.get(name).output;
    google.onMachine = ({ name }, verb) => world.machines.get(name)[verb === 'stop' ? 'stop' : 'start']();
    return user;
  }

  /** Where and how this user runs plain `pulumi`. */
  get workspace(): Workspace {
    const { directory, workspace } = this.#world.sandbox;
    const environment = {
      ...workspace.environment,
      ...this.#environment(),
      GOOGLE_STORAGE_CUSTOM_ENDPOINT: `${urlOf(this.#secureStorage).replace('http', 'https')}/storage/v1/`,
      NODE_EXTRA_CA_CERTS: join(directory, 'ca.pem'),
    };
    return { folder: workspace.folder, environment };
  }

  async close(): Promise<void> {
    this.#directory.close();
    this.#storage.close();
    this.#secureStorage.close();
    await this.google.stop();
  }

  /** Starts a program in the home folder. `environment` comes on top of the user's own. */
  start([program, ...args]: readonly string[], environment: Readonly<Record<string, string>> = {}): Started {
    const child = spawn(program!, args, {
      cwd: this.home,
      env: {
        ...this.#environment(),
        ...environment,
      },
      stdio: ['ignore', 'pipe', 'pipe'],
      detached: true,
    });
    const output = { stdout: '', stderr: '' };
    for (const name of ['stdout', 'stderr'] as const)
      child[name].setEncoding('utf8').on('data', (text: string) => (output[name] += text));
    return {
      output,
      hasEnded: () => child.exitCode !== null || child.signalCode !== null,
      ended: once(child, 'close').then(([code]) => code as number | null),
      signal: (name) => void process.kill(-child.pid!, name),
    };
  }

  /** Starts commands of the manual in a shell, and agrees to whatever Pulumi asks. */
  type(commands: string, folder = this.workspace.folder): Started {
    const environment = { ...this.workspace.environment, PULUMI_SKIP_CONFIRMATIONS: 'true' };
    return this.start(['sh', '-ec', `cd '${folder}'\n${commands}`], environment);
  }

  /** Returns the standard output of a command. Rejects with all output if the exit code is not one of these. */
  static async outputOf({ ended, output }: Started, codes: readonly number[] = [exitCodes.ok]): Promise<string> {
    const code = await ended;
    assert.ok(codes.includes(code ?? -1), `exit code ${code}:\n${output.stdout}${output.stderr}`);
    return output.stdout;
  }

  #environment(): Readonly<Record<string, string>> {
    const { google, home } = this;
    const { PULUMI_BACKEND_URL: _, PULUMI_CONFIG_PASSPHRASE: __, ...tools } = this.#world.sandbox.workspace.environment;
    return {
      ...tools,
      ...google.environment,
      GCE_METADATA_HOST: new URL(google.url).host,
      GOOGLE_STORAGE_CUSTOM_ENDPOINT: `${urlOf(this.#storage)}/storage/v1/`,
      REHEARSAL_DIRECTORY: urlOf(this.#directory),
      HOME: home,
      USER: 'user',
      TMPDIR: home,
      PATH: [join(home, 'bin'), tools.PATH ?? ''].join(delimiter),
      ...gcloudSettings,
      CLOUDSDK_AUTH_DISABLE_CREDENTIALS: 'true',
      CLOUDSDK_API_ENDPOINT_OVERRIDES_STORAGE: `${urlOf(this.#storage)}/storage/v1/`,
    };
  }

  #askStorage(request: IncomingMessage, response: ServerResponse): void {
    const { sandbox, store } = this.#world;
    const what = `${request.method!} ${request.url!}`;
    const needs =
      needsOfGcloud(what) ?? needsOfRequest(request.method!, 'storage', new URL(request.url!, store.endpoint));
    const refusal = needs === null ? 'the rehearsal does not know it' : sandbox.project.user.refusal(...needs);
    if (refusal === null) return forward(request, response, Number(new URL(store.endpoint).port));
    this.google.denied.push(`${what}: ${refusal}`);
    refuse(response, 403, refusal);
  }

  #showResources(): void {
    const { google } = this;
    const { cloudRun, machines, sandbox } = this.#world;
    const all = (kind: string): readonly Resource[] =>
      sandbox.project.resources.filter(({ type }) => type.endsWith(`:${kind}`));
    const placed = ({ inputs }: Resource): (typeof google.disks)[number] => ({
      name: textOf(inputs, 'name'),
      zone: textOf(inputs, 'zone'),
      labels: inputs.labels as Record<string, string>,
    });
    google.user = sandbox.project.user;
    google.enabled = [...firstApis, ...all('Service').flatMap(({ inputs }) => textsAt(inputs, 'service'))];
    const instances = all('Instance')
      .map(machineOf)
      .filter(({ name }) => machines.names.includes(name));
    const listed = instances.map((one) => {
      const { startedAt, status } = machines.get(one.name);
      return { ...one, status, lastStartTimestamp: startedAt };
    });
    google.machines.splice(0, Infinity, ...listed);
    if (instances.some(({ name }) => machines.get(name).isAsleep))
      google.lastOperation = 'compute.instances.guestTerminate';
    google.disks.splice(0, Infinity, ...all('Disk').map(placed));
    google.pools = all('WorkerPool').map((pool) => ({
      ...poolOf(pool),
      scaling: { manualInstanceCount: Number(cloudRun.pools.includes(textOf(pool.inputs, 'name'))) },
    }));
    for (const { inputs } of all('SecretVersion'))
      google.secrets.set(textOf(inputs, 'secret'), [textOf(inputs, 'secretData')]);
    google.areSubnetsInUse = sandbox.project.held.size > 0;
    // From then on, it is up to the commands whether Google's API shows a network.
    for (const name of all('Network').map(({ inputs }) => textOf(inputs, 'name'))) {
      if (this.#knownNetworks.has(name) || !name.endsWith('-pools')) continue;
      this.#knownNetworks.add(name);
      const subnets = all('Subnetwork').filter(({ inputs }) => textOf(inputs, 'name').startsWith(name));
      google.networks.set(
        name,
        subnets.map(({ id }) => id.slice(id.indexOf('regions/'))),
      );
    }
  }
}
