import { columnVariables } from '../plan/flow.ts';
import type { Extraction, Plan } from '../plan/plan.ts';
import type { SecretValues } from '../plan/secrets.ts';
import { scanTemplate, splitColumnName, variablesOf } from '../syntax/template.ts';
import { harmlessName, isCredentialHeader, isCredentialName, TrafficMask } from './traffic-mask.ts';
import { authFieldsOf, fieldsOf, generalHeaderFields, isSent } from '../plan/steps.ts';

interface Variable {
  readonly name: string;
  readonly text: string;
  readonly isSecret?: true;
}

/** The values of an iteration that may contain secrets, at the moment when something is reported. */
export interface Held {
  readonly variables: readonly Variable[];
  /** The tokens of `auth`, and the values that were computed from secrets. */
  readonly secrets: readonly string[];
  /** The cookies, and the headers of the latest request, as lines such as `Accept: *`. */
  readonly headers: readonly string[];
  /** The path and the body of the latest request. */
  readonly sent: readonly string[];
}

/** Limits the characters that a mask learns from each field of `Held`, because variables may hold whole responses. */
export const maxHeldLength = 8_192;

/** Knows the secrets that all iterations of a run share, and creates the mask for each iteration's output. */
export class RunSecrets {
  /** Hides the credentials in the plan, this machine's `env` and `secret` values, and secrets from the setup. */
  readonly mask: TrafficMask;
  readonly #isMaskShared: boolean;
  readonly #machineSecrets: ReadonlySet<string>;
  /** The variables that are extracted from a credential or sent as a credential, whatever their names. */
  readonly #credentials = new Set<string>();
  /** Variables that may look random without being secret: the plan's own, the data columns, and extracted ids. */
  readonly #harmless: Set<string>;
  readonly #columns: ReadonlySet<string>;
  /** For each column whose values the setup has got from the target, the variable with their list. */
  readonly #listOf = new Map<string, string>();
  /** Caches `holdsSecret` by variable name, because every read of a variable calls it. */
  readonly #holdsSecret = new Map<string, boolean>();

