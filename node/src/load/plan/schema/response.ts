import * as z from 'zod';
import type { Mask } from '../mask.ts';
import { clip } from '../../../lib/text/clip.ts';
import { cssSelectorProblem } from '../../syntax/values/css-selector.ts';
import { isHeaderName } from '../../syntax/values/headers.ts';
import { parseJsonPath } from '../../syntax/values/json-path.ts';
import { planLimits } from '../limits.ts';
import { parseExpectedStatus, statusSyntax } from '../kinds/expected-status.ts';
import { builtinVariables, isVariableName, variableNameSyntax } from '../../syntax/template.ts';
import { parseXPath } from '../../syntax/xml/xpath.ts';
import {
  checkedText,
  duration,
  expression,
  jsonValue,
  plainText,
  scalarText,
  valueOrIssue,
  parsedText,
  keptAsWritten,
} from './fields.ts';

const jsonPath = (description: string): z.ZodType<string, string> =>
  parsedText({ title: 'a JSONPath such as "$.items[0].id"', description }, parseJsonPath).register(keptAsWritten);

const xpath = (description: string): z.ZodType<string, string> =>
  checkedText({ title: 'an XPath such as "//Order/@id"', description }, (text) => {
    const parsed = parseXPath(text);
    return parsed.ok ? null : parsed.message;
  });

/** rules.ts compiles the expressions, because the limit on their number applies to the whole plan. */
const regex = (description: string, mask?: Mask): z.ZodString => plainText('a regular expression', description, mask);

const headerName = (description: string): z.ZodType<string, string> =>
  checkedText({ title: 'a header name', description }, (name) =>
    isHeaderName(name) ? null : 'is not a valid header name; write only the name, with letters, digits and -',
  );

const expected = (description: string): z.ZodOptional<ReturnType<typeof scalarText>> =>
  scalarText(description).meta({ mask: 'expected' }).optional();

const name = checkedText(
  { title: 'a variable name', description: 'The variable; later steps use it as ${name}.' },
  variableNameProblem,
);

const withDefault = {
  default: jsonValue('The value if the response has none. Texts in it are templates.').optional(),
  keep: z
    .boolean()
    .meta({
      title: 'true or false',
      description: 'Whether the variable keeps its earlier value if the response has none, or becomes unset.',
    })
    .optional(),
};

const withChoice = {
  pick: z
    .enum(['first', 'last', 'random', 'all'])
    .meta({ title: 'first, last, random or all', description: 'Which of several matches is taken. `all` is a list.' })
    .optional(),
  ...withDefault,
};

const negatable = {
  not: z.boolean().meta({ title: 'true or false', description: 'Expects the opposite.' }).optional(),
};

export const extractionSchema = z
  .discriminatedUnion('type', [
    z.strictObject({
      type: z.literal('jsonPath'),
      name,
      jsonPath: jsonPath(
        'A JSONPath as in RFC 9535. Without `pick`, it must match exactly one node of the JSON body. The value keeps its type, such as number or list. Template.',
      ),
      ...withChoice,
    }),
    z.strictObject({
      type: z.literal('regex'),
      name,
      regex: regex('Takes the first match in the body: its first group, or all of it if it has no groups. Template.'),
      ...withChoice,
    }),
    z.strictObject({
      type: z.literal('css'),
      name,
      css: checkedText(
        {
          title: 'a CSS selector such as "input[name=csrf]"',
          description: 'Takes the first element of an HTML or XML body that matches. Template.',
        },
        cssSelectorProblem,
      ),
      attribute: plainText('text', 'The attribute to take. Without it, the text of the element is taken.')
        .min(1)
        .optional(),
      ...withChoice,
    }),
    z.strictObject({
      type: z.literal('xpath'),
      name,
      xpath: xpath(
        'XPath 1.0. Takes the text of the first node of the XML body that matches, or the value that it computes. Template.',
      ),
      ...withChoice,
    }),
    z.strictObject({
      type: z.literal('header'),
      name,
      header: headerName('Takes the value of this header, or the first of several. Letter case does not matter.'),
      ...withChoice,
    }),
    z.strictObject({
      type: z.literal('cookie'),
      name,
      cookie: checkedText(
        { title: 'the name of a cookie', description: 'Takes the value that the response gives this cookie.' },
        (text) => (/[=;,\s]/.test(text) ? 'is not the name of a cookie; write only the name, without = and ;' : null),
      ),
      ...withDefault,
    }),
    z
      .strictObject({ type: z.literal('url'), name, ...withDefault })
      .meta({ description: 'Takes the URL of the response, after all redirects.' }),
  ])
  .meta({ title: 'a mapping with type and name', description: 'One value to take from the response.' });

