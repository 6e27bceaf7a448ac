import type { FastifyInstance, FastifyRequest } from 'fastify';
import { TuttiError } from '../../../lib/errors.ts';
import { clip } from '../../../load/plan/values/units.ts';
import { badRequest } from './errors.ts';

/** Names that clients add to get past caches or to have JSON indented. They never ask for another answer. */
const withoutMeaning = /^(?:_.*|[\d.]+|t|ts|timestamp|cb|nocache|cachebust(?:er)?|rand(?:om)?|pretty)$/i;
/** Names by which a reader asks for another run, a part of it or another form. Any other one has always been harmless. */
const selecting =
  /^(?:(?:test_?)?run.*|id|tenant|submission.*|plan.*|format|scenario|step|region|node.*|from|to|since|until|limit)$/i;
const maxShownLength = 100;

/** The query parameters that a route obeys. */
export interface QueryRule {
  readonly names: readonly string[];
  /** For probes, scrapers and browsers, which add parameters of their own to requests that select nothing. */
  readonly ignoresOthers?: true;
}

declare module 'fastify' {
  interface FastifyContextConfig {
    /** Default: the route takes no parameters. */
    readonly query?: QueryRule;
  }
}

/** Returns the `config` of a route that obeys these query parameters. */
export const taking = (...names: readonly string[]): { readonly query: QueryRule } => ({ query: { names } });

/** The `config` of a route whose answer no parameter could select. */
export const ignoringQuery = { query: { names: [], ignoresOthers: true } } as const;

/** Answers 400 to parameters that a route does not declare, after the checks of access and before the body is read. */
export function refuseUnknownParameters(server: FastifyInstance): void {
  server.addHook('preParsing', (request, _reply, payload, done) => {
    const problem = request.is404 ? null : queryProblem(request, request.routeOptions.config.query ?? { names: [] });
    done(problem === null ? null : badRequest(problem), payload);
  });
}

/**
 * Returns why the query of a request target such as `/result?run=7` is refused, or null. A parameter that was ignored
 * would get the client an answer to another question, or a change that it did not ask for.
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
 * Returns a value that may be given in the query, in the body or in both, or null. Throws with status 400 if it is empty
 * in the query, as after an unset variable in a script, or if the two differ.
 */
export function parameter(request: FastifyRequest, name: string, inBody: string | null = null): string | null {
  const value = queryOf(request.url).get(name);
  if (value === '') throw badRequest(`the parameter "${name}" is empty; give it a value, or leave it out`);
  if (value !== null && inBody !== null && value !== inBody)
    throw badRequest(`"${name}" differs between the query and the body; give it once`);
  return value ?? inBody;
}

/** Throws RUN_NOT_FOUND if `?run_id=` names another run than the one that the answer is about. */
export function requireRun(request: FastifyRequest, runId: string | null): void {
  const asked = parameter(request, 'run_id');
  if (asked === null || asked === runId) return;
  const kept =
    runId === null
      ? 'there has been no run yet'
      : `only the current or last run is, which is "${runId}"; GET /runs lists the earlier ones`;
  throw new TuttiError('RUN_NOT_FOUND', `run "${clip(asked)}" is not here: ${kept}`);
}
