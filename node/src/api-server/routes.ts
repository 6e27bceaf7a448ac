import { isDeepStrictEqual } from 'node:util';
import type { FastifyInstance } from 'fastify';
import { monotonicMs } from '../lib/clock.ts';
import type { Log } from '../lib/log.ts';
import { orNull } from '../lib/or-null.ts';
import { badRequest } from '../server/api/http/errors.ts';
import { readChange, withUsualNames } from './desired-state/desired-state.ts';
import type { DesiredStateStore } from './desired-state/store.ts';
import type { HostProvider } from './hosts/host-provider.ts';

export interface ApiServerParts {
  readonly desired: DesiredStateStore;
  readonly provider: HostProvider;
  readonly unixMs: () => number;
  readonly log: Log;
}

/** Adds the api-server's routes, which the nodes, `tutti scale` and `tutti restart` call. */
export function apiServerRoutes(server: FastifyInstance, { desired, provider, unixMs, log }: ApiServerParts): void {
  // `curl -d` labels any body as a form. The server refuses the forms of web pages by their Origin.
  server.addContentTypeParser(
    ['text/plain', 'application/x-www-form-urlencoded'],
    { parseAs: 'string' },
    (_request, text, done) =>
      done(
        null,
        orNull((): unknown => JSON.parse(text.toString())),
      ),
  );
  server.get('/health', () => ({ status: 'ok' }));
  server.get('/ready', () => ({ ready: true }));

  const leaders = new LeaderWatch(monotonicMs, log);
  server.get('/desired_state', () => {
    leaders.leaderAsked();
    return desired.current;
  });
  server.put('/desired_state', (request) => {
    const before = desired.current;
    const state = desired.change(changeIn(withUsualNames(request.body), unixMs(), provider.most));
    if (!isDeepStrictEqual(state, before))
      log.info({ ...state, from: request.ip }, 'a client has changed the desired state');
    return state;
  });

  server.get('/hosts', () => provider.hosts());
  server.get('/current_hosts', async () => {
    leaders.nodeAsked();
    return (await provider.hosts()).map(({ name }) => name);
  });
  server.post('/desired_hosts', async (request, reply) => {
    const count = countIn(request.body, provider.most);
    await provider.ensure(count);
    return reply.code(202).send({ numDesiredHosts: count });
  });
  server.delete<{ Params: { readonly host: string } }>('/current_hosts/:host', async (request, reply) => {
    const { host } = request.params;
    await provider.remove(host);
    return reply.code(202).send({ host });
  });
}

/** `runningSince: "now"` means this machine's time, so the client's clock need not be right. */
function changeIn(body: unknown, nowMs: number, most: number): ReturnType<typeof readChange> {
  const isNow = (body as { readonly runningSince?: unknown } | null | undefined)?.runningSince === 'now';
  const change = isNow ? { ...(body as object), runningSince: new Date(nowMs).toISOString() } : body;
  try {
    return readChange(change, nowMs, most);
  } catch (error) {
    throw badRequest(`the desired state ${(error as Error).message}`);
  }
}

function countIn(body: unknown, most: number): number {
  const fields = typeof body === 'number' ? { numDesiredHosts: body } : withUsualNames(body);
  const { numDesiredHosts: count, ...others } = (fields ?? {}) as Readonly<Record<string, unknown>>;
  const isValid = typeof count === 'number' && Number.isInteger(count) && count >= 1 && count <= most;
  if (isValid && Object.keys(others).length === 0) return count;
  throw badRequest(`send N or {"numDesiredHosts": N}, with N from 1 to ${most}`);
}

/** Longer than an election takes, and longer than it takes to start all nodes one after the other. */
const warnAfterMs = 30_000;

/** What to do under `tutti api-server` if the disks of a majority are lost. */
const remedy =
  '`tutti status` says why. If a majority has lost its disks, no new host can be admitted: stop this api-server, and ' +
  'use `tutti recover` to make a new cluster from a remaining disk (docs/reference/self-healing.md, "Lost disks")';

/**
 * Warns when the nodes run but have no leader. The api-server never calls them, but all of them ask for the hosts, and
 * only a leader asks for the desired state.
 */
export class LeaderWatch {
  readonly #nowMs: () => number;
  readonly #log: Log;
  /** The time of the first request from a node since the last request from a leader. */
  #sinceMs: number | null = null;
  #hasWarned = false;

  constructor(nowMs: () => number, log: Log) {
    this.#nowMs = nowMs;
    this.#log = log;
  }

  leaderAsked(): void {
    this.#sinceMs = null;
    this.#hasWarned = false;
  }

  nodeAsked(): void {
    this.#sinceMs ??= this.#nowMs();
    if (this.#hasWarned || this.#nowMs() - this.#sinceMs < warnAfterMs) return;
    this.#hasWarned = true;
    this.#log.warn({}, `the nodes have had no leader for ${warnAfterMs / 1_000} s; ${remedy}`);
  }
}
