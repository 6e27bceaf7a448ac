import { once } from 'node:events';
import { createServer, type Server, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { onTestFinished } from 'vitest';
import { type Exchange, typeOf } from './recording.ts';

export type Received = Required<Pick<Exchange, 'method' | 'url' | 'headers' | 'body'>>;
export type Answer = Pick<Exchange, 'status' | 'answerHeaders' | 'answer'>;

export interface Site {
  readonly origin: string;
  readonly server: Server;
  readonly received: readonly Received[];
  /** The same requests, each as its method, its address and its body. */
  readonly lines: () => readonly string[];
}

export const lineOf = ({ method = 'GET', url, body = '' }: Exchange): string => `${method} ${url} ${body}`.trim();

/** Opens a local server that ends with the current test. Null leaves the response to `respond`. */
export async function openSite(
  respond: (request: Received, number: number, response: ServerResponse) => Answer | null,
): Promise<Site> {
  const received: Received[] = [];
  const server = createServer((request, response) => {
    void text(request).then((body) => {
      const own = { method: request.method!, url: request.url!, headers: request.headers as Received['headers'], body };
      const given = respond(own, received.push(own) - 1, response);
      if (given === null) return;
      const { status = 200, answerHeaders, answer } = given;
      response.writeHead(status, { 'content-type': typeOf(answer), ...answerHeaders }).end(answer);
    });
  }).listen(0, '127.0.0.1');
  onTestFinished(() => server.close().closeAllConnections());
  await once(server, 'listening');
  const origin = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  return { origin, server, received, lines: () => received.map(lineOf) };
}

/** Opens a site that gives these answers one after the other, whatever it is asked. */
export const openScriptedSite = (answers: readonly Answer[]): Promise<Site> =>
  openSite((_, number) => answers[number] ?? { status: 500 });
