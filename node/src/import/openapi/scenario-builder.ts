import { type Place, toTemplates, valuesOf } from '../http/request.ts';
import { createStep, type DraftScenario, type DraftStep } from '../plan/draft-plan.ts';
import type { ReaderParts } from '../reader.ts';
import { recordOf, textOf } from '../text/json.ts';
import { singular, spaced } from '../text/names.ts';
import { literal, placeholder, substitute } from '../text/templates.ts';
import { isIdName } from '../values/id-names.ts';
import { isAccountPasswordName, isCredentialHeader, isSecret } from '../values/secrets.ts';
import { type ApiDocument, type Operation, unlessUnreadable } from './document.ts';
import type { IdSource, IdSources } from './id-sources.ts';
import type { IdVariables } from './id-variables.ts';
import type { Login } from './login.ts';
import { sampleRequest } from './operation-request.ts';
import type { Sampler } from './sampler.ts';
import { changingSamples } from './scalars.ts';
import { type Security, tokenVariable } from './security.ts';

const uniqueField = /\b(?:e ?mail|user ?name|login|slug)$/;

/** What the scenarios of a document share. */
export interface BuilderParts extends ReaderParts {
  readonly document: ApiDocument;
  readonly sampler: Sampler;
  readonly security: Security;
  readonly sources: IdSources;
  /** Like `sources`, but includes the operations that the plan leaves out. */
  readonly allSources: IdSources;
  readonly variables: IdVariables;
}

/** Builds the steps of one scenario. Each step comes after the steps that provide its token and its ids. */
export class ScenarioBuilder {
  readonly #own: readonly Operation[];
  readonly #parts: BuilderParts;
  /** The step of each operation, in the order in which they run. The step is null if the operation cannot be read. */
  readonly #steps = new Map<Operation, DraftStep | null>();
  /**
   * The operations whose steps are still being built. Such an operation cannot provide an id to another step yet, which
   * prevents cycles.
   */
  readonly #open = new Set<Operation>();

  constructor(operations: readonly Operation[], parts: BuilderParts) {
    this.#own = operations;
    this.#parts = parts;
  }

