import { execFile } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import http, { type IncomingMessage } from 'node:http';
import https from 'node:https';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { promisify } from 'node:util';
import { Processes } from '../../../scripts/lib/processes.ts';
import { waitFor } from '../../../scripts/lib/wait-for.ts';
import { freePorts } from '../ports.ts';

/** Consul elects itself in less than a second, but a busy machine takes longer. */
const startTimeoutMs = 60_000;
const name = 'consul';

interface Version {
  readonly major: number;
  readonly minor: number;
}

export interface ConsulOptions {
  /** Without a token, clients can at most look up services. `managementToken` may do everything. */
  readonly acl?: boolean;
  /** PEM texts. The API then speaks only HTTPS, and requires client certificates signed by this authority. */
  readonly tls?: {
    readonly cert: string | Buffer;
    readonly key: string | Buffer;
    readonly ca: string | Buffer;
    /** The name in the certificate, if it is not the address. */
    readonly serverName?: string;
  };
}

/** Returns the major and minor version of the program. Rejects if it does not print Consul's version. */
async function versionOf(program: string): Promise<Version> {
  const { stdout } = await promisify(execFile)(program, ['version']);
  const match = /^Consul v?(\d+)\.(\d+)/.exec(stdout);
  if (match === null) throw new Error(`${program} is not Consul: its version is ${JSON.stringify(stdout)}`);
  return { major: Number(match[1]), minor: Number(match[2]) };
}

