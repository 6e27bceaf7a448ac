import * as z from 'zod';
import { planLimits } from '../../limits.ts';
import { checkedText } from '../../schema/fields.ts';
import { variableNameProblem } from '../../schema/response.ts';

export const callKeys = {
  call: z
    .string()
    .max(planLimits.nameLength)
    .meta({
      title: 'the name of a function',
      description: 'Instead of `request`: calls a function that `code` exports, and gives it `with`.',
      mask: 'prose',
    })
    .optional(),
  as: checkedText(
    { title: 'a variable name', description: 'The variable that gets the result of `call`.', mask: 'prose' },
    variableNameProblem,
  ).optional(),
  measured: z
    .boolean()
    .meta({
      title: 'true or false',
      description: 'With true, a `call` has a row in the report, like a request.',
      mask: 'prose',
    })
    .optional(),
};
