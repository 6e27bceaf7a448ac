import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, it, onTestFinished } from 'vitest';
import { ClusterClient } from '../../../../node/src/cli/cluster/client.ts';
import { sendPlan } from '../../../../node/src/cli/cluster/submit.ts';
import { checkPlanHere } from '../../../../node/src/load/validate/check-plan.ts';

/** Returns a client of a node that gives these answers, by path. */
async function clientOf(answers: Readonly<Record<string, object>>): Promise<ClusterClient> {
  const server = createServer((request, response) => {
    const answer = answers[request.url!.split('?')[0]!] ?? {};
    request.resume().on('end', () => response.writeHead('error' in answer ? 400 : 200).end(JSON.stringify(answer)));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => server.close().closeAllConnections());
  const nodes = [`http://127.0.0.1:${(server.address() as AddressInfo).port}`];
  return new ClusterClient({ nodes, token: null, patienceMs: 60_000 });
}

const large = { 'users.csv': { bytes: 5_000_000, sha256: '0'.repeat(64), tables: [] } };

it.each([
  ['large files', 'an earlier release', 'UPGRADE_NEEDED', large, {}],
  ['large files', 'this release', 'PEER_FAILED', large, { readable_format: 18 }],
  ['small files', 'an earlier release', 'PEER_FAILED', { 'users.csv': 'YQ==' }, {}],
])('a form with %s that %s refuses, in any words, fails with %s', async (_files, _node, code, files, health) => {
  const client = await clientOf({
    '/health': { node_id: 'a', ...health },
    '/config': { error: { code: 'BAD_REQUEST', message: 'no' } },
  });
  await expect(sendPlan(client, { displayName: 'plan', text: '', files }, 'key')).rejects.toMatchObject({ code });
});

it.each([
  [{}, true],
  [{ TOKEN: 'a' }, false],
])('with %o passed, a node that is not set up leads to the advice --pass-env: %s', async (passed, isAdvised) => {
  const client = await clientOf({
    '/health': { node_id: 'a', readable_format: 24 },
    '/config': { error: { code: 'NOT_SET_UP', message: 'no' } },
  });
  const text = `version: "1.0"
config: { baseUrl: "http://127.0.0.1", duration: 1s }
load: { model: rps, target: 1 }
scenarios: [{ name: a, steps: [{ request: { method: GET, path: "/\${env.TOKEN}" } }] }]`;
  const plan = await checkPlanHere(text);
  const error = await sendPlan(client, { displayName: 'plan', text, plan }, 'key', passed).catch(String);
  expect(error).toMatch(isAdvised ? /--pass-env TOKEN$/ : /\bno$/);
});