  /** Builds the scenario. DELETE operations come last, and among them the longest paths come first. */
  build(name: string): DraftScenario {
    const depth = ({ method, path }: Operation): number => (method === 'DELETE' ? 1000 - path.split('/').length : 0);
    for (const operation of this.#own.toSorted((a, b) => depth(a) - depth(b))) this.#stepOf(operation);
    return { name, steps: [...this.#steps.values()].filter((step) => step !== null) };
  }

  #stepOf(operation: Operation): DraftStep | null {
    if (this.#open.has(operation)) return null;
    if (!this.#steps.has(operation)) {
      this.#open.add(operation);
      const read = (): DraftStep => this.#read(operation);
      const isOwn = this.#own.includes(operation);
      const step = isOwn ? this.#parts.omissions.attempt(operation.source, read) : unlessUnreadable(read);
      this.#steps.set(operation, step && (isOwn ? step : { ...step, source: '' }));
      this.#open.delete(operation);
    }
    return this.#steps.get(operation)!;
  }

  #read(operation: Operation): DraftStep {
    const { document, sampler, security, sources, omissions } = this.#parts;
    const { source, fields } = operation;
    const login = security.logins.find((each) => each.operation === operation);
    const { request, inPath, cookies, madeUp, problems } = sampleRequest(document, sampler, operation, {
      hasId: (name) => sources.ofField(operation, name, false).some(({ producer }) => producer !== operation),
      isWanted: (name) => [login?.user, login?.password].includes(spaced(name)) || sources.isLinked(operation, name),
    });
    const before = security.loginBefore(operation);
    if (before !== undefined) this.#stepOf(before.operation);
    const ids = new Map<string, string>();
    const pathPattern = operation.path.replace(/#.*/, '').replaceAll(' ', '%20');
    const path = substitute(pathPattern, /\{([^{}]+)\}/g, ([, name = '']) => {
      const variable = this.#pathVariable(operation, name, inPath.find((each) => each.name === name)?.value ?? '1');
      ids.set(spaced(name), variable);
      return placeholder(variable);
    });
    const find = (value: string, place: Place): string | null => this.#templateFor(operation, login, ids, value, place);
    const filled = toTemplates({ ...request, path: '' }, find);
    const inCookies = cookies.map(({ name, value }) => ({
      name: 'Cookie',
      value: `${literal(name)}=${find(value, { in: 'field', name }) ?? literal(value)}`,
    }));
    const headers = [...filled.headers, ...inCookies];
    // Frameworks generate ids such as `read_item_items__id__get`.
    const isGenerated = textOf(fields.operationId).endsWith(`_${operation.method.toLowerCase()}`);
    const name = (isGenerated && textOf(fields.summary)) || textOf(fields.operationId) || source;
    const step = createStep(name, source, { ...filled, path, headers });
    const statuses = Object.keys(recordOf(fields.responses)).filter((status) => /^[23]\d\d$/.test(status));
    if (statuses.length > 0) step.documentedStatuses = statuses.map(Number);
    if (madeUp.length > 0 && login === undefined)
      step.comments.push(`Generated from the schema: ${madeUp.join(', ')}.`);
    // Report only the first few problems, because one recursive schema causes the same problem in many fields.
    for (const problem of problems.slice(0, 5)) {
      step.comments.push(`Fix this value: ${problem}.`);
      omissions.note('values that do not satisfy their schema', `${source}: ${problem}`);
    }
    if (operation.method === 'POST' && login === undefined) this.#noteRepeated(step);
    security.addTo(step, operation);
    if (login !== undefined && security.isNeeded(login)) {
      if (login.token !== null)
        step.extract.push({ value: { type: login.token.type!, name: tokenVariable, ...login.token } });
      step.comments.push('Each user logs in once, and again when `ttl` has passed.');
      step.keys.cache = { ttl: '5m' };
      step.isLogin = true;
    } else step.keys.onFailure = 'continue';
    return step;
  }

  /** Notes the examples in a body that servers usually accept only once. */
  #noteRepeated({ request, source, comments }: DraftStep): void {
    for (const [value, { name }] of valuesOf({ ...request, path: '', query: [], headers: [] })) {
      if (value.includes('${') || !(uniqueField.test(spaced(name)) || /^[^\s@]+@[^\s@]+$/.test(value))) continue;
      this.#parts.omissions.note(
        'examples that every iteration repeats; if they must be unique, add --replay',
        `${source}: ${name}`,
      );
      comments.push(`Every iteration sends the same ${name}. If it must be unique, add \${randomString(8)} to it.`);
    }
  }

  /** Returns the template for a credential, an id or a date, or null. `ids` has the variables of the path. */
  #templateFor(
    operation: Operation,
    login: Login | undefined,
    ids: ReadonlyMap<string, string>,
    value: string,
    place: Place,
  ): string | null {
    const { security, sources, omissions } = this.#parts;
    const [where, name] = [place.in, fieldNameOf(place)];
    const words = spaced(name);
    if (where === 'path' || words === '') return null;
    if (words === login?.user) return security.user();
    const isCredential = where === 'header' && isCredentialHeader(name) && !/idempotency/i.test(name);
    if (isCredential || isAccountPasswordName(name) || isSecret(name, value))
      return security.secretFor(name, operation);
    if (where === 'header' && /^(?:idempotency key|(?:x )?(?:request|correlation) id)$/.test(words))
      return placeholder('uuid');
    const isOwnId = words === 'id' && operation.method !== 'POST' && /\}\/?$/.test(operation.path);
    const inPath = isOwnId ? [...ids.values()].at(-1) : words === 'id' || words === 'name' ? undefined : ids.get(words);
    const variable =
      inPath ?? this.#firstVariable(operation, sources.ofField(operation, name, where === 'number'), name, name);
    if (variable !== undefined) return placeholder(variable);
    if (isIdName(name)) omissions.fixed.add(`${name} = ${value} in ${operation.source}`);
    return changingSamples.get(value) ?? null;
  }

  #pathVariable(operation: Operation, name: string, example: string): string {
    const { document, sources, allSources, variables } = this.#parts;
    const { path } = operation;
    const declared = document.parametersOf(operation).find((each) => each.in === 'path' && each.name === name);
    const parameter = declared ?? { name };
    const before = path.slice(0, path.indexOf(`{${name}}`));
    const collection = before.replace(/\/$/, '').split('/').at(-1)!;
    const hint = /^(?:id|name|key|slug|uuid|pk)$/i.test(name) ? `${singular(collection)} ${name}` : name;
    const variable = this.#firstVariable(operation, sources.ofParameter(operation, parameter), `{${name}}`, hint);
    if (variable !== undefined) return variable;
    const creator = allSources
      .ofParameter(operation, parameter)
      .find(({ producer }) => producer.method === 'POST' && !sources.has(producer));
    return variables.guess({ name, hint, example, operation, creator: creator?.producer });
  }

  /** Returns the variable of the first source whose step can run before the operation. */
  #firstVariable(operation: Operation, sources: readonly IdSource[], name: string, hint: string): string | undefined {
    for (const source of sources) {
      const step = this.#stepOf(source.producer);
      if (step === null) continue;
      const comment = `Assumed to be the ${name} of ${operation.path}.`;
      const variable = this.#parts.variables.take(source, step, hint, comment);
      if (variable === null) continue;
      // If this step fails, the iteration must end, because later steps need its id.
      delete step.keys.onFailure;
      return variable;
    }
    return undefined;
  }
}

/**
 * Returns a field's name. In `{"category": {"id": 7}}` the name is `category.id`, because this id belongs to the
 * category and not to the item that the request is about.
 */
const fieldNameOf = ({ name, keys = [name] }: Place): string =>
  keys.at(-1) === 'id' && keys.at(-2) ? keys.slice(-2).join('.') : (keys.at(-1) ?? '');
