import { clip } from '../../../lib/text/clip.ts';
import { planLimits } from '../limits.ts';
import type { Violation } from '../problems.ts';
import { at, entriesAt } from '../raw-values.ts';
import { annotatedSchema, type JsonSchema } from '../schema/json-schema.ts';
import { isVariableName, variableNameSyntax } from '../../syntax/template.ts';
import { type Container, fieldsOf, isContainer, isMapping, isStep } from './fields.ts';
import { below, type Origin, type Origins, placedAt, type Source } from './origins.ts';
import { localName, renameInCel, renameInTemplate } from '../../syntax/local-names.ts';
import { pathFrom, type TextFiles } from './text-files.ts';
import { EarlyFields } from './early-fields.ts';

interface Parameter {
  readonly variable: string;
  /** The value, unless it is a list, a mapping or a template. */
  readonly literal: string | null;
  isUsed: boolean;
}

/** What applies to the steps of one `include`, or to those of the plan itself. */
interface Context {
  /** The names under `with`, including those of enclosing files. */
  readonly parameters: ReadonlyMap<string, Parameter>;
  /** The files that are being included, the outermost first. */
  readonly files: readonly string[];
}

/** Stands for a field whose template has been refused. */
const unfilled = Symbol('unfilled');
const besideInclude = ['include', 'with', 'name', 'if', 'else', 'forEach', 'repeat', 'thinkTime'];
const otherBodies = ['body', 'bodySize', 'bodyFile', 'json', 'form', 'multipart'];
const reservedNames = ['env', 'secret', 'vars', 'response', 'true', 'false', 'null', 'in'];

/**
 * Copies a plan, with the steps of a file in place of each `include`, a `body` in place of each `bodyTemplate`, and the
 * values of its `EarlyFields`.
 */
export class Expander {
  readonly violations: Violation[] = [];
  /** The mappings under `set` that stand for a `with`. */
  readonly arguments = new WeakSet<object>();
  /** Whether the plan exceeds its limits. Files that are still missing could only make it larger. */
  isTooLarge = false;
  readonly early: EarlyFields;
  readonly #plan: Source;
  readonly #files: TextFiles;
  readonly #origins: Origins;
  /** Counted within a scenario, so that its variables and names do not depend on other scenarios. */
  #inclusions = 0;
  readonly #nameUses = new Map<string, number>();
  /** The names that included steps have in reports, by the names in their files. */
  readonly #stepNames = new Map<string, string>();
  #values = 0;
  #length = 0;
  #templateBytes = 0;

  constructor(plan: Source, files: TextFiles, origins: Origins) {
    this.#plan = plan;
    this.early = new EarlyFields(plan.document);
    this.#files = files;
    this.#origins = origins;
  }

  expand(): unknown {
    const source = this.#plan;
    const context = { parameters: new Map(), files: [] };
    return this.#copy(source.document.value, annotatedSchema(), { source, path: [] }, context);
  }

