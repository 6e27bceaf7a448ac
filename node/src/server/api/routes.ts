import { randomUUID } from 'node:crypto';
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify';
import { z } from 'zod';
import { type Clock, systemClock } from '../../lib/clock.ts';
import { TuttiError } from '../../lib/errors.ts';
import { visibleJson } from '../../lib/escape/json.ts';
import type { Log } from '../../lib/log.ts';
import type { Reloaded, StopRequest } from '../../cluster/coordinator/run-service.ts';
import { newestFormat } from '../../cluster/state/formats.ts';
import { clip } from '../../lib/text/clip.ts';
import type { ApiBackend } from './backend.ts';
import { PlanChecker } from '../../load/parsing.ts';
import type { LiveView } from '../../load/result/progress.ts';
import type { LoadChange } from '../../load/schedule/requested-change.ts';
import { checkPlanContentType } from './http/access.ts';
import { shared } from './http/answers.ts';
import { badRequest, sendRefusal } from './http/errors.ts';
import { clusterHealth, nodeState, readiness } from './health.ts';
import { ignoringQuery, parameter, queryOf, type QueryRule, requireRun, taking } from './http/parameters.ts';
import { acceptPlans, type SubmittedPlan, submittedPlan } from './submitted-plan.ts';
import { isLoopback } from '../../lib/net/loopback.ts';
import { formatAddress, isWildcard, parseAddress } from '../../lib/net/address.ts';

const maxIdempotencyKeyLength = 200;
const maxFileNameLength = 1000;
const keyPrefix = 'key:';
/** How long the thread that writes profiles into plans waits for another plan. */
const editorIdleMs = 60_000;

/** What the run routes need. Both a node and `tutti run --open` provide it. */
export interface RunsBackend extends Pick<ApiBackend, 'runs' | 'region'> {
  status(): { readonly nodeId: string };
}

/** Adds the routes that only a node of a cluster has. */
export function nodeRoutes(server: FastifyInstance, backend: ApiBackend, log: Log, clock = systemClock): void {
  server.get('/health/cluster', () => clusterHealth(backend));
  server.get('/health', { config: ignoringQuery }, async () => {
    const run = await backend.latestRun();
    const status = backend.status();
    return {
      status: 'ok',
      node_id: status.nodeId,
      region: backend.region,
      node_state: nodeState(status),
      run_id: run?.runId ?? null,
      run_state: run?.state ?? null,
      readable_format: newestFormat,
    };
  });
  server.get('/ready', { config: ignoringQuery }, (_request, reply) => {
    const answer = readiness(backend.status());
    return reply.code(answer.ready ? 200 : 503).send(answer);
  });
  const metrics = async (): Promise<Answer> => {
    const runId = backend.localRun()?.runId ?? null;
    const { contentType, text } = await backend.metrics();
    return { runId, contentType, bytes: Buffer.from(text) };
  };
  answerTogether(server, clock, '/metrics', metrics, { names: ['run_id'], ignoresOthers: true });
  answerTogether(server, clock, '/result/local', () =>
    backend.localResult().then((report) => json(report.run.id, report)),
  );
  server.post('/reload', async (request, reply) => {
    if (Buffer.isBuffer(request.body) && request.body.length > 0)
      throw badRequest('POST /reload reads the plan from its source; to run the plan in this body, use POST /config');
    const reloaded = await backend.reload(whileConnected(reply));
    log.info({ run: reloaded.runId || undefined, from: request.ip }, 'a client has reloaded the plan');
    return answerSubmitted(reply, backend, reloaded);
  });
}

/** An encoded response. All clients share its bytes, so slow clients cost no extra memory. */
interface Answer {
  /** The run that the response describes, if any. */
  readonly runId: string | null;
  readonly contentType: string;
  readonly bytes: Buffer;
}

const json = (runId: string | null, answer: object): Answer => ({
  runId,
  contentType: 'application/json; charset=utf-8',
  bytes: Buffer.from(visibleJson(JSON.stringify(answer))),
});

/** Adds a GET route about the current or last run that is costly to compute. Concurrent requests share a response. */
function answerTogether(
  server: FastifyInstance,
  clock: Clock,
  path: string,
  compute: () => Promise<Answer>,
  query: QueryRule = { names: ['run_id'] },
): void {
  const answer = shared(compute, clock);
  server.get(path, { config: { query } }, async (request, reply) => {
    const { runId, contentType, bytes } = await answer();
    requireRun(request, runId);
    return reply.type(contentType).send(bytes);
  });
}

