import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, it, onTestFinished } from 'vitest';
import { createAdminApi } from '../../../../node/src/consensus/admin/api.ts';
import type { ConsensusService } from '../../../../node/src/consensus/member/service.ts';

it('the admin API refuses a node that is named in the query, instead of acting on whichever one leads', async () => {
  const service = { member: { handle: () => undefined }, getLeader: () => 'a' } as unknown as ConsensusService<unknown>;
  const api = createAdminApi(service);
  const server = createServer((request, response) => void api.handle(request, response));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => server.close().closeAllConnections());
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/consensus/leadership/stepdown?node_id=b`;
  const answer = await fetch(url, { method: 'POST' });
  expect([answer.status, await answer.text()]).toEqual([400, expect.stringContaining('has no meaning in the query')]);
});