  #copy(value: unknown, schema: JsonSchema, origin: Origin, context: Context): unknown {
    this.#values++;
    if (typeof value === 'string') this.#length += value.length;
    // A number keeps all the digits with which it is written.
    if (typeof value === 'number') this.#length += origin.source.document.sourceOf(origin.path)?.length ?? 0;
    if (!isContainer(value))
      return typeof value === 'string' && context.files.length > 0 ? this.#text(value, schema, origin, context) : value;
    const { path } = origin;
    if (context.files.length === 0 && path.length === (path[0] === 'scenarios' ? 2 : 1)) {
      this.#inclusions = 0;
      this.#nameUses.clear();
      this.#stepNames.clear();
    }
    const copy = (Array.isArray(value) ? [] : {}) as Container;
    for (const [key, child, field] of fieldsOf(value, schema)) {
      const name = typeof key === 'string' && context.files.length > 0 ? keyIn(context, key, schema, origin) : key;
      const isStepName = key === 'name' && isStep(schema) && typeof child === 'string' && context.files.length > 0;
      const place = below(origin, key);
      if (typeof name === 'string') this.#length += name.length + (isStepName ? child.length : 0);
      if ((field.namesFile ?? field.takesVariable) && typeof child === 'string' && child.includes('${')) {
        this.#fill(copy, child, field, place, context);
        continue;
      }
      copy[name] = isStepName ? this.#stepName(child, place, context) : this.#copy(child, field, place, context);
      if (name !== key) this.#origins.note(copy, name, place);
    }
    if (isStep(schema) && isMapping(copy)) this.#include(copy, schema, origin, context);
    if (schema.properties?.['bodyTemplate'] !== undefined) this.#bodyTemplate(copy, origin, context);
    return copy;
  }

  /** Sets an early field. A problem with its value is then shown at the variable, which may be in a profile. */
  #fill(parent: Container, template: string, field: JsonSchema, origin: Origin, context: Context): void {
    const key = origin.path.at(-1)!;
    parent[key] = unfilled;
    if (!this.#hasRoom(origin)) return;
    const filled = this.early.fill(template, field, context.parameters);
    if (!filled.ok) {
      this.#refuse(origin, filled.message);
      return;
    }
    const { value, writtenAt } = filled.value;
    parent[key] = this.#copy(value, field, origin, context);
    if (writtenAt !== null) this.#origins.note(parent, key, { source: this.#plan, path: writtenAt });
  }

  /** Adapts a text of an included file to its place in the plan. */
  #text(text: string, schema: JsonSchema, { source, path }: Origin, context: Context): string {
    const rename = (name: string): string => variableIn(context, name);
    // Users choose the keys of bodies and headers, so a key says something only about a field that takes just text.
    const [key, parent] = schema.type === 'string' ? path.filter((each) => typeof each === 'string').reverse() : [];
    if (schema.mask === 'expression') {
      const hasSubject = key !== 'if' && key !== 'in' && parent !== 'repeat';
      const subjects = ['message', 'event'].filter((name) => hasSubject && text.includes(`${name}.`));
      return renameInCel(text, rename, subjects);
    }
    if (key === 'bodyFile' || key === 'file' || key === 'proto' || key === 'importPaths')
      return text.trim() === '' ? text : pathFrom(source, text);
    if (key === 'as' || (key === 'name' && parent === 'extract')) return rename(text);
    if (key === 'since') return this.#stepNames.get(text) ?? text;
    return renameInTemplate(text, rename, key === 'regex');
  }

  /** Fills in the fixed values of `with`, and numbers the name if the scenario includes the step more than once. */
  #stepName(written: string, { path }: Origin, { parameters, files }: Context): string {
    if (written.length > planLimits.nameLength) return written;
    const filled = written.replace(/\$\{([\w-]+)\}/g, (found, name: string) => {
      const parameter = parameters.get(name);
      if (parameter?.literal == null) return found;
      parameter.isUsed = true;
      return clip(parameter.literal, planLimits.nameLength);
    });
    const step = JSON.stringify([files.at(-1), path, filled]);
    const uses = (this.#nameUses.get(step) ?? 0) + 1;
    this.#nameUses.set(step, uses);
    this.#stepNames.set(written, uses === 1 ? filled : `${filled} (${uses})`);
    return this.#stepNames.get(written)!;
  }

  #include(step: Container, schema: JsonSchema, origin: Origin, outer: Context): void {
    if (step['include'] === undefined && (step['with'] === undefined || step['call'] !== undefined)) return;
    const source = this.#fitsInclude(step, origin) ? this.#openSteps(step, origin, outer) : null;
    if (source === null) return;
    const own = this.#parameters(step, below(origin, 'with'), outer);
    const parameters = new Map([...outer.parameters, ...own]);
    const context = { parameters, files: [...outer.files, source.file!.name] };
    const failures = this.#failures();
    const steps = this.#copy(source.document.value, { items: schema }, { source, path: [] }, context) as unknown[];
    // A file that could not be read may be the one that uses a name.
    const unused = this.#failures() > failures ? [] : [...own].filter(([, { isUsed }]) => !isUsed);
    for (const [name] of unused)
      this.#refuse(below(origin, 'with', name), 'the included steps do not use this name; check its spelling', 'key');
    const first = own.size === 0 ? [] : [{ set: this.#set(step, own, origin) }];
    const all = [...first, ...steps];
    for (const index of all.keys())
      this.#origins.note(all, index, index < first.length ? origin : { source, path: [index - first.length] });
    this.#origins.note(step, 'steps', below(origin, 'include'));
    step['steps'] = all;
    delete step['include'];
    delete step['with'];
  }

  #fitsInclude(step: Container, origin: Origin): boolean {
    const failures = this.#failures();
    const refuse = (key: string, message: string): null => this.#refuse(below(origin, key), message, 'key');
    if (step['include'] === undefined)
      refuse('with', 'needs an "include" or a "call" in the same step; remove the "-" before it');
    else
      for (const key of Object.keys(step).filter((each) => !besideInclude.includes(each)))
        refuse(key, `cannot be combined with include, which takes only ${besideInclude.slice(1).join(', ')}`);
    if (step['with'] !== undefined && !isMapping(step['with'])) refuse('with', 'expected a mapping of names to values');
    for (const [name] of entriesAt(step, 'with')) {
      const place = below(origin, 'with', name);
      if (reservedNames.includes(name)) this.#refuse(place, 'is a reserved word; choose another name', 'key');
      if (!isVariableName(name)) this.#refuse(place, `is not a valid variable name; use ${variableNameSyntax}`, 'key');
    }
    return this.#failures() === failures;
  }

  #openSteps(step: Container, origin: Origin, { files }: Context): Source | null {
    const by = below(origin, 'include');
    const name = this.#fileName(step['include'], by);
    if (name === null) return null;
    if (files.includes(name)) {
      const cycle = [...files.slice(files.indexOf(name)), name].map((each) => clip(each)).join(' > ');
      return this.#refuse(by, `the file includes itself (${cycle}); use "repeat" for a loop`);
    }
    if (files.length === planLimits.flowDepth)
      return this.#refuse(by, `files are included more than ${planLimits.flowDepth} levels deep; join some of them`);
    const source = this.#files.open(name, 'steps', by);
    if (source === null || Array.isArray(source.document.value)) return source;
    return this.#refuse({ source, path: [] }, 'expected a list of steps, without a key above it; begin each with "- "');
  }

  #parameters(step: Container, { source, path }: Origin, outer: Context): ReadonlyMap<string, Parameter> {
    const entries = entriesAt(step, 'with');
    if (entries.length > 0) this.#inclusions++;
    const literalOf = (name: string): string | null => {
      const written = source.document.sourceOf([...path, name]);
      const [, passedOn = ''] = /^\$\{([\w-]+)\}$/.exec(written ?? '') ?? [];
      return written?.includes('${') ? (outer.parameters.get(passedOn)?.literal ?? null) : written;
    };
    return new Map(
      entries.map(([name]) => [
        name,
        { variable: localName(name, this.#inclusions), literal: literalOf(name), isUsed: false },
      ]),
    );
  }

  #set(step: Container, parameters: ReadonlyMap<string, Parameter>, origin: Origin): Container {
    const set: Container = {};
    for (const [name, { variable }] of parameters) {
      set[variable] = at(step['with'], name);
      this.#origins.note(set, variable, below(origin, 'with', name));
    }
    this.arguments.add(set);
    return set;
  }

  #bodyTemplate(request: Container, origin: Origin, context: Context): void {
    // The rules refuse a request with two bodies.
    if (request['bodyTemplate'] === undefined || otherBodies.some((key) => key in request)) return;
    const by = below(origin, 'bodyTemplate');
    const name = this.#fileName(request['bodyTemplate'], by);
    const source = name === null ? null : this.#files.open(name, 'template', by);
    if (source === null) return;
    // Each step has its own copy of the text, and the whole plan must fit into one entry of the log.
    this.#templateBytes += Buffer.byteLength(source.document.value as string);
    if (this.#templateBytes > planLimits.filesBytes && this.#failures() === 0)
      this.#refuse(
        by,
        `the templates of all steps have more than ${planLimits.filesBytes / 1024 ** 2} MiB; use smaller ones, or "repeat" one step`,
      );
    request['body'] = this.#copy(source.document.value, {}, { source, path: [] }, context);
    this.#origins.note(request, 'body', { source, path: [] });
    delete request['bodyTemplate'];
  }

  /** Returns the path of a file that is to become part of the plan, or null if it is refused. */
  #fileName(written: unknown, by: Origin): string | null {
    if (written === unfilled) return null;
    if (typeof written !== 'string' || written.trim() === '') return this.#refuse(by, 'expected the path of a file');
    return this.#hasRoom(by) ? pathFrom(by.source, written) : null;
  }

  #hasRoom(by: Origin): boolean {
    const { values, expandedLength } = planLimits;
    if (this.#values <= values && this.#length <= expandedLength) return true;
    this.isTooLarge = true;
    const limits = `${values} values or ${expandedLength / 1024 ** 2} MiB`;
    if (this.violations.length === 0) this.#refuse(by, `with its files, the plan exceeds ${limits}; include less`);
    return false;
  }

  #failures(): number {
    return this.violations.length + this.#files.violations.length;
  }

  #refuse(origin: Origin, message: string, place: 'key' | 'value' = 'value'): null {
    this.violations.push(placedAt(origin, { message, at: place }));
    return null;
  }
}

function variableIn({ parameters }: Context, name: string): string {
  const parameter = parameters.get(name);
  if (parameter !== undefined) parameter.isUsed = true;
  return parameter?.variable ?? name;
}

/** The keys of `set` are variables, and those of a form or of JSON are templates. */
function keyIn(context: Context, key: string, mapping: JsonSchema, { path }: Origin): string {
  if (path.at(-1) === 'set' && mapping.type === 'object') return variableIn(context, key);
  const isTemplate = path.at(-1) === 'form' || mapping.type === undefined;
  return isTemplate ? renameInTemplate(key, (name) => variableIn(context, name)) : key;
}
