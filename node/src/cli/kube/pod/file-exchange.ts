import { createHash, randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { createReadStream, createWriteStream, existsSync } from 'node:fs';
import { mkdir, rename, rm } from 'node:fs/promises';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { createServer, request, type RequestOptions, type Server } from 'node:https';
import { dirname, join } from 'node:path';
import type { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { pipeline } from 'node:stream/promises';
import type { ClusterKeys, SharedFile } from './layout.ts';

const connectTimeoutMs = 5_000;
const idleTimeoutMs = 60_000;

interface Address {
  readonly host: string;
  readonly port: number;
}

/** `servername` is any name in the certificate. */
type Identity = ClusterKeys & { readonly servername: string };

const routeOf = ({ path }: SharedFile): string => `/${encodeURIComponent(path)}`;

/**
 * Holds a pod's copies of the large files, and shares them over mutual TLS. The command uploads each file to one pod,
 * and the other pods fetch it from each other. So a file crosses the user's connection once, and a replaced pod does not
 * need the command.
 */
export class FileExchange {
  readonly #folder: string;
  readonly #files: readonly SharedFile[];
  readonly #identity: Identity;

  constructor(folder: string, files: readonly SharedFile[], identity: Identity) {
    this.#folder = folder;
    this.#files = files;
    this.#identity = identity;
  }

  has({ path }: SharedFile): boolean {
    return existsSync(join(this.#folder, path));
  }

  /** The server does not keep the process alive. Rejects if the port is taken. */
  async listen(address: Address): Promise<Server> {
    const server = createServer({ ...this.#identity, requestCert: true, requestTimeout: 0 }, (incoming, response) => {
      this.#respond(incoming, response).catch((thrown: unknown) =>
        response.headersSent ? response.destroy() : response.writeHead(500).end((thrown as Error).message),
      );
    });
    await once(server.setTimeout(idleTimeoutMs).listen(address), 'listening');
    return server.unref();
  }

  /** Copies a file from another pod. Rejects if that pod does not have it, or if the transfer fails. */
  async fetch(file: SharedFile, from: Address): Promise<void> {
    await this.#store(file, await send({ ...this.#identity, ...from, path: routeOf(file) }));
  }

  async #respond(incoming: IncomingMessage, response: ServerResponse): Promise<void> {
    const file = this.#files.find((each) => routeOf(each) === incoming.url);
    if (file !== undefined && incoming.method === 'PUT') {
      await this.#store(file, incoming);
      response.end();
    } else if (file === undefined || !this.has(file)) response.writeHead(404).end('the pod does not have the file');
    else if (incoming.method === 'HEAD') response.end();
    else await pipeline(createReadStream(join(this.#folder, file.path)), response);
  }

  async #store({ path, sha256 }: SharedFile, source: Readable): Promise<void> {
    const [partial, complete] = [join(this.#folder, randomUUID()), join(this.#folder, path)];
    const hash = createHash('sha256');
    try {
      await mkdir(dirname(complete), { recursive: true });
      await pipeline(
        source.on('data', (chunk: Buffer) => hash.update(chunk)),
        createWriteStream(partial),
      );
      if (hash.digest('hex') !== sha256) throw new Error(`${path} has changed since the plan was checked`);
      await rename(partial, complete);
    } finally {
      await rm(partial, { force: true });
    }
  }
}

/** Uploads the file at `location`, unless the pod has it. Rejects with the pod's reason, or with that of the connection. */
export async function uploadFile(
  file: SharedFile,
  location: string,
  to: Address & Identity & { readonly signal: AbortSignal },
  onStart: () => void,
): Promise<void> {
  const options = { ...to, path: routeOf(file) };
  if ((await send({ ...options, method: 'HEAD' })).resume().statusCode === 200) return;
  onStart();
  (await send({ ...options, method: 'PUT' }, createReadStream(location))).resume();
}

async function send(options: RequestOptions, body?: Readable): Promise<IncomingMessage> {
  // The name of a replaced pod may still lead to its old address, where nothing responds.
  const outgoing = request({ ...options, agent: false, timeout: connectTimeoutMs });
  outgoing.setTimeout(idleTimeoutMs, () => outgoing.destroy(new Error('no response')));
  // The stream of the response reports an error that comes after the headers.
  outgoing.on('error', () => undefined);
  const responded = once(outgoing, 'response') as Promise<[IncomingMessage]>;
  const [[response]] = await Promise.all([responded, pipeline(body ?? [], outgoing)]);
  if (response.statusCode !== 200 && options.method !== 'HEAD') throw new Error(await text(response));
  return response;
}
