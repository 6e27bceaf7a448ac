import { createPrivateKey, randomUUID, X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { createServer, type Server, type Socket } from 'node:net';
import { createServer as createSecureServer } from 'node:tls';
import { respondOverHttp2 } from '../http/http2/fixed-responder.ts';

const body = '{"id":7,"items":[{"name":"a"}]}';
const headers = { 'content-type': 'application/json', 'set-cookie': 'a=1; Path=/' };
const headerLines = Object.entries(headers).map(([header, value]) => `${header}: ${value}\r\n`);
const head = `HTTP/1.1 200 OK\r\n${headerLines.join('')}`;
const small = Buffer.from(`${head}content-length: ${body.length}\r\n\r\n${body}`);
/** Like a page, this response has chunks and takes several TLS records. */
const chunks = [body, ' '.repeat(20_000), ''].map((text) => `${text.length.toString(16)}\r\n${text}\r\n`);
const large = Buffer.from(`${head}transfer-encoding: chunked\r\n\r\n${chunks.join('')}`);
const largeOneIn = 16;

/**
 * Writing a certificate would delay the start of a run. This one protects nothing, and the client does not verify it: its
 * private key on the curve P-256 is the number 1.
 */
const certificate = `-----BEGIN CERTIFICATE-----
MIIBSDCB8KADAgECAgEBMAoGCCqGSM49BAMCMBIxEDAOBgNVBAMMB3dhcm0tdXAw
IBcNMjcwMTA1MjIxNDE4WhgPOTk2NjEyMTEyMjE0MThaMBIxEDAOBgNVBAMMB3dh
cm0tdXAwWTATBgcqhkjOPQIBBggqhkjOPQMBBwNCAARrF9Hy4SxCR/i85uVjpEDy
dwN9gS3rM6D0oTlF2JjClk/jQuL+Gn+bjufrSnwPnhYrzjNXazFezsu2QGg3v1H1
ozUwMzASBgNVHREECzAJggd3YXJtLXVwMB0GA1UdDgQWBBS0Z6OZnrXvpnHeADLw
ipyeXv2g4TAKBggqhkjOPQQDAgNHADBEAiAqRTLzmXS/gbTtelxP5QBenE4ym2Vy
8MJkUn9WLZKv0QIgFCQNMRWZhcnDd1wxFpk986wm2civbkZPCqHmW42R19k=
-----END CERTIFICATE-----`;

/** The server of the warm-up. It listens on a local socket, so no port is opened. */
export class LocalServer {
  readonly path = socketPath();
  onRequest: (() => void) | null = null;
  readonly #server: Server;
  #requests = 0;

  constructor({ usesTls, usesHttp2 }: Readonly<Record<'usesTls' | 'usesHttp2', boolean>>) {
    const respond = (socket: Socket): void =>
      usesHttp2
        ? respondOverHttp2(socket, { ...headers, 'content-length': body.length }, body, () => this.onRequest?.())
        : this.#respondOverHttp1(socket);
    this.#server = usesTls ? secureServer(usesHttp2 ? 'h2' : 'http/1.1', respond) : createServer(respond);
  }

  /** Rejects if the socket cannot be opened. */
  async listen(): Promise<void> {
    await once(this.#server.listen(this.path), 'listening');
  }

  close(): void {
    this.#server.close();
  }

  #respondOverHttp1(socket: Socket): void {
    // The client closes its connections abruptly at the end.
    socket.on('error', () => socket.destroy());
    // A request of this size arrives in one piece. If it ever arrives in two, it gets two responses, which the client can
    // handle.
    socket.on('data', () => {
      socket.write(++this.#requests % largeOneIn === 0 ? large : small);
      this.onRequest?.();
    });
  }
}

function secureServer(protocol: string, respond: (socket: Socket) => void): Server {
  const publicKey = new X509Certificate(certificate).publicKey.export({ format: 'jwk' });
  const d = Buffer.alloc(32).fill(1, 31).toString('base64url');
  const key = createPrivateKey({ key: { ...publicKey, d }, format: 'jwk' }).export({ type: 'pkcs8', format: 'pem' });
  return createSecureServer({ key, cert: certificate, ALPNProtocols: [protocol] }, respond);
}

/**
 * Linux and Windows need no file for the socket. Elsewhere, the file is removed when the server closes. It is not in
 * TMPDIR, which on macOS takes up half of the 103 bytes that the path of a socket may have.
 */
function socketPath(): string {
  const unique = `tutti-warm-up-${randomUUID()}`;
  if (process.platform === 'linux') return `\0${unique}`;
  return process.platform === 'win32' ? `\\\\.\\pipe\\${unique}` : `/tmp/${unique}`;
}
