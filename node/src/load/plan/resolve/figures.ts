import { clip } from '../../../lib/text/clip.ts';
import { variableValue } from '../build/values.ts';
import { fieldOf, type Violation, type Path, atKey } from '../problems.ts';
import { allSteps } from '../draft/steps.ts';
import { resultsIn } from '../draft/written-fields.ts';
import { valueAt } from '../raw-values.ts';
import { annotatedSchema, isFigure, type JsonSchema, typesOf } from '../schema/json-schema.ts';
import { replaceTokens, type Token } from '../../syntax/expression-text.ts';
import { scanTemplate } from '../../syntax/template.ts';
import type { PlanDocument } from '../yaml/document.ts';
import type { Constants } from './constants.ts';
import { type Container, fieldsOf, isContainer } from './fields.ts';
import { variablesIn } from '../../syntax/local-names.ts';
import type { DraftedDocument } from '../draft/draft.ts';
import type { EarlyFields } from './early-fields.ts';
import { isCredential } from '../../syntax/values/headers.ts';
import { holdsContainer } from '../../syntax/values/spelling.ts';
import { parseMethodValue } from '../../syntax/values/methods.ts';

/** The texts that are fixed before the run, like figures. Each node adds its own secrets to the addresses. */
const addresses = [
  'config.baseUrl',
  'config.credentialOrigins',
  'config.proxy',
  'config.traceUrl',
  ...['prometheus', 'auth.user', 'auth.password', 'auth.token'].map((key) => `monitoring.${key}`),
];
const isAddress = (place: string): boolean => addresses.includes(place) || place.startsWith('monitoring.headers.');
const fixedTexts = [...addresses, 'config.resolveTargetAddr', 'thresholds.expect', 'thresholds.region'];
const fixedPlaces = /\.request\.resources\.hosts$|^monitoring\.|^metrics\..*\.query$/;
/** The fields in which 0 turns a scenario or a region off. */
const turnsOff = /^scenarios\.weight$|\bload\.(?:target|users|max|regions\..*)$/;
const traceId = '${traceId}';

/** Replaces the variables and expressions in numeric fields, durations, thresholds and addresses by their values. */
export class FigureFiller {
  readonly violations: Violation[] = [];
  /** For each field in which a division has dropped a remainder, how to keep it. */
  readonly remainders = new Map<string, Violation>();
  /** The variables that these fields use, and those that the run itself reads. */
  readonly usedBeforeRun: Set<string>;
  readonly usedInRun = new Set<string>();
  readonly #changingInPaths: readonly string[];
  readonly #document: PlanDocument;
  readonly #arguments: WeakSet<object>;
  readonly #constants: Constants;
  /** The variables that a step or a row of data may change. */
  readonly #changing: Set<unknown>;

  /** `ofWith` are the mappings under `set` that stand for a `with`, and `columns` are those of the scenarios' data. */
  constructor(document: DraftedDocument, early: EarlyFields, ofWith: WeakSet<object>, columns: readonly string[]) {
    const root = document.value;
    this.#document = document;
    this.#arguments = ofWith;
    this.#constants = early.constants;
    this.usedBeforeRun = new Set(early.usedVariables);
    const ofSteps = allSteps(document.draft).flatMap(({ step, path }) => [
      ...resultsIn({ step, path }),
      step.forEach?.as,
      ...(ofWith.has(valueAt(root, [...path, 'set']) as object) ? [] : Object.keys(step.set ?? {})),
    ]);
    this.#changing = new Set([...columns, ...ofSteps]);
    this.#changingInPaths = [...early.usedInPaths].filter((name) => this.#changing.has(name));
  }

