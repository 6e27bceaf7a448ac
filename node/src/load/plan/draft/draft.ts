import { textsIn, type PlacedTemplate } from '../raw-values.ts';
import type { Path } from '../problems.ts';
import type { PlanInput } from '../schema/schema.ts';
import type { PlanDocument } from '../yaml/document.ts';
import type { ExpectedStatus } from '../kinds/expected-status.ts';

/**
 * What could be read of a value that may not fit its schema. The rules check drafts, so that a user gets all problems of
 * a plan at once. A draft has the types of the schema's output, such as milliseconds for a duration, but:
 *
 * - A key is undefined if it is not written, even if it is required or has a default.
 * - A key is null if its value has the wrong type or cannot be converted, which the schema reports. Under a name
 *   that the user chooses, such as that of a header, such a value is undefined, because null may be valid there.
 * - A text or a number may be one that the schema refuses, such as a name that is too long.
 */
type Draft<Value, Union = Value> = Value extends ExpectedStatus
  ? Value
  : Value extends readonly (infer Item)[]
    ? readonly (Draft<Item> | (Item extends object ? never : undefined))[]
    : Value extends object
      ? { readonly [Key in keyof Value]?: Draft<Value[Key]> | Absent } & Lacking<Exclude<KeyOfAny<Union>, keyof Value>>
      : Value;

export type Absent = null | undefined;
/** Lets a rule read a key that only some options of a union have, such as the `stages` of a load. */
type Lacking<Key extends PropertyKey> = [Key] extends [never] ? unknown : { readonly [Each in Key]?: Absent };
type KeyOfAny<Union> = Union extends readonly unknown[] ? never : Union extends object ? keyof Union : never;

export type PlanDraft = Draft<PlanInput>;
export type LoadDraft = NonNullable<PlanDraft['load']>;
export type ScenarioDraft = NonNullable<PlanDraft['scenarios']>[number];
export type ThresholdDraft = NonNullable<PlanDraft['thresholds']>[number];
export type StepDraft = NonNullable<ScenarioDraft['steps']>[number];
export type AssertionDraft = NonNullable<StepDraft['assertions']>[number];
export type StepKey = keyof StepDraft;

export interface DraftedDocument extends PlanDocument {
  readonly draft: PlanDraft;
}

/** The draft of a plan, or of an item of a list, that should be a mapping but is something else. */
export const notAMapping = Object.freeze({});

export interface Placed<Value> {
  readonly value: Value;
  readonly path: Path;
}

export const placedItems = <Item>(list: readonly Item[] | Absent, path: Path): readonly Placed<Item>[] =>
  (list ?? []).map((value, index) => ({ value, path: [...path, index] }));

/** Returns those of the keys that a mapping has, whether or not their values are valid. */
export const keysIn = <Mapping extends object, Key extends keyof Mapping>(
  mapping: Mapping | Absent,
  keys: readonly Key[],
): Key[] => keys.filter((key) => mapping?.[key] !== undefined);

/** Lists the texts under some keys of the mapping at `path`. */
export const textsAt = <Mapping extends object>(
  mapping: Mapping | Absent,
  path: Path,
  keys: readonly (keyof Mapping & string)[],
): readonly PlacedTemplate[] => keys.flatMap((key) => textsIn(mapping?.[key], [...path, key]));

/** Like `includes`, but an option that the value can never be does not compile. */
export const isOneOf = <Value>(value: Value, options: readonly NoInfer<Value>[]): boolean => options.includes(value);
