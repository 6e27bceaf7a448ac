import type { FastifyInstance, FastifyRequest } from 'fastify';
import { TuttiError } from '../../../lib/errors.ts';
import { clip } from '../../../lib/text/clip.ts';
import { badRequest } from './errors.ts';

/** Parameters that clients add to bypass caches or to have JSON indented. They never select a different response. */
const withoutMeaning = /^(?:_.*|[\d.]+|t|ts|timestamp|cb|nocache|cachebust(?:er)?|rand(?:om)?|pretty)$/i;
/** Parameters that look as if they selected a run, a part of a run or a report format. A GET ignores all others. */
const selecting =
  /^(?:(?:test_?)?run.*|id|tenant|submission.*|plan.*|format|scenario|step|region|node.*|from|to|since|until|limit)$/i;
const maxShownLength = 100;

/** The query parameters that a route accepts. */
export interface QueryRule {
  readonly names: readonly string[];
  /** Ignore all other parameters, because probes, scrapers and browsers add their own. */
  readonly ignoresOthers?: true;
}

declare module 'fastify' {
  interface FastifyContextConfig {
    /** Default: the route takes no parameters. */
    readonly query?: QueryRule;
  }
}

/** Returns the `config` of a route that accepts these query parameters. */
export const taking = (...names: readonly string[]): { readonly query: QueryRule } => ({ query: { names } });

/** The `config` of a route that ignores its query, because there is nothing to select. */
export const ignoringQuery = { query: { names: [], ignoresOthers: true } } as const;

/** Refuses parameters that a route does not declare with 400, after the access checks and before the body is read. */
export function refuseUnknownParameters(server: FastifyInstance): void {
  server.addHook('preParsing', (request, _reply, payload, done) => {
    const problem = request.is404 ? null : queryProblem(request, request.routeOptions.config.query ?? { names: [] });
    done(problem === null ? null : badRequest(problem), payload);
  });
}

/**
 * Returns why the query of a request target such as `/result?run=7` is refused, or null. If the node ignored such a
 * parameter, the client could get data about the wrong run, or a change that it did not ask for.
 */
function queryProblem({ method, url }: FastifyRequest, { names, ignoresOthers }: QueryRule): string | null {
  const query = queryOf(url);
  const repeated = names.find((name) => query.getAll(name).length > 1);
  if (repeated !== undefined) return `the parameter "${repeated}" is given more than once; give it once`;
  const isRead = method === 'GET' || method === 'HEAD';
  const matters = (name: string): boolean => (isRead ? selecting.test(name) : !withoutMeaning.test(name));
  const unknown = [...query.keys()].find((name) => !names.includes(name) && matters(name));
  if (unknown === undefined || ignoresOthers) return null;
  const known = names.length === 0 ? 'no parameters' : `only ${names.map((name) => `"${name}"`).join(' and ')}`;
  return `unknown parameter "${unknown.slice(0, maxShownLength)}"; this request takes ${known} in its query`;
}

/** Returns the parameters of a request target. */
export function queryOf(target: string): URLSearchParams {
  const start = target.indexOf('?');
  return new URLSearchParams(start === -1 ? '' : target.slice(start));
}

/**
 * Returns a value that may be given in the query, in the body or in both, or null. Throws with status 400 if it is
 * empty in the query, as after an unset variable in a script, or if the two differ.
 */
export function parameter(request: FastifyRequest, name: string, inBody: string | null = null): string | null {
  const value = queryOf(request.url).get(name);
  if (value === '') throw badRequest(`the parameter "${name}" is empty; give it a value, or leave it out`);
  if (value !== null && inBody !== null && value !== inBody)
    throw badRequest(`"${name}" differs between the query and the body; give it once`);
  return value ?? inBody;
}

/** Throws RUN_NOT_FOUND if `?run_id=` names a run other than `runId`, which the response describes. */
export function requireRun(request: FastifyRequest, runId: string | null): void {
  const asked = parameter(request, 'run_id');
  if (asked === null || asked === runId) return;
  const kept =
    runId === null
      ? 'there has been no run yet'
      : `this route serves only the current or last run, "${runId}"; GET /runs lists earlier runs`;
  throw new TuttiError('RUN_NOT_FOUND', `run "${clip(asked)}" is not here: ${kept}`);
}
