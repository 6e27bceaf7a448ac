import { planLimits } from '../../load/plan/limits.ts';
import { mostFrequent } from '../../lib/collections.ts';
import { type DraftStep, stepsOf } from '../plan/draft-plan.ts';
import type { Reader, ReaderParts } from '../reader.ts';
import { listOf, recordOf, textOf } from '../text/json.ts';
import { ApiDocument, type Operation } from './document.ts';
import { IdSources } from './id-sources.ts';
import { IdVariables } from './id-variables.ts';
import { Sampler } from './sampler.ts';
import { ScenarioBuilder } from './scenario-builder.ts';
import { pathOf, Security } from './security.ts';

/** Makes a scenario of each tag of an OpenAPI document. */
export const readOpenApi: Reader = (content, parts) => {
  const { omissions, options } = parts;
  const document = new ApiDocument(recordOf(content), options.documentUrl);
  const security = new Security(document, parts);
  const chosen = chosenOperations(document, security, parts);
  const variables = new IdVariables(omissions);
  const shared = {
    ...parts,
    document,
    security,
    variables,
    sampler: new Sampler(document),
    sources: new IdSources(document, chosen),
    allSources: new IdSources(document, document.operations),
  };
  const scenarios = [...byScenario(chosen)].map(([name, operations]) =>
    new ScenarioBuilder(operations, shared).build(name),
  );
  shareAuth(stepsOf(scenarios));
  const prefix = pathOf(mostFrequent(chosen.map((operation) => document.serverOf(operation))) ?? '');
  if (prefix !== '' && URL.parse(options.baseUrl ?? '')?.pathname === '/')
    omissions.note('the path of the server', `--base-url replaces ${prefix} too; add it if the target needs it`);
  const address = `the address of the server, such as http://localhost:8000${prefix && `, without ${prefix}`}`;
  return {
    name: textOf(recordOf(document.root.info).title) || 'API',
    comments: [
      'Each tag is a scenario. The document does not say in which order or how often users call the operations,',
      'so reorder the steps and set weights. A failed step ends its iteration only if later steps need its values.',
    ],
    variables: variables.guessed,
    hints: new Map([...security.hints, ['env.BASE_URL', address]]),
    scenarios,
  };
};

function chosenOperations(document: ApiDocument, security: Security, parts: ReaderParts): readonly Operation[] {
  const reasons = new Map(
    document.operations.map((each) => [each, reasonAgainst(each, parts) ?? security.reasonAgainst(each)]),
  );
  for (const [operation, reason] of reasons) {
    const login = reason === null ? security.loginBefore(operation) : undefined;
    if (login !== undefined)
      reasons.set(login.operation, 'that log in (scenarios that need a login start with it, once per user)');
  }
  for (const [{ source }, reason] of reasons) if (reason !== null) parts.omissions.leaveOut(reason, source);
  return document.operations.filter((operation) => reasons.get(operation) === null);
}

function byScenario(operations: readonly Operation[]): ReadonlyMap<string, readonly Operation[]> {
  const groups = new Map<string, Operation[]>();
  for (const operation of operations) {
    const wanted =
      textOf(listOf(operation.fields.tags)[0]) ||
      (operation.path.split('/').find((each) => /^(?!api$|v\d)[\w-]+$/.test(each)) ?? 'root');
    const name = groups.has(wanted) || groups.size < planLimits.scenarios - 1 ? wanted : 'others';
    groups.set(name, [...(groups.get(name) ?? []), operation]);
  }
  return groups;
}

function reasonAgainst({ method, path, fields }: Operation, { options }: ReaderParts): string | null {
  const tags = listOf(fields.tags).map((tag) => textOf(tag).toLowerCase());
  const isChosen = [
    ...(options.tag ?? []).map((tag) => tags.includes(tag.toLowerCase())),
    ...(options.path ?? []).map((start) => `${path}/`.startsWith(`/${start}/`.replace(/\/+/g, '/'))),
  ];
  if (isChosen.length > 0 && !isChosen.includes(true)) return 'not chosen by --tag or --path';
  return method === 'DELETE' && options.deletes !== true ? 'that delete (--deletes includes them)' : null;
}

/**
 * Gives the most common `auth` to operations that need none. The server ignores it there, and the plan can then state
 * it once for all steps.
 */
function shareAuth(steps: readonly DraftStep[]): void {
  const usual = mostFrequent(steps.flatMap(({ auth }) => (auth === undefined ? [] : [JSON.stringify(auth)])));
  const { auth, request } = steps.find((step) => JSON.stringify(step.auth) === usual) ?? {};
  for (const step of steps) {
    const hasOwn = step.request.headers.some(({ name }) => name.toLowerCase() === 'authorization');
    if (auth !== undefined && !hasOwn && step.request.base === request?.base) step.auth ??= auth;
  }
}