/** A single Consul server on loopback, which keeps its data when it is restarted. It runs until `stop`. */
export class ConsulAgent {
  readonly managementToken: string = randomUUID();
  readonly #directory = mkdtempSync(join(tmpdir(), 'tutti-consul-'));
  /** The files that hold the texts of `tls`. */
  readonly files = {
    ca: join(this.#directory, 'ca.pem'),
    cert: join(this.#directory, 'cert.pem'),
    key: join(this.#directory, 'key.pem'),
  };
  readonly #processes = new Processes(this.#directory);
  readonly #program: string;
  readonly #version: Version;
  readonly #options: ConsulOptions;
  readonly #ports: { readonly http: number; readonly dns: number; readonly server: number; readonly lan: number };

  private constructor(program: string, version: Version, options: ConsulOptions, ports: readonly number[]) {
    this.#program = program;
    this.#version = version;
    this.#options = options;
    this.#ports = { http: ports[0]!, dns: ports[1]!, server: ports[2]!, lan: ports[3]! };
    const { tls } = options;
    if (tls === undefined) return;
    writeFileSync(this.files.ca, tls.ca);
    writeFileSync(this.files.cert, tls.cert);
    writeFileSync(this.files.key, tls.key);
  }

  /** Starts the program that `findConsul` returned, and waits until it has elected itself. */
  static async start(program: string, options: ConsulOptions = {}): Promise<ConsulAgent> {
    const agent = new ConsulAgent(program, await versionOf(program), options, await freePorts(4));
    try {
      agent.#spawn();
      await agent.#ready();
      if (options.acl === true && !agent.#isAtLeast(1, 17)) await agent.#allowAnonymousLookups();
    } catch (error) {
      await agent.stop();
      throw error;
    }
    return agent;
  }

  /** The URL of the HTTP API, for CONSUL_ADDR. */
  get address(): string {
    return `${this.#options.tls === undefined ? 'http' : 'https'}://127.0.0.1:${this.#ports.http}`;
  }

  /** The same as a URL object, for tutti's client. */
  get url(): URL {
    return new URL(this.address);
  }

  /** The host:port of the DNS server, for UDP and TCP. */
  get dnsAddress(): string {
    return `127.0.0.1:${this.#ports.dns}`;
  }

  /** Sends the signal, and waits until the agent has ended. */
  kill(signal: NodeJS.Signals): Promise<void> {
    return this.#processes.kill(name, signal);
  }

  /** Starts the agent again after `kill`, with the same ports and data. */
  async startAgain(): Promise<void> {
    this.#spawn();
    await this.#ready();
  }

  /** Deletes the agent's data. Call it between `kill` and `startAgain`. */
  forget(): void {
    rmSync(join(this.#directory, 'data'), { recursive: true, force: true });
  }

  /** Sends a GET request to the HTTP API with the management token. */
  async get(path: string): Promise<string> {
    const { tls } = this.#options;
    const options = {
      headers: { 'x-consul-token': this.managementToken },
      ...tls,
      ...(tls?.serverName !== undefined && { servername: tls.serverName }),
    };
    const request = (tls === undefined ? http : https).get(`${this.address}${path}`, options);
    const [response] = (await once(request, 'response')) as [IncomingMessage];
    return text(response);
  }

  /** The variables by which a node or Consul's command line reaches this agent, without a token. */
  get environment(): Record<string, string> {
    const { tls } = this.#options;
    const address = new URL(this.address).host;
    if (tls === undefined) return { CONSUL_HTTP_ADDR: address };
    const { ca, cert, key } = this.files;
    return {
      CONSUL_HTTP_ADDR: address,
      CONSUL_HTTP_SSL: 'true',
      CONSUL_CACERT: ca,
      CONSUL_CLIENT_CERT: cert,
      CONSUL_CLIENT_KEY: key,
      ...(tls.serverName !== undefined && { CONSUL_TLS_SERVER_NAME: tls.serverName }),
    };
  }

  /** Runs Consul's command line against this agent and returns its output. Rejects if the command fails. */
  async cli(args: readonly string[], token = this.managementToken): Promise<string> {
    const env = { ...this.environment, ...(this.#options.acl === true && { CONSUL_HTTP_TOKEN: token }) };
    const { stdout } = await promisify(execFile)(this.#program, args, { env });
    return stdout;
  }

  /** Creates a token with these rights, written in Consul's rule language. */
  async createToken(rules: string): Promise<string> {
    const policy = `policy-${randomUUID()}`;
    await this.cli(['acl', 'policy', 'create', '-name', policy, '-rules', rules]);
    const created = await this.cli(['acl', 'token', 'create', '-policy-name', policy, '-format', 'json']);
    return (JSON.parse(created) as { readonly SecretID: string }).SecretID;
  }

  /** Ends the agent and deletes its data. */
  async stop(): Promise<void> {
    await this.#processes.stopAll();
    rmSync(this.#directory, { recursive: true, force: true });
  }

  #spawn(): void {
    const file = join(this.#directory, 'agent.json');
    writeFileSync(file, JSON.stringify(this.#configuration()));
    this.#processes.start(name, [this.#program, 'agent', '-config-file', file]);
  }

  /** Older versions have no token for DNS, and answer with the rights of the anonymous token. */
  async #allowAnonymousLookups(): Promise<void> {
    const anonymous = ['-id', '00000000-0000-0000-0000-000000000002'];
    const rules = 'node_prefix "" { policy = "read" }\nservice_prefix "" { policy = "read" }';
    await waitFor('the ACL system of Consul', startTimeoutMs, () => this.cli(['acl', 'token', 'read', ...anonymous]));
    await this.cli(['acl', 'policy', 'create', '-name', 'dns', '-rules', rules]);
    await this.cli(['acl', 'token', 'update', ...anonymous, '-policy-name', 'dns']);
  }

  #isAtLeast(major: number, minor: number): boolean {
    return this.#version.major > major || (this.#version.major === major && this.#version.minor >= minor);
  }

  /** Consul refuses keys that it does not know, so each version gets the names of its time. */
  #configuration(): object {
    const { http, dns, server, lan } = this.#ports;
    const { acl, tls } = this.#options;
    const off = -1;
    const token = this.managementToken;
    const certificates = { ca_file: this.files.ca, cert_file: this.files.cert, key_file: this.files.key };
    return {
      node_name: 'consul-of-the-test',
      server: true,
      bootstrap_expect: 1,
      data_dir: join(this.#directory, 'data'),
      bind_addr: '127.0.0.1',
      client_addr: '127.0.0.1',
      ports: {
        http: tls === undefined ? http : off,
        https: tls === undefined ? off : http,
        dns,
        server,
        serf_lan: lan,
        serf_wan: off,
        grpc: off,
        ...(this.#isAtLeast(1, 14) && { grpc_tls: off }),
      },
      // Elects itself as fast as with `-dev`.
      performance: { raft_multiplier: 1 },
      disable_update_check: true,
      connect: { enabled: false },
      log_level: 'warn',
      ...(tls !== undefined &&
        (this.#isAtLeast(1, 12)
          ? { tls: { defaults: certificates, https: { verify_incoming: true } } }
          : { ...certificates, verify_incoming_https: true })),
      ...(acl === true && {
        acl: {
          enabled: true,
          default_policy: 'deny',
          tokens: {
            [this.#isAtLeast(1, 11) ? 'initial_management' : 'master']: token,
            agent: token,
            ...(this.#isAtLeast(1, 17) && { dns: token }),
          },
        },
      }),
    };
  }

  /** Waits until the agent leads and has registered itself. It answers earlier, but does not store anything yet. */
  async #ready(): Promise<void> {
    await waitFor(
      'Consul',
      startTimeoutMs,
      async () => (await this.cli(['catalog', 'nodes'])).includes('consul-of-the-test'),
      this.#processes.firstDead,
    );
  }
}
