import { generateKeyPairSync } from 'node:crypto';
import { once } from 'node:events';
import { createServer, type IncomingHttpHeaders, type IncomingMessage, type ServerResponse } from 'node:http';
import { createSecureServer } from 'node:http2';
import type { AddressInfo, Socket } from 'node:net';
import { jwtVerify } from 'jose';
import { onTestFinished } from 'vitest';

/** The service account that the stand-in admits, and its key. */
export const account = {
  email: 'load@my-project.iam.gserviceaccount.com',
  keyId: 'key-1',
  ...generateKeyPairSync('rsa', { modulusLength: 2048 }),
};

export const iapMark = { 'x-goog-iap-generated-response': 'true' };

export interface IapOptions {
  /** With a certificate, it speaks HTTPS, in both versions of HTTP. */
  readonly tls?: { readonly cert: string; readonly key: string };
  /** Defaults to a free port of 127.0.0.1. */
  readonly at?: { readonly host: string; readonly port: number };
  /** Where it sends a request without a token. */
  readonly signInUrl: string;
  /** The service behind it. */
  readonly respond?: (request: IncomingMessage, response: ServerResponse) => void;
}

export interface Iap {
  readonly url: string;
  /** The requests that reached the service, with the tokens that admitted them. */
  readonly admitted: { readonly path: string; readonly token: string; readonly headers: IncomingHttpHeaders }[];
  /** The statuses of its own responses. */
  readonly refused: number[];
  /** Tokens that it no longer accepts. */
  readonly revoked: Set<string>;
  /** Whether the account has the role that admits it. */
  hasRole: boolean;
  /** How many requests it admits in each second, in place of the project's quota for a minute. */
  quotaPerSecond: number;
}

/**
 * Starts a stand-in for Identity-Aware Proxy with the client that Google manages, until the test ends. It checks a
 * token as Google's manual describes it, with a library that tutti does not use.
 */
export async function startIap({
  tls,
  at = { host: '127.0.0.1', port: 0 },
  signInUrl,
  respond = (_, response) => response.end(),
}: IapOptions): Promise<Iap> {
  const used = new Map<number, number>();
  const handle = async (request: IncomingMessage, response: ServerResponse): Promise<void> => {
    const { headers, url: path = '' } = request;
    const refuse = (status: number, more = {}): void => {
      iap.refused.push(status);
      response.writeHead(status, { ...iapMark, ...more }).end('Invalid IAP credentials');
    };
    request.resume();
    const token = (headers['proxy-authorization'] ?? headers.authorization)?.replace(/^Bearer /, '');
    if (token === undefined) return refuse(302, { location: signInUrl });
    if (iap.revoked.has(token) || !(await isValid(token, `${iap.url}/*`))) return refuse(401);
    if (!iap.hasRole) return refuse(403);
    const second = Math.floor(performance.now() / 1_000);
    used.set(second, (used.get(second) ?? 0) + 1);
    if (used.get(second)! > iap.quotaPerSecond) return refuse(429);
    iap.admitted.push({ path, token, headers });
    respond(request, response);
  };
  const server = tls === undefined ? createServer() : createSecureServer({ ...tls, allowHTTP1: true });
  const sockets = new Set<Socket>();
  server.on('connection', (socket: Socket) => sockets.add(socket));
  server.on('request', (request: IncomingMessage, response: ServerResponse) => void handle(request, response));
  await once(server.listen(at), 'listening');
  onTestFinished(() => {
    server.close();
    for (const socket of sockets) socket.destroy();
  });
  const url = `${tls === undefined ? 'http' : 'https'}://${at.host}:${(server.address() as AddressInfo).port}`;
  const iap: Iap = { url, admitted: [], refused: [], revoked: new Set(), hasRole: true, quotaPerSecond: Infinity };
  return iap;
}

async function isValid(token: string, audience: string): Promise<boolean> {
  const { email, keyId, publicKey } = account;
  const expected = { algorithms: ['RS256'], issuer: email, subject: email, audience, requiredClaims: ['exp'] };
  const verified = await jwtVerify(token, publicKey, { ...expected, maxTokenAge: 3_600 }).catch(() => null);
  return verified?.protectedHeader.kid === keyId && verified.payload.exp! - verified.payload.iat! <= 3_600;
}
