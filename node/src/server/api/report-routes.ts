import type { FastifyInstance, FastifyReply } from 'fastify';
import { systemClock } from '../../lib/clock.ts';
import { TuttiError } from '../../lib/errors.ts';
import { ReportRenderer } from '../../report/thread/report-renderer.ts';
import { contentTypes, type DerivedFormat, derivedFormats, type ShownPlan } from '../../report/formats.ts';
import type { RunReport } from '../../load/result/schema/report.ts';
import { shared } from './http/answers.ts';
import { requireRun, taking } from './http/parameters.ts';
import { taskQueue } from '../../lib/async/task-queue.ts';

/** Supplies the current or last run to the report routes. */
export interface ReportSource {
  /** Rejects with RUN_NOT_FOUND if there has been no run. */
  report(): Promise<RunReport>;
  /** The plan as it was submitted, with its secrets. Null if there has been no run. */
  plan(): { readonly runId: string; readonly text: string } | null;
}

interface Download {
  readonly runId: string;
  readonly bytes: Buffer;
}

/** Adds `GET /plan` and the downloads `GET /result.html`, `.csv`, `.xml` and `.md`. The plan's secrets are masked. */
export function reportRoutes(server: FastifyInstance, source: ReportSource): void {
  const renderer = new ReportRenderer({ clock: systemClock });
  server.addHook('onClose', () => renderer.close());
  const config = taking('run_id');

  server.get('/plan', { config }, async (request, reply) => {
    const plan = source.plan();
    if (plan === null) throw new TuttiError('RUN_NOT_FOUND', 'there has been no run yet');
    requireRun(request, plan.runId);
    void reply.header('cache-control', 'no-store');
    return { run_id: plan.runId, plan: await renderer.maskPlan(plan.text) };
  });

  const planOf = async (runId: string): Promise<ShownPlan> => {
    const plan = source.plan();
    // The report comes from the leader, whose replica may be ahead of this one.
    if (plan?.runId !== runId) return { missing: 'the node that made this report did not have the plan of this run' };
    return { masked: await renderer.maskPlan(plan.text) };
  };

  for (const format of derivedFormats) {
    const render = async (): Promise<Download> => {
      const report = await source.report();
      const plan = format === 'html' ? await planOf(report.run.id) : withoutPlan;
      return { runId: report.run.id, bytes: await renderer.render(format, report, plan) };
    };
    const download = shared(oneAtATime(render), systemClock);
    server.get(`/result.${format}`, { config }, async (request, reply) => {
      const { runId, bytes } = await download();
      requireRun(request, runId);
      return sendDownload(reply, format, runId, bytes);
    });
  }
}

/** Sends a report as a file to save, so that a browser never shows it as a page of the node. */
export function sendDownload(
  reply: FastifyReply,
  format: DerivedFormat,
  runId: string,
  bytes: Uint8Array,
): FastifyReply {
  const name = `tutti-${runId.replace(/[^\w-]/g, '_')}.${format}`;
  return reply
    .type(contentTypes[format])
    .header('content-disposition', `attachment; filename="${name}"`)
    .header('x-content-type-options', 'nosniff')
    .header('cache-control', 'no-store')
    .send(bytes);
}

const withoutPlan: ShownPlan = { missing: 'only the HTML report shows the plan' };

/**
 * Lets all calls that arrive during a computation share the next one. `shared` alone would start four computations a
 * second, and they would queue up for the rendering thread.
 */
function oneAtATime<Answer>(compute: () => Promise<Answer>): () => Promise<Answer> {
  const inTurn = taskQueue();
  let next: Promise<Answer> | null = null;
  return () =>
    (next ??= inTurn(() => {
      next = null;
      return compute();
    }));
}
