// The process in the pod of target.ts. It lists the requests so far on a port of its own.
import { createServer, type RequestListener } from 'node:http';
import { createServer as createSecureServer } from 'node:https';

const { KEY: key, CERTIFICATE: cert, RESPONSE_MS: responseMs } = process.env;
const hits: object[] = [];
const keepAliveTimeout = 120_000;

const count: RequestListener = (request, response) => {
  const { url: path, socket, headers } = request;
  const hit = { path, address: socket.remoteAddress, authorization: headers.authorization, bodyBytes: 0 };
  hits.push(hit);
  request.on('data', (chunk: Buffer) => (hit.bodyBytes += chunk.length));
  request.on('end', () => setTimeout(() => response.end('{}'), Number(responseMs)));
};

createServer({ keepAliveTimeout }, count).listen(8080, '0.0.0.0');
createSecureServer({ key, cert, keepAliveTimeout }, count).listen(8443, '0.0.0.0');
createServer((_request, response) => response.end(JSON.stringify(hits))).listen(9000, '0.0.0.0');
