import * as z from 'zod';
import { checkedText, jsonValue } from './schema/fields.ts';
import { nameValues } from './shape/step-shape.ts';

// An effect is a step that sends nothing and has no row in the report. Each has an entry here, and a case in
// generator/scenario/flow/effects.ts.

interface EffectContext {
  /** The data sets of the plan. */
  readonly sets: readonly { readonly name: string }[];
  /** Writes the value at these keys of the step as a template of JSON. */
  readonly jsonAt: (value: unknown, ...keys: readonly string[]) => string;
}

interface EffectSyntax<Schema extends z.ZodType, Shape extends z.ZodType> {
  /** How a plan spells the key. */
  readonly schema: Schema;
  /** Its node in the flow, which is also its stored form. */
  readonly shape: Shape;
  /** Returns null if there is nothing to do. */
  build(input: NonNullable<z.output<Schema>>, context: EffectContext): z.output<Shape> | null;
}

const effect = <Schema extends z.ZodType, Shape extends z.ZodType>(
  syntax: EffectSyntax<Schema, Shape>,
): typeof syntax => syntax;

export const recordSchema = z
  .record(
    z.string(),
    z
      .union([z.string(), z.number(), z.boolean()])
      .meta({ title: 'an expression', description: 'The value.', mask: 'expression' }),
  )
  .meta({
    title: 'a mapping of metrics to expressions',
    description: 'Adds a value to each of these `metrics`. An expression sees the response or the message.',
    mask: 'expression',
  });

export const recordedValues = (input: z.output<typeof recordSchema>): z.output<typeof nameValues> =>
  Object.entries(input).map(([name, value]) => ({ name, value: String(value) }));

const effects = {
  set: effect({
    schema: z
      .record(z.string(), jsonValue('The value.'))
      .meta({
        title: 'a mapping of names to values',
        description: 'Sets variables, in order, and sends nothing. Texts are templates.',
        mask: 'value',
      })
      .optional(),
    // Each value is a template of JSON, like that of a body.
    shape: z.strictObject({ type: z.literal('set'), values: nameValues }),
    build: (input, { jsonAt }) => ({
      type: 'set' as const,
      values: Object.entries(input).map(([name, value]) => ({ name, value: jsonAt(value, 'set', name) })),
    }),
  }),
  nextRow: effect({
    schema: checkedText(
      {
        title: 'the name of a data set',
        description: 'Takes a further row of this set for the steps that follow, and sends nothing.',
        mask: 'prose',
      },
      () => null,
    ).optional(),
    // `set` is a position in `sets` of the plan.
    shape: z.strictObject({ type: z.literal('nextRow'), set: z.number() }),
    build: (input, { sets }) => ({ type: 'nextRow' as const, set: sets.findIndex(({ name }) => name === input) }),
  }),
  clearCookies: effect({
    schema: z
      .boolean()
      .meta({
        title: 'true or false',
        description:
          'Instead of `request`: starts a new session. The user forgets its cookies and its steps with `cache`.',
        mask: 'prose',
      })
      .optional(),
    shape: z.strictObject({ type: z.literal('clearCookies') }),
    build: (input) => (input ? { type: 'clearCookies' as const } : null),
  }),
  // It comes last, because it may share a step with another effect, and then sees its result.
  record: effect({
    schema: recordSchema.optional(),
    // Each value is an expression.
    shape: z.strictObject({ type: z.literal('record'), values: nameValues }),
    build: (input) =>
      Object.keys(input).length === 0 ? null : { type: 'record' as const, values: recordedValues(input) },
  }),
};

type EffectKey = keyof typeof effects;

export const effectKeys = Object.keys(effects) as readonly EffectKey[];
export const effectShapes = Object.values(effects).map(({ shape }) => shape);
export const effectSchemas = Object.fromEntries(effectKeys.map((key) => [key, effects[key].schema])) as {
  [Key in EffectKey]: (typeof effects)[Key]['schema'];
};

export type EffectNode = Readonly<z.output<(typeof effectShapes)[number]>>;

/** Builds the effects of a step that the schema has accepted. */
export const buildEffects = (
  step: Partial<Record<EffectKey, unknown>>,
  context: EffectContext,
): readonly EffectNode[] =>
  effectKeys.flatMap((key) => (step[key] === undefined ? [] : (effects[key].build(step[key] as never, context) ?? [])));
