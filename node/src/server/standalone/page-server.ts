import { randomBytes } from 'node:crypto';
import { systemClock } from '../../lib/clock.ts';
import { TuttiError } from '../../lib/errors.ts';
import type { Log } from '../../lib/log.ts';
import { ownHostNames } from '../../lib/net/host-header.ts';
import { standaloneNode } from '../../load/running.ts';
import type { History } from '../../load/saved-results.ts';
import { historyRoutes } from '../api/history-routes.ts';
import { startHttpServer, type HttpServer } from '../api/http/http-server.ts';
import { requireRun, taking } from '../api/http/parameters.ts';
import { protectReading } from '../api/http/protect-reading.ts';
import { reportRoutes } from '../api/report-routes.ts';
import { runRoutes } from '../api/routes.ts';
import { authorizing, TokenGuard } from '../api/http/token-guard.ts';
import { pageRoutes } from '../page/routes.ts';
import type { LocalRuns } from './local-runs.ts';

const host = '127.0.0.1';
/** The page uses this port whenever it is free, so that you can forward it over SSH. */
const usualPort = 8089;

export interface PageServer {
  /** Contains the token that lets the page start, change and stop runs. */
  readonly url: string;
  close(): Promise<void>;
}

/**
 * Serves the live page of `tutti run --open` on loopback. Other users of the machine can reach loopback too, so changes
 * need a token that only this process prints. With `protectsReading`, reading needs the token as well. Rejects with
 * SETTINGS_INVALID if it cannot listen.
 */
export async function startPageServer(
  runs: LocalRuns,
  history: History,
  log: Log,
  protectsReading = false,
): Promise<PageServer> {
  const token = randomBytes(16).toString('hex');
  const guard = new TokenGuard({ token: () => token, clock: systemClock, log });
  const backend = { runs, region: 'local', status: () => ({ nodeId: standaloneNode }) };
  const cluster = { isStandalone: true, leaderId: null, members: [], problems: [] };
  const listen = (port: number): Promise<HttpServer> =>
    startHttpServer({ host, port, ownNames: ownHostNames([host]), log }, '--open', (server) => {
      if (protectsReading) protectReading(server, guard);
      runRoutes(server, { backend, guard, log, cluster: () => cluster });
      reportRoutes(server, runs, guard);
      // The history has results of this user that were never meant for this page, so other users must not read it.
      void server.register((scope, _options, done) => {
        if (!protectsReading) scope.addHook('onRequest', authorizing(guard));
        historyRoutes(scope, history);
        done();
      });
      // Only the plan's owner knows the token, so the editor may get the plan with its secrets.
      server.get('/plan/text', { onRequest: authorizing(guard), config: taking('run_id') }, (request, reply) => {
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
