import { randomBytes } from 'node:crypto';
import { TuttiError } from '../../lib/errors.ts';
import type { Log } from '../../lib/log.ts';
import { ownHostNames } from '../../lib/net/host-header.ts';
import { standaloneNode } from '../../load/running.ts';
import type { History } from '../../load/saved-results.ts';
import { historyRoutes } from '../api/history-routes.ts';
import { startHttpServer, type HttpServer } from '../api/http/http-server.ts';
import { requireRun, taking } from '../api/http/parameters.ts';
import { reportRoutes } from '../api/report-routes.ts';
import { runRoutes } from '../api/routes.ts';
import { pageRoutes } from '../page/routes.ts';
import type { LocalRuns } from './local-runs.ts';

const host = '127.0.0.1';
/** The page uses this port whenever it is free, so that you can forward it over SSH. */
const usualPort = 8089;

export interface PageServer {
  /** Contains the token that lets the page show, start, change and stop runs. */
  readonly url: string;
  close(): Promise<void>;
}

/**
 * Serves the live page of `tutti run --open` on loopback. Other users of the machine can reach loopback too, so its data
 * needs a token that only this process prints. Rejects with SETTINGS_INVALID if it cannot listen.
 */
export async function startPageServer(runs: LocalRuns, history: History, log: Log): Promise<PageServer> {
  const token = randomBytes(16).toString('hex');
  const backend = { runs, region: 'local', status: () => ({ nodeId: standaloneNode }) };
  const cluster = { isStandalone: true, leaderId: null, members: [], problems: [] };
  const listen = (port: number): Promise<HttpServer> =>
    startHttpServer({ host, port, ownNames: ownHostNames([host]), token: () => token, log }, '--open', (server) => {
      runRoutes(server, { backend, log, cluster: () => cluster });
      reportRoutes(server, runs);
      historyRoutes(server, history);
      // Only the plan's owner knows the token, so the editor may get the plan with its secrets.
      server.get('/plan/text', { config: taking('run_id') }, (request, reply) => {
        const plan = runs.plan();
        if (plan === null) throw new TuttiError('RUN_NOT_FOUND', 'there has been no run yet');
        requireRun(request, plan.runId);
        return reply.header('cache-control', 'no-store').send({ run_id: plan.runId, plan: plan.text });
      });
      pageRoutes(server);
    });
  const server = await listen(usualPort).catch((thrown: unknown) => {
    if (TuttiError.from(thrown).code !== 'ADDRESS_IN_USE') throw thrown;
    return listen(0);
  });
  return { url: `http://${host}:${server.address.port}/#token=${token}`, close: () => server.close() };
}
