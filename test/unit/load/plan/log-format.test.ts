import { expect, test } from 'vitest';
import * as z from 'zod';
import { laterFormats } from '../../../../node/src/cluster/state/compat/formats.ts';
import { logFormatOf } from '../../../../node/src/load/plan/shape/log-format.ts';
import { planShape } from '../../../../node/src/load/plan/shape/plan-shape.ts';

test('every optional key of a stored plan is declared with `optionalSince` and a row of formats.ts', () => {
  const formats = new Map<string, number>();
  z.toJSONSchema(planShape, {
    override({ zodSchema, path }) {
      const fields = zodSchema instanceof z.ZodObject ? Object.entries<z.ZodType>(zodSchema.shape) : [];
      for (const [key, field] of fields)
        if (field.type === 'optional') formats.set([...path, key].join('.'), logFormatOf(field, null));
    },
  });
  expect(formats.get('properties.pool.maxLifetimeMs')).toBe(24);
  expect([...formats].filter(([, format]) => !laterFormats.some(({ number }) => number === format))).toEqual([]);
});