/** Adds the routes that show and control runs. */
export function runRoutes(
  server: FastifyInstance,
  parts: {
    readonly backend: RunsBackend;
    readonly cluster: () => LiveCluster;
    readonly log: Log;
    readonly clock?: Clock;
  },
): void {
  const { backend, cluster, log, clock = systemClock } = parts;
  answerTogether(server, clock, '/run', () =>
    backend.runs.progress().then((progress) => json(progress.runId, progress)),
  );
  answerTogether(server, clock, '/result', () => backend.runs.report().then((report) => json(report.run.id, report)));
  answerTogether(server, clock, '/live', async () => {
    const run = await backend.runs.live();
    const view: LiveView = { nodeId: backend.status().nodeId, ...cluster(), run };
    return json(run?.progress.runId ?? null, view);
  });

  acceptPlans(server);
  const requirePlan = (request: FastifyRequest, reply: FastifyReply): Promise<void> =>
    sendRefusal(reply, checkPlanContentType(request.headers['content-type']));

  const withPlan = { onRequest: requirePlan, config: taking('file', 'profile') };
  const editor = new PlanChecker({ clock, idleMs: editorIdleMs });
  server.addHook('onClose', () => editor.close());
  const planOf = async (request: FastifyRequest): Promise<SubmittedPlan & { readonly fileName?: string }> => {
    const [name, profile] = [fileNameOf(request), parameter(request, 'profile')];
    const plan = { ...(await submittedPlan(request, name.fileName)), ...name };
    return profile === null ? plan : { ...plan, planText: await editor.withProfile(plan.planText, profile) };
  };

  server.post('/config', withPlan, async (request, reply) => {
    const id = submissionId(request);
    const plan = await planOf(request);
    const submitted = await backend.runs
      .submit({ ...plan, submissionId: id }, whileConnected(reply))
      .catch((thrown: unknown) => {
        throw withClientsKey(TuttiError.from(thrown), id);
      });
    if (submitted.created) log.info({ run: submitted.runId, from: request.ip }, 'a client has submitted this run');
    return answerSubmitted(reply, backend, { ...submitted, waitsFor: null, changed: false });
  });

  server.post('/validate', withPlan, async (request) => {
    const warnings = await backend.runs.validate(await planOf(request));
    return { status: 'valid', warnings };
  });

  server.post('/load', { config: taking('run_id') }, async (request, reply) => {
    const { runId, change } = loadRequestOf(request);
    await backend.runs.changeLoad({ runId, change }, whileConnected(reply));
    log.info({ run: runId, from: request.ip, ...change }, 'a client has changed the load of this run');
    return { status: 'changed', run_id: runId };
  });

  server.post('/stop', { config: taking('run_id', 'tenant') }, async (request, reply) => {
    const stopped = await backend.runs.stop(stopRequestOf(request), whileConnected(reply));
    log.info({ run: stopped.runId, from: request.ip }, 'a client is stopping this run');
    return { stopped: true, run_id: stopped.runId, unconfirmed: stopped.unconfirmed ?? [] };
  });
}

function answerSubmitted(
  reply: FastifyReply,
  backend: RunsBackend,
  { runId, changed, created, missing, version, waitsFor, warning }: Reloaded,
): FastifyReply {
  const { nodeId } = backend.status();
  const common = { created, missing, warning, node_id: nodeId, region: backend.region };
  if (waitsFor !== null)
    return reply.code(202).send({ status: 'waiting', run_id: null, waits_for: waitsFor, plan: version, ...common });
  return reply.code(created ? 202 : 200).send({ status: changed ? 'changed' : 'accepted', run_id: runId, ...common });
}

/** Returns a signal that aborts when the client disconnects before it has its response. */
function whileConnected(reply: FastifyReply): AbortSignal {
  const gone = new AbortController();
  reply.raw.once('close', () => {
    if (!reply.raw.writableFinished) gone.abort();
  });
  return gone.signal;
}