  /** The figures and paths that have a value, but not the one that they seem to have. */
  get mistakes(): readonly Violation[] {
    const ofPaths = this.#changingInPaths.map((name) =>
      atKey(
        ['variables', name],
        `the path of a file has \${${clip(name)}}, which is filled in before the run, so steps and rows cannot change the file; choose between files with "if", or give the path a variable of its own`,
      ),
    );
    return [...this.remainders.values(), ...ofPaths];
  }

  readonly uses = (variable: string): boolean => this.usedBeforeRun.has(variable) || this.usedInRun.has(variable);

  /** Changes the document in place. */
  fill(container = this.#document.value as Container, schema = annotatedSchema(), parent: Path = []): void {
    for (const [key, value, field] of fieldsOf(container, schema)) {
      const path = [...parent, key];
      if (this.#arguments.has(container)) this.#takeArgument(String(key), value, path);
      for (const name of variablesIn(String(key))) this.usedInRun.add(name);
      if (isContainer(value)) this.fill(value, field, path);
      else if (typeof value === 'string') {
        const isQuery = path[0] === 'metrics' && key === 'query';
        container[key] = this.#filled(isQuery ? this.#queryTemplate(value) : value, field, path);
      }
    }
  }

  /** Keeps the groups of `label_replace` as text, and also Grafana's own forms, which are refused later with advice. */
  #queryTemplate(query: string): string {
    return query.replace(/(?<!\$)\$\{(\w+)(:[^{}]*)?\}/g, (found, name: string, format: string | undefined) => {
      const isForeign = /^(?:\d+$|__)/.test(name) || query.includes(`<${name}>`);
      return format !== undefined || (isForeign && !this.#constants.values.has(name)) ? `$${found}` : found;
    });
  }

  #filled(text: string, field: JsonSchema, path: Path): unknown {
    if (!text.includes('${') && field.mask !== 'expression') return text;
    // Reports fill in the trace id.
    if (fieldOf(path) === 'config.traceUrl' && text.includes(traceId))
      return text
        .split(traceId)
        .map((part) => this.#filled(part, field, path))
        .join(traceId);
    const names = variablesIn(text, field.mask === 'expression', path.at(-1) === 'regex');
    const place = path.filter((key) => typeof key === 'string').join('.');
    if (place.endsWith('.request.method')) return this.#filledMethod(text, names, path);
    const credential =
      place === 'config.traceUrl' &&
      names.find((name) => this.#constants.values.has(name) && isCredential({ name, value: '' }));
    if (credential) {
      const message = `\${${clip(credential)}} is named like a credential, which reports would show; remove it, or rename it if it is none`;
      this.violations.push({ path, message });
    }
    const isPause = /\.(?:thinkTime|pacing)$/.test(place);
    const mayChange = isPause && names.some((name) => this.#changing.has(name));
    const isFixed = (isFigure(field) || fixedTexts.includes(place) || fixedPlaces.test(place)) && !mayChange;
    const computed = isFixed ? this.#constants.render(text, isAddress(place)) : null;
    const isForRun = computed === null || (isPause && !computed.ok && computed.needsRun === true);
    for (const name of names) (isForRun ? this.usedInRun : this.usedBeforeRun).add(name);
    if (isForRun) return text;
    if (computed.ok && !typesOf(field).includes('integer') && !isAddress(place)) this.#noteRemainder(text, path);
    if (computed.ok && computed.value.text === '0' && turnsOff.test(place)) this.#refuseRoundedZero(text, field, path);
    if (computed.ok && holdsContainer(computed.value)) return JSON.parse(computed.value.text);
    if (computed.ok) return asTypeOf(field, computed.value.text);
    const ofMachine = isAddress(place) && computed.needsRun ? ' (${env.TARGET} reads an environment variable)' : '';
    this.violations.push({ path, message: computed.message + ofMachine });
    return text;
  }

  /** A method that never changes becomes a literal, so that rules, warnings and logins know it before the run. */
  #filledMethod(text: string, names: readonly string[], path: Path): string {
    const computed = names.some((name) => this.#changing.has(name)) ? null : this.#constants.render(text);
    const method = computed?.ok === true ? parseMethodValue(computed.value.text) : null;
    for (const name of names) (method === null ? this.usedInRun : this.usedBeforeRun).add(name);
    if (method?.ok === false) this.violations.push({ path, message: method.message });
    return method?.ok === true ? method.value : text;
  }

  /** A share that is only too small must not turn its scenario off unnoticed. */
  #refuseRoundedZero(text: string, field: JsonSchema, path: Path): void {
    this.#noteRemainder(text, path);
    if (!this.remainders.has(fieldOf(path))) return;
    const message = 'is rounded down to 0, which would turn it off';
    const isWhole = typesOf(field).includes('integer');
    // Keeping the remainder is no remedy for a number of users.
    if (isWhole) this.remainders.delete(fieldOf(path));
    this.violations.push({ path, message: isWhole ? `${message}; round up, as in \${(n + 9) / 10}` : message });
  }

  #noteRemainder(text: string, path: Path): void {
    for (const part of scanTemplate(text).parts) {
      if (typeof part === 'string' || !part.variable.includes('/')) continue;
      const written = `\${${part.variable}}`;
      const exact = `\${${replaceTokens(part.variable, asFraction)}}`;
      const [got, meant] = [this.#constants.render(written), this.#constants.render(exact)];
      if (got.ok && meant.ok && Math.abs(Number(got.value.text) - Number(meant.value.text)) > 0)
        this.remainders.set(fieldOf(path), {
          path,
          message: `${clip(written)} divides whole numbers, which drops the remainder; write ${clip(exact)} to keep it, or \${int(${clip(exact.slice(2, -1))})} to drop it`,
        });
    }
  }

  /** The included steps may use a value of `with` in numeric fields if that value is known before the run. */
  #takeArgument(name: string, value: unknown, path: Path): void {
    const { values } = this.#constants;
    values.delete(name);
    if (typeof value !== 'string') {
      if (!isContainer(value)) values.set(name, variableValue(value, path, this.#document));
      return;
    }
    if (variablesIn(value).some((each) => this.#changing.has(each) || !values.has(each))) return;
    // The rules report what is wrong with the template, as in any other `set`.
    const computed = this.#constants.render(value);
    if (computed.ok) values.set(name, computed.value);
  }
}

/** Changes the tokens of a division so that it keeps its remainder. */
function asFraction({ text }: Token, at: number, tokens: readonly Token[]): string | false {
  const isWholeDivisor = (index: number): boolean =>
    tokens[index - 1]?.text === '/' && /^\d+$/.test(tokens[index]?.text ?? '');
  return text === '/' ? !isWholeDivisor(at + 1) && '* 1.0 /' : isWholeDivisor(at) && `${text}.0`;
}

/** Reads a text as YAML would if it stood in the field without quotes. */
function asTypeOf(field: JsonSchema, text: string): string | number | boolean {
  const types = typesOf(field);
  if (types.includes('boolean') && /^(?:true|false)$/i.test(text)) return text.toLowerCase() === 'true';
  const takesNumber = types.includes('number') || types.includes('integer');
  return takesNumber && /^[+-]?(?:\d+(?:\.\d*)?|\.\d+)(?:e[+-]?\d+)?$/i.test(text) ? Number(text) : text;
}
