import { randomBytes } from 'node:crypto';
import { createServer } from 'node:https';
import { monotonicNowMs } from '../../e2e/support/pause-recorder.ts';

/** The process behind target.ts. It answers each message of its parent with the requests so far. */
const [address, key, cert, responseMs] = process.argv.slice(2);
const hits: object[] = [];

const server = createServer({ key, cert, keepAliveTimeout: 120_000 }, (request, response) => {
  hits.push({ path: request.url, address: request.socket.remoteAddress, atMs: monotonicNowMs() });
  const query = new URL(request.url!, 'https://target').searchParams;
  response.statusCode = Number(query.get('status') ?? 200);
  request.resume();
  const bytes = Number(query.get('bytes') ?? 2);
  const body = JSON.stringify({
    text: `${randomBytes(bytes)
      .toString('base64url')
      .slice(0, bytes - 1)}!`,
  });
  setTimeout(() => response.end(body), Number(query.get('ms') ?? responseMs));
});
server.listen(443, address, () => process.send!('ready'));
process.on('message', () => process.send!(hits));
process.on('disconnect', () => process.exit(0));
