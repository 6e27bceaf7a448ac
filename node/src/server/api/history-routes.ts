import type { FastifyInstance, FastifyRequest } from 'fastify';
import { systemClock } from '../../lib/clock.ts';
import { TuttiError } from '../../lib/errors.ts';
import { clip } from '../../lib/text/clip.ts';
import { ReportRenderer } from '../../report/thread/report-renderer.ts';
import { derivedFormats } from '../../report/formats.ts';
import { findRun, type KeptRun } from '../../load/comparisons.ts';
import type { History } from '../../load/saved-results.ts';
import { shared } from './http/answers.ts';
import { sendDownload } from './report-routes.ts';
import { taskQueue } from '../../lib/async/task-queue.ts';

const withoutPlan = { missing: 'the history does not keep plans' };

/**
 * Adds `GET /runs`, `GET /runs/ID`, and the downloads `GET /runs/ID/result.html`, `.csv`, `.xml` and `.md`. The node
 * serves them from its own disk, so they work without a leader.
 */
export function historyRoutes(
  server: FastifyInstance,
  history: Pick<History, 'list' | 'json' | 'problemOf'>,
  clock = systemClock,
): void {
  const renderer = new ReportRenderer({ clock });
  server.addHook('onClose', () => renderer.close());
  const list = shared(() => history.list(), clock);
  const runOf = async (request: FastifyRequest): Promise<KeptRun> => {
    const { id } = request.params as { readonly id: string };
    const { runs } = await list();
    const run = findRun(runs, id);
    if (run !== null) return run;
    const problem = await history.problemOf(id);
    if (problem !== null) throw new TuttiError('RESULT_UNREADABLE', problem);
    throw new TuttiError(
      'RUN_NOT_FOUND',
      `run "${clip(id)}" is not in this node's history; GET /runs lists the available runs`,
    );
  };
  // Results may be large, so the node unpacks one at a time, however many clients ask.
  const inTurn = taskQueue();

  server.get('/runs', () => list());
  server.get('/runs/:id', async (request, reply) => {
    const { key } = await runOf(request);
    return reply.type('application/json; charset=utf-8').send(await inTurn(() => history.json(key)));
  });
  for (const format of derivedFormats)
    server.get(`/runs/:id/result.${format}`, async (request, reply) => {
      const { id, key } = await runOf(request);
      const bytes = await inTurn(async () => renderer.renderJson(format, await history.json(key), withoutPlan));
      return sendDownload(reply, format, id, bytes);
    });
}
