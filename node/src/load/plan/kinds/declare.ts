/**
 * The parts of a request or a message. `name` is that of a field or a file in a form. In a step, only the list `headers`
 * has the place `header`, because masks and warnings go by a header's name.
 */
const sentPlaces = ['method', 'path', 'query', 'header', 'body', 'form', 'name', 'message'] as const;
export type SentPlace = (typeof sentPlaces)[number];

/**
 * What a field is for. A `reflection` header is sent only before the run, a `search` looks at a response, a `value` goes
 * into a variable or a function, and a `condition` sees an event or a message. `flow` is any other expression.
 */
export type Place = SentPlace | 'reflection' | 'search' | 'value' | 'result' | 'condition' | 'assertion' | 'flow';

export const isSent = <Field extends { readonly place: Place }>(field: Field): field is Field & { place: SentPlace } =>
  sentPlaces.includes(field.place as SentPlace);

export interface Declaration {
  /** `json` is a template of JSON, `expression` has no `${}` around it, and `variable` names one that gets a value. */
  readonly syntax: 'template' | 'json' | 'regex' | 'expression' | 'variable';
  readonly place: Place;
  /**
   * Where a step of a plan spells it, as in `request.multipart.name`. Empty if a rule of its own checks the field,
   * because it does not see the variables that its step starts with.
   */
  readonly written: readonly string[];
}

const declarer =
  (syntax: Declaration['syntax']) =>
  (place: Place, ...written: readonly [string | null, ...string[]]): Declaration => ({
    syntax,
    place,
    written: written.filter((key) => key !== null),
  });

export const template = declarer('template');
export const json = declarer('json');
export const regex = declarer('regex');
export const expression = declarer('expression');
export const variable = declarer('variable');

type Item<Value> = Value extends readonly (infer Each)[] ? Each : Value;
export type KeyOfAny<Union> = Union extends object ? keyof Union : never;
type ValueAt<Union, Key> = Union extends object ? Item<NonNullable<Union[Key & keyof Union]>> : never;
type FreeText<Value> = string extends Value
  ? true
  : Value extends object
    ? FreeText<ValueAt<Value, keyof Value>>
    : never;

/**
 * Declares each key of a type that can hold free text, at any depth, in the order in which they are sent. Null means
 * that the text is taken as it is. Other keys need no entry, since no variable and no secret can be in them.
 */
export type Fields<Value> = {
  readonly [Key in KeyOfAny<Value> as true extends FreeText<ValueAt<Value, Key>> ? Key : never]:
    | (string extends ValueAt<Value, Key> ? Declaration : Fields<ValueAt<Value, Key>>)
    | null;
};

/** `Fields` of any type. */
export interface FieldTree {
  readonly [key: string]: FieldTree | Declaration | null;
}

export const isDeclaration = (entry: FieldTree | Declaration): entry is Declaration => typeof entry.syntax === 'string';
