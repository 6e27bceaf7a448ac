import { LimitExceeded } from '../../lib/work-limit.ts';
import type { Commented } from '../plan/draft-plan.ts';
import type { ReaderParts } from '../reader.ts';
import { listOf, recordOf, textOf } from '../text/json.ts';
import { Names } from '../text/names.ts';
import { literal, placeholder, substitute } from '../text/templates.ts';
import { isCredentialName, isSecret } from '../values/secrets.ts';
import { type Scope, scopes } from './scripts.ts';
import { isJsonScalar } from '../../load/syntax/values/spelling.ts';

/** Postman's dynamic variables, as expressions. */
const dynamic: Readonly<Record<string, string>> = {
  $guid: 'uuid',
  $randomUUID: 'uuid',
  $timestamp: 'timestamp / 1000',
  $timestampMs: 'timestamp',
  $isoTimestamp: 'now()',
  $randomInt: 'randomInt(0, 1000)',
  $randomAlphaNumeric: 'randomString(1)',
  $randomPassword: 'randomString(15)',
  ...Object.fromEntries(
    Object.entries({
      FirstName: 'firstName',
      LastName: 'lastName',
      FullName: 'name',
      UserName: 'username',
      Email: 'email',
      ExampleEmail: 'email',
      PhoneNumber: 'phone',
      StreetAddress: 'street',
      City: 'city',
      Country: 'country',
      CompanyName: 'company',
      Word: 'word',
      LoremWord: 'word',
      LoremSentence: 'sentence',
    }).map(([name, kind]) => [`$random${name}`, `fake('${kind}')`]),
  ),
};

