// What both servers share. They count at the level of `ws`, on which both packages build, so that they also see the
// messages that the packages send and answer by themselves.
import { EventEmitter, once } from 'node:events';
import http from 'node:http';
import https from 'node:https';
import { WebSocket } from 'ws';

const { PORT, COUNTS_PORT, TLS_KEY: key, TLS_CERT: cert } = process.env;
const counts = {};
const open = new Set();
const events = new EventEmitter().setMaxListeners(0);

export function count(name) {
  counts[name] = Number(counts[name] ?? 0) + 1;
}

/** Returns a server that counts its connections, and its messages by `kindOf(text)`. */
export function countedServer(kindOf) {
  const { send, emit } = WebSocket.prototype;
  WebSocket.prototype.send = function (data, ...rest) {
    if (this.readyState === WebSocket.OPEN) count(`sent ${kindOf(String(data))}`);
    return send.call(this, data, ...rest);
  };
  WebSocket.prototype.emit = function (event, ...values) {
    if (event === 'message') count(`received ${kindOf(String(values[0]))}`);
    if (event === 'pong') count('pong frames');
    if (event === 'close') {
      count(`closed with ${values[0]}`);
      open.delete(this._socket);
      if (open.size === 0) events.emit('empty');
    }
    return emit.call(this, event, ...values);
  };

  const server = key === undefined ? http.createServer() : https.createServer({ key, cert });
  server.on('upgrade', (_request, socket) => {
    count('connections');
    counts['most at once'] = Math.max(counts['most at once'] ?? 0, open.add(socket).size);
  });
  return server.listen(Number(PORT), '127.0.0.1', serveCounts);
}

/** The counts are final only when every socket has closed, so the response waits for that. */
function serveCounts() {
  const respond = async (_request, response) => {
    if (open.size > 0) await once(events, 'empty');
    response.end(JSON.stringify(counts));
  };
  http.createServer(respond).listen(Number(COUNTS_PORT), '127.0.0.1');
}