/** An unclear request is refused, because it could stop another user's run. */
function stopRequestOf(request: FastifyRequest): StopRequest {
  const body = request.body ?? {};
  const { tenant = null, run_id: runId = null, ...others } = body as Record<string, unknown>;
  const isRecord = typeof body === 'object' && !Array.isArray(body) && Object.keys(others).length === 0;
  if (!isRecord || !isTextOrNull(tenant) || !isTextOrNull(runId)) {
    throw badRequest(
      'send no body (to stop the current run, whoever started it) or {"run_id": "...", "tenant": "..."}',
    );
  }
  return { tenant: parameter(request, 'tenant', tenant), runId: parameter(request, 'run_id', runId) };
}

const loadRequest = z.strictObject({
  run_id: z.string().min(1).exactOptional(),
  scenario: z.string().min(1).exactOptional(),
  rate: z.number().exactOptional(),
  users: z.number().exactOptional(),
  duration_ms: z.number().exactOptional(),
});

function loadRequestOf(request: FastifyRequest): { readonly runId: string; readonly change: LoadChange } {
  const { run_id: inBody, scenario, ...numbers } = loadRequest.safeParse(request.body).data ?? {};
  const runId = parameter(request, 'run_id', inBody);
  if (runId === null || Object.keys(numbers).length === 0)
    throw badRequest('send JSON with the "run_id" and at least one of the numbers "rate", "users" and "duration_ms"');
  const { rate: ratePerSecond, users, duration_ms: durationMs } = numbers;
  const change = {
    ...(scenario !== undefined && { scenario }),
    ...(ratePerSecond !== undefined && { ratePerSecond }),
    ...(users !== undefined && { users }),
    ...(durationMs !== undefined && { durationMs }),
  };
  return { runId, change };
}

function isTextOrNull(value: unknown): value is string | null {
  return value === null || typeof value === 'string';
}

/** With an Idempotency-Key a repeated request is the same submission; without one every request is a new one. */
function submissionId(request: FastifyRequest): string {
  const key = request.headers['idempotency-key'];
  if (typeof key !== 'string' || key === '') return `request:${randomUUID()}`;
  if (key.length > maxIdempotencyKeyLength)
    throw badRequest(`Idempotency-Key: at most ${maxIdempotencyKeyLength} characters, not ${key.length}`);
  return `${keyPrefix}${key}`;
}

/** Puts the client's own key into the message, without the prefix that its submission id has. */
function withClientsKey(error: TuttiError, id: string): TuttiError {
  if (error.code !== 'KEY_REUSED') return error;
  const shownKey = `the Idempotency-Key "${id.slice(keyPrefix.length)}"`;
  return new TuttiError(
    error.code,
    error.message.replace(id, () => shownKey),
    { cause: error },
  );
}

/**
 * `?file=` names the plan in messages about its problems. The name is only displayed, so a long name is shortened
 * instead of refused.
 */
function fileNameOf(request: FastifyRequest): { readonly fileName?: string } {
  const file = queryOf(request.url).get('file') ?? '';
  return file === '' ? {} : { fileName: clip(file, maxFileNameLength) };
}

/** What `GET /live` says besides the run. */
type LiveCluster = Pick<LiveView, 'isStandalone' | 'leaderId' | 'members' | 'problems'>;

/** Describes the cluster as this node sees it. Assumes that all nodes use the same `scheme`. */
export function liveCluster(backend: ApiBackend, scheme: string): LiveCluster {
  const { leaderId, nodeId, problems } = backend.status();
  const others = backend.peers().map(({ address, expectedId, identity, state }) => ({
    id: identity?.nodeId ?? expectedId ?? address,
    region: identity?.region ?? null,
    url: identity === null ? null : apiUrl(scheme, identity.apiAddress, address),
    connected: state === 'connected',
  }));
  const members = [{ id: nodeId, region: backend.region, url: null, connected: true }, ...others];
  return {
    isStandalone: false,
    leaderId,
    members: members.sort((one, other) => (one.id < other.id ? -1 : 1)),
    problems: problems.map(({ address, reason }) => `${address}: ${reason}`),
  };
}

/** Returns null if a browser could not reach the peer's API at this address, or would reach another machine. */
function apiUrl(scheme: string, apiAddress: string, peerAddress: string): string | null {
  const [api, peer] = [parseAddress(apiAddress, 0), parseAddress(peerAddress, 0)];
  if (typeof api === 'string' || typeof peer === 'string' || api.port === 0) return null;
  if (isLoopback(api.host) && !isLoopback(peer.host)) return null;
  return `${scheme}://${formatAddress(isWildcard(api.host) ? peer.host : api.host, api.port)}`;
}