const reference = /\{\{([^{}]+)\}\}/g;
/** The end of a text such as `<password>` or `password: "`. */
const nameBeforeValue = /([\w.-]+)\\?["']? ?[:=>] ?\\?["']?$/;
/** Limits the depth of the expansion, because variables may refer to each other in a circle. */
const maxDepth = 5;
/** Limits the expansion of one text, which grows exponentially if values refer to many other variables. */
const maxExpanded = { length: 1024 * 1024, references: 2_000 };

/** Translates Postman's `{{name}}`, in the order in which the requests run. */
export class PostmanVariables {
  /** The variables that the plan has to declare. */
  readonly declared = new Map<string, Commented<string>>();
  readonly #values = new Map<string, { readonly value: string; readonly isMarkedSecret: boolean }>();
  /** By variable, the text that a script assigned last, or null if the value comes from a response. */
  readonly #setByScripts = new Map<string, string | null>();
  /** By variable, the narrowest scope that has it. */
  readonly #scopes = new Map<string, Scope>();
  readonly #names = new Names();
  readonly #parts: ReaderParts;
  #expansion = { length: 0, references: 0 };

  /** `ofCollection` are lists of variables. A later one takes precedence, and the environment over all of them. */
  constructor(ofCollection: readonly unknown[], ofEnvironment: unknown, parts: ReaderParts) {
    this.#parts = parts;
    this.#add(ofCollection.flatMap(listOf), 'collection');
    this.#add(listOf(ofEnvironment), 'environment');
  }

  #add(variables: readonly unknown[], scope: Scope): void {
    for (const { key, id, value, type, disabled, enabled } of variables.map(recordOf)) {
      if (disabled === true || enabled === false) continue;
      const name = textOf(key ?? id);
      this.#values.set(name, { value: [value].flat().map(textOf).join(), isMarkedSecret: type === 'secret' });
      this.#scopes.set(name, scope);
    }
  }

  /** Notes if a script sets a variable that Postman would hide behind another of the same name. */
  noteScope(name: string, scope: Scope): void {
    if (scopes.indexOf(scope) >= scopes.indexOf(this.#scopes.get(name) ?? scope)) this.#scopes.set(name, scope);
    else this.#parts.omissions.note('variables in several scopes (the plan takes the latest value)', name);
  }

  /** Postman pastes values into a query or a raw form, where `%20`, `+` and `&` keep their meaning. */
  noteEncoded(fieldValue: string): void {
    for (const [, name = ''] of fieldValue.matchAll(reference))
      if (this.#isExtracted(name))
        this.#parts.omissions.note(
          'extracted values that Postman sends differently if they are lists or contain %, + or &',
          name,
        );
      else if (/%[\da-f]{2}|[+&#]/i.test(this.#textOf(name)))
        this.#parts.omissions.note(
          'variables whose %, +, & or # the plan encodes in a query or a form, unlike Postman',
          name,
        );
  }

  /** Pastes the values that are JSON syntax, such as `[1,2]` or `a\nb`, into a body. A plan would send them as text. */
  withJsonSyntax(json: string, depth = 0): string {
    if (depth === 0) this.#expansion = { length: 0, references: 0 };
    const pasted = json.replace(/"(?:[^"\\]|\\.)*"|\{\{[^{}]+\}\}/g, (token) =>
      token.replace(reference, (all, name: string) => {
        if (this.#isExtracted(name))
          this.#parts.omissions.note(
            'extracted values that Postman sends differently if they are lists or contain JSON',
            name,
          );
        const value = this.#textOf(name);
        const isSyntax = token.startsWith('"') ? /["\\]/.test(value) : value !== '' && !isJsonScalar(value);
        if (!isSyntax) return all;
        const isHidden = this.#values.get(name)?.isMarkedSecret === true || isSecret(name, value);
        const isComputed = this.isSetByScript(name) && value.includes('{{');
        if (!isHidden && !isComputed) return this.#expanded(value);
        this.#parts.omissions.note('variables that Postman pastes into JSON, but the plan sends as one value', name);
        return all;
      }),
    );
    return pasted === json || depth === maxDepth ? pasted : this.withJsonSyntax(pasted, depth + 1);
  }

  /** Like `template`, for a string in JSON. There, an extracted or computed number would otherwise lose its quotes. */
  jsonText(text: string, field: string): string {
    const [, name = ''] = /^\{\{([^{}]+)\}\}$/.exec(text) ?? [];
    const assigned = this.#setByScripts.get(name);
    const mayBeNumber = assigned === null || /^\{\{\$(?:timestamp|timestampMs|randomInt)\}\}$/.test(assigned ?? text);
    const template = this.template(text, field);
    // Unlike `string()`, appending an empty text also works for null, lists and maps.
    return mayBeNumber ? template + placeholder('""') : template;
  }

  #isExtracted(name: string): boolean {
    return this.#setByScripts.get(name) === null;
  }

  /** Returns the present value of a variable, or an empty text if only a run can know it. */
  #textOf(name: string): string {
    return (this.isSetByScript(name) ? this.#setByScripts.get(name) : this.#values.get(name)?.value) ?? '';
  }

  /** Notes that a step extracts the variable, and returns its name in the plan. */
  extract(name: string): string {
    this.#setByScripts.set(name, null);
    return this.#planName(name);
  }

  /** Adds a script's assignment to `set`. Skips repeats, since a folder's script runs before each request. */
  assign(name: string, text: string, set: Map<string, string>): void {
    if (this.#setByScripts.get(name) === text && !text.includes('{{')) return;
    const { secrets } = this.#parts;
    const isConstantSecret = isSecret(name, text) && !text.includes('{{');
    const template = isConstantSecret ? secrets.named(name, text) : secrets.hideWithin(this.template(text, name));
    set.set(this.#planName(name), template);
    this.#setByScripts.set(name, text);
  }

  isSetByScript(name: string): boolean {
    return this.#setByScripts.has(name);
  }

  /** Replaces the variables in the scheme and host with their values, because a base URL cannot have variables. */
  withAddress(url: string): string {
    this.#expansion = { length: 0, references: 0 };
    let address = url;
    for (let depth = 0; depth < maxDepth; depth++)
      address = address.replace(/^(?:(?:[a-z]+|\{\{[^{}]+\}\}):\/\/)?[^/?]*/i, (start) =>
        start.replace(reference, (all, name: string) =>
          this.#expanded((this.isSetByScript(name) ? '' : this.#values.get(name)?.value) || all),
        ),
      );
    return address;
  }

  /** Converts a text with `{{variables}}` to a template. `field` is the name of the field that holds the text. */
  template(text: string, field = '', depth = 0): string {
    if (depth === 0) this.#expansion = { length: 0, references: 0 };
    return substitute(text, reference, ({ 1: name = '', index }) => {
      if (Object.hasOwn(dynamic, name)) return placeholder(dynamic[name]!);
      if (this.isSetByScript(name)) return placeholder(this.#planName(name));
      const { secrets } = this.#parts;
      const { value = '', isMarkedSecret = false } = this.#values.get(name) ?? {};
      const [, label = ''] = nameBeforeValue.exec(text.slice(Math.max(0, index - 60), index)) ?? [];
      const saysSecret = (each: string): boolean => (value === '' ? isCredentialName(each) : isSecret(each, value));
      if (isMarkedSecret) return secrets.named(name, value);
      // Another variable in the value may be one that a script sets, as in `Bearer {{token}}`.
      if (value.includes('{{') && depth < maxDepth)
        return this.template(this.#expanded(value), saysSecret(name) ? name : field, depth + 1);
      if ([name, field, label].some(saysSecret)) return secrets.named(name, value);
      // The variables of a plan cannot contain secrets, so such a value is written where it is used.
      const hidden = secrets.hideWithin(literal(value));
      if (hidden !== literal(value)) return hidden;
      if (value === '' && name.startsWith('$'))
        this.#parts.omissions.note('dynamic variables that the plan does not generate; use an expression', name);
      else if (value === '')
        this.#parts.omissions.note('variables without a value (set them with --environment FILE)', name);
      this.declared.set(
        this.#planName(name),
        value !== ''
          ? { value }
          : { value: this.#values.has(name) ? '' : name, comment: 'the collection gives no value; set one here' },
      );
      return placeholder(this.#planName(name));
    });
  }

  /** Returns the value of a variable. Throws if the values for one text have become too long. */
  #expanded(value: string): string {
    const length = (this.#expansion.length += value.length);
    const references = (this.#expansion.references += value.split('{{').length - 1);
    if (length > maxExpanded.length || references > maxExpanded.references)
      throw new LimitExceeded('its variables expand to more than 1 MiB or 2,000 other variables');
    return value;
  }

  #planName(name: string): string {
    return this.#names.variableFor(name, name);
  }
}
