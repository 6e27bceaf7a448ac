import { googleClient } from './launcher.ts';

/**
 * The program of the relay, which forwards each request to the leader named in the object TUTTI_HEALTH (BUCKET/OBJECT).
 * IAM has admitted the caller by then. Users reach the relay through a proxy on their own loopback, whose origin the
 * node cannot know, so the relay checks the origin itself: it refuses pages that are not on loopback, and rewrites a
 * loopback origin to the node's address.
 */
export const relayProgram = `${googleClient}
const http = require('node:http');
const { pipeline } = require('node:stream');
const localOrigin = /^http:\\/\\/(127\\.0\\.0\\.1|localhost|\\[::1\\])(:\\d+)?$/;
let known = null;
async function findLeader() {
  if (known !== null && Date.now() < known.untilMs) return known.address;
  const health = JSON.parse(await download(env.TUTTI_HEALTH, 5000));
  if (Date.now() - Date.parse(health.written_at) > 30000) throw new Error('none has reported since ' + health.written_at);
  known = { address: health.api_address, untilMs: Date.now() + 2000 };
  return known.address;
}
function refuse(response, status, code, message) {
  if (response.headersSent) return response.destroy();
  response.writeHead(status, { 'content-type': 'application/json' });
  response.end(JSON.stringify({ error: { code, message, retryable: status === 503 } }));
}
async function relay(request, response) {
  const { origin } = request.headers;
  if (origin !== undefined && !localOrigin.test(origin))
    return refuse(response, 403, 'FORBIDDEN', 'requests from the web page ' + origin + ' are refused');
  const address = await findLeader();
  const headers = { ...request.headers, host: address, ...(origin !== undefined && { origin: 'http://' + address }) };
  delete headers['x-serverless-authorization'];
  await new Promise((resolve, reject) => {
    const onward = http.request('http://' + address, { path: request.url, method: request.method, headers, agent: false });
    // Packets to an instance that is gone are dropped without an answer.
    const timer = setTimeout(() => onward.destroy(new Error('no connection to ' + address)), 10000);
    onward.on('socket', (socket) => socket.on('connect', () => clearTimeout(timer)));
    onward.on('error', reject).on('response', (answer) => {
      response.writeHead(answer.statusCode, answer.headers).flushHeaders();
      pipeline(answer, response, resolve);
    });
    response.on('close', () => onward.destroy());
    request.pipe(onward);
  });
}
process.on('SIGTERM', () => process.exit(0));
const server = http.createServer((request, response) =>
  relay(request, response).catch((error) => refuse(response, 503, 'NO_LEADER', 'cannot reach a leader: ' + error.message)),
);
server.listen(Number(env.PORT), () => console.log('listening on port ' + server.address().port));
`;
