import * as z from 'zod';
import { encodingProblem } from '../files/file-text.ts';
import { planLimits } from '../limits.ts';
import { checkedText, plainText, scalarText } from './fields.ts';
import { dataFormats } from '../plan-files.ts';

const dataStrategies = ['sequential', 'cycle', 'random', 'unique'] as const;

const word = <const Words extends readonly string[]>(
  words: Words,
  description: string,
): z.ZodEnum<z.core.util.ToEnum<Words[number]>> =>
  z.enum(words).meta({ title: `one of ${words.join(', ')}`, description, mask: 'prose' });

export const dataFileSchema = z
  .strictObject({
    path: checkedText(
      {
        title: 'a path such as "users.csv"',
        description: 'The file, relative to the plan. It travels with the plan to all nodes, unless it is large.',
        mask: 'prose',
        namesFile: true,
      },
      () => null,
    ).optional(),
    rows: z
      .array(z.record(z.string(), scalarText('The value.')))
      .min(1)
      .meta({
        title: 'a list of mappings',
        description: 'Instead of `path`: the rows themselves.',
        takesVariable: true,
      })
      .optional(),
    content: plainText('text', 'Instead of `path`: the content of the file.').optional(),
    columns: z
      .array(checkedText({ title: 'a name', description: 'The name of one column.', mask: 'prose' }, () => null))
      .min(1)
      .max(planLimits.columns)
      .meta({
        title: 'a list of names',
        description: 'The names of the columns, for a CSV file without a header.',
        mask: 'prose',
        takesVariable: true,
      })
      .optional(),
    format: word(
      dataFormats,
      'Default: json if the path ends with `.json`, jsonl for `.jsonl` and `.ndjson`, otherwise csv.',
    ).optional(),
    encoding: checkedText(
      {
        title: 'an encoding such as "windows-1251"',
        description: 'Only for text that is not UTF-8 and has no byte-order mark.',
        mask: 'prose',
      },
      encodingProblem,
    ).optional(),
    strategy: word(
      dataStrategies,
      'Which row an iteration gets. `sequential` and `cycle`: the next one, and after the last the first again. `random`: any. `unique`: the next one, and none twice.',
    ).default('sequential'),
  })
  .meta({
    title: 'a mapping with path',
    description: `Test data. Each iteration gets one row, whose columns it uses as variables. Up to ${planLimits.columns} columns.`,
    mask: 'data',
  });

const dataSet = dataFileSchema
  .extend({
    from: checkedText(
      {
        title: 'the name of a variable',
        description: 'Instead of `path`: a variable in which the setup leaves a list. Each element is a row.',
        mask: 'prose',
      },
      () => null,
    ).optional(),
    per: word(['iteration', 'user'], 'Whether each iteration gets a row, or each user gets one and keeps it.').default(
      'iteration',
    ),
  })
  .meta({ title: 'a mapping with path', description: 'One set, with the keys of `dataFile`.', mask: 'data' });

export const dataSetsSchema = z.record(z.string(), dataSet).meta({
  title: 'a mapping of names to data sets',
  description: 'Test data that steps use as `${set.column}`. Scenarios that use the same set share its rows.',
  mask: 'data',
});
