import type { ServerOptions } from 'node:http';
import type { Server, Socket } from 'node:net';
import { Server as TlsServer, type TLSSocket } from 'node:tls';
import type { Settings } from '../../../settings/schema.ts';

/** The certificate and the private key of the API, in PEM. Both may be renewed while the node runs. */
export interface ApiCertificate {
  readonly current: () => { readonly cert: Buffer; readonly key: Buffer };
  /** Calls the function after each renewal. Returns the function that stops this. */
  onRenewed(callback: () => void): () => void;
}

export const apiScheme = ({ apiTlsCertFile }: Pick<Settings, 'apiTlsCertFile'>): 'http' | 'https' =>
  apiTlsCertFile === null ? 'http' : 'https';

/** Returns the options that make Fastify speak HTTPS if there is a certificate, else plain HTTP. */
export function httpOrHttps(
  certificate: ApiCertificate | null,
  options: ServerOptions & { readonly handshakeTimeout: number },
): { readonly http: ServerOptions } {
  if (certificate === null) return { http: options };
  // Fastify's types would give every request a different type under HTTPS, but no route depends on the difference.
  return { https: { ...options, ...certificate.current() } } as unknown as { readonly http: ServerOptions };
}

/**
 * Lets new connections use a renewed certificate, and closes those whose handshake fails or takes too long. Returns the
 * function to call before the server closes: it ends all connections, because Node.js itself would wait for those that
 * have not finished their handshake.
 */
export function serveSecurely(server: Server, certificate: ApiCertificate): () => void {
  if (!(server instanceof TlsServer)) throw new Error('a server with a certificate must speak HTTPS');
  const stopRenewals = certificate.onRenewed(() => server.setSecureContext(certificate.current()));
  const open = new Set<Socket>();
  let isClosing = false;
  server.on('connection', (socket: Socket) => {
    if (isClosing) return void socket.destroy();
    open.add(socket);
    socket.once('close', () => open.delete(socket));
  });
  // Without a handshake no response can be sent, and trying to send one would keep the connection open.
  server.prependListener('tlsClientError', (_error: Error, socket: TLSSocket) => void socket.destroy());
  return () => {
    isClosing = true;
    stopRenewals();
    for (const socket of open) socket.destroy();
  };
}

/**
 * Returns the host to listen on. For `localhost`, Fastify opens two servers but exposes only one, so the other could
 * not get a renewed certificate. Clients that try both addresses of `localhost` still reach 127.0.0.1.
 */
export const httpsHost = (host: string): string => (host.toLowerCase() === 'localhost' ? '127.0.0.1' : host);
