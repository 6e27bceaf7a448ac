import * as z from 'zod';
import { planLimits } from '../limits.ts';
import { scanTemplate, solePlaceholder } from '../../syntax/template.ts';
import { checkedText, scalarText } from './fields.ts';

/** The `each` of a field, which names a list that the run computes. */
export const eachSchema = (description: string): z.ZodType<string, string> =>
  checkedText({ title: 'a variable such as "${ids}"', description, mask: 'value' }, (text) => {
    const { parts, problems } = scanTemplate(text);
    // The rules report what is wrong with a template.
    if (problems.length > 0 || solePlaceholder(parts) !== null) return null;
    return 'must be a single ${...} that holds a list; write, for example, "${ids}"';
  });

const title = 'text, a number, true, false, a list of these, or { each: ... }';
const fieldValue = z
  .union([
    scalarText('The value.'),
    z.array(scalarText('One value.')).max(planLimits.itemsPerList),
    z.strictObject({ each: eachSchema('Repeats the name for each element of this list.') }).meta({ title }),
  ])
  .meta({ title });

export type FieldInput = z.output<typeof fieldValue>;

/** The fields of a query or a form. */
export const fieldsSchema = (description: string): z.ZodRecord<z.ZodString, typeof fieldValue> =>
  z.record(z.string(), fieldValue).meta({
    title: 'a mapping of names to values',
    description: `${description} A list of values repeats the name, and so does \`{ each: '\${ids}' }\`.`,
    mask: 'value',
  });
