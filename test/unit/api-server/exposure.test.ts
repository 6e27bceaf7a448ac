import { expect, it } from 'vitest';
import { exposureProblem } from '../../../node/src/api-server/start.ts';

it('an address that other machines can reach needs a token or CLUSTER_INSECURE', () => {
  const at = (host: string, apiAuthToken: string | null, insecure: boolean): string | null =>
    exposureProblem({ apiServerAddress: { host, port: 7070 }, apiAuthToken, insecure });
  expect(at('0.0.0.0', null, false)).toContain('API_SERVER_ADDR: 0.0.0.0 is not loopback');
  expect(at('127.0.0.1', null, false)).toBeNull();
  expect(at('0.0.0.0', 'correct-horse-battery', false)).toBeNull();
  expect(at('0.0.0.0', null, true)).toBeNull();
});
