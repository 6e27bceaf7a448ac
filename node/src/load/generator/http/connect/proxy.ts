import type { Socket } from 'node:net';
import { unescape } from 'node:querystring';
import { HeaderSelection } from '../header-selection.ts';
import { ResponseParser } from '../http1/parser.ts';
import { Origin } from '../origin.ts';
import { toHttp1, type HttpRequest } from '../request.ts';

/** An HTTP proxy. Its error messages never contain its credentials. */
export class HttpProxy {
  readonly origin: Origin;
  /** The Proxy-Authorization header line. Empty without credentials. */
  readonly #authorization: string;

  /** Like curl, assumes http if the URL has no scheme. Throws if `text` is not the URL of such a proxy. */
  constructor(text: string) {
    const url = URL.parse(text.includes('://') ? text.trim() : `http://${text.trim()}`);
    if (url === null || (url.protocol !== 'http:' && url.protocol !== 'https:'))
      throw new Error('config.proxy: expected a URL such as http://proxy.example:3128; SOCKS is not supported');
    this.origin = new Origin(url);
    const credentials = Buffer.from(`${unescape(url.username)}:${unescape(url.password)}`).toString('base64');
    this.#authorization = url.username + url.password === '' ? '' : `Proxy-Authorization: Basic ${credentials}\r\n`;
  }

  get name(): string {
    return `the proxy ${this.origin.authority}`;
  }

  /** Returns a request for an http:// URL in the absolute form in which a proxy takes it (RFC 9112, section 3.2.2). */
  encode(request: HttpRequest): Buffer {
    const { method, origin, path } = request;
    const bytes = toHttp1(request);
    const line = `${method} ${origin.id}${path} HTTP/1.1\r\n${this.#authorization}`;
    return Buffer.concat([Buffer.from(line, 'latin1'), bytes.subarray(bytes.indexOf('\n') + 1)]);
  }

  /** Says what to do about status 407. */
  get authenticationProblem(): string {
    return this.#authorization === ''
      ? `${this.name} requires authentication (status 407); write proxy: http://USER:PASSWORD@${this.origin.authority}`
      : `${this.name} refused the user and password (status 407); only Basic authentication is supported`;
  }

  /** Opens a tunnel on a socket that is connected to the proxy. Calls back with null, or with the failure's reason. */
  openTunnel(socket: Socket, host: string, port: number, done: (problem: string | null) => void): void {
    const target = `${host.includes(':') ? `[${host}]` : host}:${port}`;
    const parser = new ResponseParser();
    // Like a response to HEAD, the response to CONNECT ends with its headers.
    parser.begin({ isHead: true, keepBody: false, keepHeaders: HeaderSelection.none });
    const read = (): void => {
      const bytes = socket.read() as Buffer | null;
      if (bytes === null) return;
      const stopped = parser.push(bytes, 0, bytes.length);
      if (stopped !== -1 && !parser.isDone) return read();
      socket.off('readable', read);
      if (stopped === -1) return done(`${this.name} did not respond like an HTTP proxy: ${parser.error}`);
      if (parser.status === 407) return done(this.authenticationProblem);
      if (parser.status >= 300)
        return done(`${this.name} did not open a tunnel to ${target} (status ${parser.status})`);
      // An HTTP/2 server sends first, so its bytes may directly follow the proxy's response.
      if (stopped < bytes.length) socket.unshift(bytes.subarray(stopped));
      done(null);
    };
    socket.on('readable', read);
    socket.write(`CONNECT ${target} HTTP/1.1\r\nHost: ${target}\r\n${this.#authorization}\r\n`, 'latin1');
  }
}