  /**
   * The plan must have its base URL filled in. If `sharedMask` is given, all iterations use it, so it remembers the
   * secrets of earlier iterations.
   */
  constructor(plan: Plan, secrets: SecretValues = {}, sharedMask?: TrafficMask) {
    const { variables = [], tables = [], baseUrl } = plan;
    this.mask = sharedMask ?? new TrafficMask();
    this.mask.host = URL.parse(baseUrl)?.host ?? '';
    this.#isMaskShared = sharedMask !== undefined;
    this.#machineSecrets = new Set(Object.values(secrets));
    this.#harmless = new Set([
      ...variables.map(({ name }) => name),
      ...tables.flatMap(({ columns, from }) => (from === undefined ? columns : [])),
    ]);
    this.#columns = columnVariables(plan);
    this.#learnPlan(plan);
    for (const [set, { table }] of (plan.sets ?? []).entries()) {
      const { from } = tables[table]!;
      if (from === undefined) continue;
      for (const column of columnVariables(plan, [set])) {
        this.#listOf.set(column, from);
        if (this.holdsSecret(from)) this.#credentials.add(column);
      }
    }
    this.share(variables);
    for (const [name, value] of Object.entries(secrets)) {
      const namesTarget = name.startsWith('env.') && !this.#credentials.has(name) && !isCredentialName(name);
      if (namesTarget && baseUrl.includes(value)) this.mask.learnVariable('', URL.parse(baseUrl)?.pathname ?? '', true);
      else this.mask.learn(value);
    }
  }

  /** Learns the values of the setup. */
  share(values: readonly Variable[]): void {
    for (const value of values) this.#learnVariable(this.mask, value);
    for (const { name, text } of values) {
      const start = text.slice(0, maxHeldLength);
      if (this.mask.withoutKnown(start) !== start) this.#holdsSecret.set(name, true);
    }
  }

  /** Returns whether a variable holds a secret, in which case values computed from it are secret too. */
  holdsSecret(name: string): boolean {
    let holds = this.#holdsSecret.get(name);
    if (holds === undefined)
      this.#holdsSecret.set(name, (holds = this.#credentials.has(name) || isCredentialName(this.#tellingName(name))));
    return holds;
  }

  /** Returns a mask that also knows the secrets of an iteration. */
  maskFor({ variables, secrets, headers, sent }: Held): TrafficMask {
    const mask = this.#isMaskShared ? this.mask : new TrafficMask(this.mask);
    const derived = secrets.filter((each) => !this.#machineSecrets.has(each));
    for (const secret of withinLimit(derived)) mask.learn(secret);
    for (const line of withinLimit(headers))
      if (isCredentialHeader(line.slice(0, line.indexOf(':')))) mask.header(line);
    for (const text of withinLimit(sent)) mask.sent(text);
    const texts = withinLimit(variables.map(({ text }) => text));
    variables.forEach((variable, at) => this.#learnVariable(mask, { ...variable, text: texts[at]! }));
    return mask;
  }

  #learnVariable(mask: TrafficMask, { name, text, isSecret }: Variable): void {
    const origin = this.#listOf.get(name) ?? name;
    if (isSecret === true || this.#credentials.has(name)) mask.learn(text);
    else mask.learnVariable(this.#tellingName(name), text, !this.#harmless.has(origin) && !this.#columns.has(origin));
  }

  /** Returns the name that says what a variable holds: `auth` for `account.auth`, but all of `token.value`. */
  #tellingName(name: string): string {
    return this.#columns.has(name) && !isCredentialName(name) ? (splitColumnName(name)?.column ?? name) : name;
  }

  /**
   * Finds the credentials in the plan. It masks each request with markers in place of the variables: a hidden marker
   * shows that its variable is a credential.
   */
  #learnPlan(plan: Plan): void {
    const scenarios = [...plan.scenarios, plan.setup ?? [], plan.teardown ?? []].flat();
    const steps = scenarios.flatMap((scenario) => scenario.steps);
    const placeholders: string[] = [];
    const marked = (template: string): string =>
      scanTemplate(template.slice(0, maxHeldLength))
        .parts.map((part) => (typeof part === 'string' ? part : `\0mark${placeholders.push(part.variable) - 1}\0`))
        .join('');
    const found = new Set<string>();
    const probe = (act: (mask: TrafficMask) => unknown): void => {
      const mask = new TrafficMask();
      act(mask);
      for (const value of mask.known) found.add(value);
    };
    const texts = new Set<string>();
    for (const field of [...generalHeaderFields(plan), ...steps.flatMap(fieldsOf)]) {
      const { place, name, value } = field;
      if (place === 'header' || place === 'reflection') probe((mask) => mask.header(`${name}: ${marked(value)}`));
      else if (place === 'query' || place === 'form') probe((mask) => mask.value(name, marked(value)));
      else if (isSent(field) && place !== 'name') texts.add(value);
    }
    for (const text of texts) probe((mask) => mask.sent(marked(text)));
    // An assertion, such as `client_assertion`, is a signed token that stands for a secret (RFC 7521).
    for (const { name, value } of [plan, ...scenarios].flatMap(({ auth }) => authFieldsOf(auth)))
      if (isCredentialName(name) || name.endsWith('assertion')) found.add(marked(value));
    found.add(/:([^:@/]*)@/.exec(plan.proxy ?? '')?.[1] ?? '');
    for (const value of found) {
      const used = [...value.matchAll(/\0mark(\d+)\0/g)].map(([, at]) => ({
        variable: placeholders[Number(at)] ?? '',
      }));
      for (const name of variablesOf(used, this.#columns)) this.#credentials.add(name);
      if (used.length === 0) this.mask.learn(value);
    }
    for (const each of steps.flatMap(({ extract }) => extract)) {
      const source = sourceOf(each);
      if (isCredentialName(source)) this.#credentials.add(each.name);
      else if (harmlessName.test(source)) this.#harmless.add(each.name);
    }
  }
}

/** Cuts the longest texts until all fit into `maxHeldLength`. A token of ordinary length stays whole. */
function withinLimit(texts: readonly string[]): readonly string[] {
  const long = texts.filter(({ length }) => length > 256).length;
  return texts.map((text) => text.slice(0, Math.max(256, maxHeldLength / Math.max(1, long))));
}

/** Returns the name of the field or the header that an extraction reads, if it has one. */
function sourceOf(extraction: Extraction): string {
  if (extraction.type === 'jsonPath') return /(\w*)\W*$/.exec(extraction.jsonPath)![1]!;
  if (extraction.type === 'xpath') return /(\w*)\W*$/.exec(extraction.xpath.replace(/\[\d+\]|\/text\(\)/g, ''))![1]!;
  if (extraction.type === 'header') return isCredentialHeader(extraction.header) ? 'secret' : extraction.header;
  return extraction.type === 'cookie' ? 'secret' : '';
}