export const assertionSchema = z
  .discriminatedUnion('type', [
    z.strictObject({
      type: z.literal('statusCode'),
      expected: z
        .union([z.number(), z.string(), z.array(z.union([z.number(), z.string()]))])
        .transform((written, context) => valueOrIssue(parseExpectedStatus(written), written, context))
        .meta({
          title: statusSyntax,
          description:
            'The expected status, or several: `2xx`, `200-299`, `*` for any, or a list of these. For `grpc`, names such as `NOT_FOUND`.',
          mask: 'expected',
        }),
      logged: plainText(
        'text such as "${log.status}"',
        'The status that this request had in an access log. If it is from 300 to 499, it passes too. Template.',
      ).optional(),
      ...negatable,
    }),
    z.strictObject({
      type: z.literal('responseTime'),
      max: duration(
        'The longest allowed response time, from the planned start of the step to the last byte of the body.',
        { minMs: 1, maxMs: planLimits.timeoutMs },
      ),
      ...negatable,
    }),
    z.strictObject({
      type: z.literal('jsonPath'),
      jsonPath: jsonPath('Required. Follows RFC 9535, and must match exactly one node of the JSON body.').optional(),
      path: jsonPath('Another name for `jsonPath`.').optional(),
      expected: expected(
        'The expected value: a number is compared by value, everything else as text. Template. Without it, or with `*`, the node only has to exist.',
      ),
      ...negatable,
    }),
    z.strictObject({
      type: z.literal('xpath'),
      xpath: xpath('Required. XPath 1.0. A name without a prefix matches in any namespace. Template.').optional(),
      path: xpath('Another name for `xpath`.').optional(),
      expected: expected(
        'The text of the one node that matches, or the computed value. Template. Without it, or with `*`, the XPath only has to match or be true.',
      ),
      ...negatable,
    }),
    z.strictObject({
      type: z.literal('bodyContains'),
      text: plainText('text', 'Text that the body must contain. Letter case matters. Template.', 'expected').min(1),
      ...negatable,
    }),
    z.strictObject({
      type: z.literal('bodyMatches'),
      regex: regex(
        'Must match somewhere in the body. RE2 syntax, without lookaround or backreferences. Template, whose values match literally.',
        'expected',
      ),
      ...negatable,
    }),
    z.strictObject({
      type: z.literal('headerExists'),
      header: headerName('The response must have this header. Letter case does not matter.'),
      expected: expected(
        'The whole value that the header must have. Template. Without it, or with `*`, the header only has to exist.',
      ),
      ...negatable,
    }),
    z.strictObject({
      type: z.literal('expression'),
      expect: expression('A condition on the `response`, or in a step with `receive` on the `message` or the `event`.'),
      ...negatable,
    }),
  ])
  .meta({ title: 'a mapping with a type', description: 'One condition that the response must meet.' });

export function variableNameProblem(text: string): string | null {
  if (!isVariableName(text)) return `"${clip(text)}" is not a valid variable name; use ${variableNameSyntax}`;
  const isBuiltin = (builtinVariables as readonly string[]).includes(text);
  return isBuiltin ? `"${text}" is a built-in variable; choose another name` : null;
}
