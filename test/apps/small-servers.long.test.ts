import { expect, it } from 'vitest';
import { planFor, runAlone, smallLoads } from './support/small-loads.ts';
import { startSmallServer } from './support/small-servers.ts';

// small-servers.soak.test.ts has the other servers and loads.

it(
  'one user on two generators opens no connection that could hold the only worker of gunicorn',
  { timeout: 300_000 },
  async (context) => {
    const url = await startSmallServer(context, 'gunicorn', 'http', 1);
    const { totals } = await runAlone(planFor(url, smallLoads(2)['one user']!.plan), 2);
    expect(totals.requests).toBeGreaterThan(0);
    expect([totals.failedRequests, totals.connections?.opened]).toEqual([0, totals.requests]);
  },
);
