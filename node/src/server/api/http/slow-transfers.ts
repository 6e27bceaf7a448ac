import type { IncomingMessage, Server, ServerResponse } from 'node:http';
import { answerBrokenRequest } from './errors.ts';

/** A body must arrive at 1 kB/s, so that a client cannot hold a connection by sending a byte now and then. */
const leastBytesPerMs = 1;
/** Half of the shortest time for which tutti's commands wait. */
const progressIntervalMs = 500;

/** Lets a body take any time while it keeps arriving. Responds with 408 if too little arrives within `periodMs`. */
export function limitStalledBodies(server: Server, periodMs: number): void {
  server.prependListener('request', (request: IncomingMessage, response: ServerResponse) => {
    const { socket } = request;
    let readBytes = socket.bytesRead;
    const timer = setTimeout(() => {
      if (request.complete) return;
      // The rest of a refused request is not worth waiting for.
      if (response.headersSent) return void socket.destroy();
      if (socket.bytesRead - readBytes < leastBytesPerMs * periodMs)
        return answerBrokenRequest(Object.assign(new Error('stalled'), { code: 'ERR_HTTP_REQUEST_TIMEOUT' }), socket);
      readBytes = socket.bytesRead;
      timer.refresh();
    }, periodMs).unref();
    request.once('close', () => clearTimeout(timer));
    // A client is not idle while it waits for this node, which may be passing a large plan on.
    response.on('timeout', () => {
      if (response.headersSent) socket.destroy();
    });
  });
}

/**
 * Sends "102 Processing" while a body is arriving, and then while `canProceed`, because a client sees neither. The
 * client asks for that with "Connection: progress". Proxies remove that header, and some could not pass a 102 on.
 */
export function reportProgress(server: Server, canProceed: () => boolean): void {
  server.prependListener('request', (request: IncomingMessage, response: ServerResponse) => {
    if (!/\bprogress\b/i.test(request.headers.connection ?? '')) return;
    const { socket } = request;
    let readBytes = 0;
    const timer = setInterval(() => {
      if (response.headersSent || !socket.writable) return clearInterval(timer);
      if (request.complete ? canProceed() : socket.bytesRead > readBytes) response.writeProcessing();
      readBytes = socket.bytesRead;
    }, progressIntervalMs);
    response.once('close', () => clearInterval(timer));
  });
}
