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

it.each([
  ['0.1.0', {}],
  ['0.9.0', { readable_format: 28 }],
])('a node of %s gets no plan, and the error says what to do', async (_, health) => {
  const client = await clientOf({ '/health': { node_id: 'a', ...health }, '/config': { run_id: 'run-1' } });
  await expect(sendPlan(client, { displayName: 'plan', text: '', files: {} }, 'key')).rejects.toMatchObject({
    code: 'UPGRADE_NEEDED',
    message: expect.stringMatching(/^node a runs a release before 0.10.0: .*stop all nodes/) as string,
  });
});

it.each([
  [{}, true],
  [{ TOKEN: 'a' }, false],
])('with %o passed, a node that is not set up leads to the advice --pass-env: %s', async (passed, isAdvised) => {
  const client = await clientOf({
    '/health': { node_id: 'a', readable_format: 29 },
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

it.each([
  ['http://node.example', false, { KEY: 'hunter2' }, /\(KEY\) .*node\.example unencrypted.*--trust-network/],
  ['http://node.example', true, { KEY: 'hunter2' }, /^run-1$/],
  ['http://node.example', false, {}, /^run-1$/],
  ['https://node.example', false, { KEY: 'hunter2' }, /^run-1$/],
])('a plan for %s without a token (trusted: %s) with %o gives %s', async (url, trustsNetwork, passed, outcome) => {
  const send = (): Promise<object> => Promise.resolve({ node_id: 'a', readable_format: 29, run_id: 'run-1' });
  const nodes = ['http://127.0.0.1:8080', url];
  const client = new ClusterClient({ nodes, token: null, trustsNetwork, patienceMs: 60_000, send });
  const sent = sendPlan(client, { displayName: 'plan', text: '' }, 'key', passed);
  expect(await sent.then(({ run_id }) => run_id, String)).toMatch(outcome);
});
