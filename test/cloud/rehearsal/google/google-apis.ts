import { readFileSync } from 'node:fs';
import { request as plainRequest } from 'node:http';
import { createServer, type Server } from 'node:https';
import type { IncomingMessage, RequestListener, ServerResponse } from 'node:http';
import { join } from 'node:path';
import { monitoringHost } from '../../../support/cloud-monitoring.ts';
import type { Principal } from '../../../support/cloud/iam/principal.ts';
import { needsOfRequest } from '../../../support/cloud/iam/requests.ts';

const storageHost = 'storage.googleapis.com';
const secretsHost = 'secretmanager.googleapis.com';
const computeHost = 'compute.googleapis.com';
export const registryHost = 'us-docker.pkg.dev';
/** The host names that machines resolve to this server. */
export const servedNames = [storageHost, secretsHost, computeHost, monitoringHost, registryHost];

export interface SecretVersion {
  readonly name: string;
  readonly text: string;
}

export interface GoogleApisOptions {
  /** The directory with ca.pem, google.pem and google.key (certificates.ts). */
  readonly certificates: string;
  /** The port of the fake-gcs-server on loopback. */
  readonly storagePort: number;
  readonly emailOf: (token: string) => string | null;
  /** Answers the requests to other hosts than googleapis.com. */
  readonly otherHosts: RequestListener;
  /** Answers the requests to Compute Engine that IAM has admitted. */
  readonly compute: RequestListener;
  /** Answers the requests to Cloud Monitoring, and checks their roles itself. */
  readonly monitoring: RequestListener;
  readonly accountOf: (email: string) => Principal;
  /** Returns the newest version of a secret, by its full name. */
  readonly newestVersion: (secret: string) => SecretVersion | null;
}

/**
 * Google's APIs under their own host names, with certificates of the rehearsal's authority. It checks the access token
 * and the roles that the stack has granted. Then it forwards requests for objects to a fake-gcs-server, which checks
 * neither, and returns secrets itself.
 */
export class GoogleApis {
  readonly #options: GoogleApisOptions;
  readonly #server: Server;

  constructor(options: GoogleApisOptions) {
    this.#options = options;
    const read = (name: string): Buffer => readFileSync(join(options.certificates, name));
    this.#server = createServer({ key: read('google.key'), cert: read('google.pem') }, (request, response) =>
      this.#handle(request, response),
    );
  }

  listen(address: string): Promise<void> {
    return new Promise((resolve, reject) => this.#server.once('error', reject).listen(443, address, () => resolve()));
  }

  async close(): Promise<void> {
    this.#server.closeAllConnections();
    await new Promise((resolve) => this.#server.close(resolve));
  }

  #handle(request: IncomingMessage, response: ServerResponse): void {
    const { accountOf, emailOf, newestVersion, storagePort } = this.#options;
    const { host = '' } = request.headers;
    if (!host.endsWith('.googleapis.com')) return this.#options.otherHosts(request, response);
    if (host === monitoringHost) return this.#options.monitoring(request, response);
    const url = new URL(request.url!, `https://${host}`);
    const needs = needsOfRequest(request.method!, host.replace('.googleapis.com', ''), url);
    const secret = /^\/v1\/(.+)\/versions\/latest:access$/.exec(url.pathname)?.[1];
    if (needs === null || (host !== storageHost && host !== computeHost && secret === undefined))
      return refuse(response, 404, `the rehearsal does not support ${request.method!} ${url.href}`);
    const token = /^Bearer (.+)$/.exec(request.headers.authorization ?? '')?.[1];
    const email = token === undefined ? null : emailOf(token);
    if (email === null) return refuse(response, 401, 'Invalid Credentials');
    const refusal = accountOf(email).refusal(...needs);
    if (refusal !== null) return refuse(response, 403, refusal);
    if (host === storageHost) return forward(request, response, storagePort);
    if (host === computeHost) return this.#options.compute(request, response);
    const version = newestVersion(secret!);
    if (version === null) return refuse(response, 404, `Secret [${secret!}] not found or has no versions.`);
    answer(response, 200, { name: version.name, payload: { data: Buffer.from(version.text).toString('base64') } });
  }
}

/** Passes a request on to the fake-gcs-server on this port of loopback. */
export function forward(request: IncomingMessage, response: ServerResponse, port: number): void {
  const options = { host: '127.0.0.1', port, path: request.url, method: request.method, headers: request.headers };
  const onward = plainRequest(options, (answer) => {
    response.writeHead(answer.statusCode!, answer.headers);
    answer.pipe(response);
  });
  onward.on('error', (error) => {
    response.writeHead(503);
    response.end(error.message);
  });
  request.pipe(onward);
}

export function refuse(response: ServerResponse, status: number, message: string): void {
  answer(response, status, { error: { code: status, message } });
}

export function answer(response: ServerResponse, status: number, body: object): void {
  response.writeHead(status, { 'Content-Type': 'application/json' });
  response.end(JSON.stringify(body));
}
