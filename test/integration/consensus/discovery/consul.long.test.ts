import { afterAll, expect, it } from 'vitest';
import { createDiscovery } from '../../../../node/src/consensus/index.ts';
import { availableOrSkip } from '../../../support/available.ts';
import { ConsulAgent } from '../../../support/consul/agent.ts';
import { findConsul } from '../../../support/consul/find.ts';
import { buildTimeoutMs } from '../../../support/go-build.ts';
import { closeMembersAfterEach, nodes } from '../member/open-members.ts';
import { checkGrowth, withinMs } from './growth.ts';

const patience = { timeout: withinMs, interval: 200 };
let agent: ConsulAgent | null = null;

closeMembersAfterEach();
afterAll(() => agent?.stop());

it('members form and grow a cluster through a real Consul', { timeout: buildTimeoutMs + 240_000 }, async (context) => {
  const consul = (agent = await ConsulAgent.start(await availableOrSkip(context, findConsul), { acl: true }));
  const token = await consul.createToken('service "kv" { policy = "write" } node_prefix "" { policy = "read" }');
  const options = { type: 'consul', url: consul.address, serviceName: 'kv', token } as const;
  await checkGrowth(
    () => createDiscovery(options),
    () => undefined,
  );

  // A check begins as passing, so only its output shows that Consul has reached the member. The founder has unregistered.
  const outputs = async (): Promise<string[]> => {
    const checks = JSON.parse(await consul.get('/v1/agent/checks')) as Record<string, { readonly Output: string }>;
    return Object.values(checks).map(({ Output }) => Output);
  };
  await expect
    .poll(outputs, patience)
    .toEqual(nodes.map(() => expect.stringMatching(/^TCP connect .*Success/) as string));
  const leaders = async (): Promise<unknown> => JSON.parse(await consul.get('/v1/health/service/kv?tag=leader'));
  await expect.poll(leaders, patience).toHaveLength(1);
  expect(await (await createDiscovery(options)).getNodes()).toHaveLength(4);
});
