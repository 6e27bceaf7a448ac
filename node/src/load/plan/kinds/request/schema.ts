import * as z from 'zod';
import { pathProblem } from '../../../syntax/values/addresses.ts';
import { commonMethods, methodSyntax, parseMethodTemplate } from '../../../syntax/values/methods.ts';
import { planLimits } from '../../limits.ts';
import {
  checkedText,
  expression,
  jsonValue,
  parsedText,
  plainText,
  scalarText,
  size,
  type FieldTexts,
} from '../../schema/fields.ts';
import { eachSchema, fieldsSchema } from '../../schema/form-fields.ts';
import { onMessageSchema } from '../../schema/metrics.ts';
import { parseHostPattern } from '../../../syntax/values/host-patterns.ts';

const methodTexts: FieldTexts = {
  title: methodSyntax,
  description:
    'Any method but CONNECT. A request with a body must name its method. Letter case does not matter for the standard methods. Template.',
  mask: 'prose',
};
const method = parsedText(methodTexts, parseMethodTemplate).meta({
  ...methodTexts,
  hasSyntax: true,
  examples: [...commonMethods],
});

export const filePath = (description: string, example = 'invoice.pdf'): z.ZodType<string, string> =>
  checkedText({ title: `a path such as "${example}"`, description, mask: 'prose', namesFile: true }, () => null);

const part = z
  .strictObject({
    name: plainText('text', 'Name of the field. Template.', 'prose'),
    value: scalarText('The value, or the content of a file. Template.').meta({ mask: 'value' }).optional(),
    each: eachSchema('Instead of `value`: sends one part for each element of this list.').optional(),
    file: filePath('Instead of `value`: the path of a file, relative to the plan, that is sent as it is.').optional(),
    filename: plainText(
      'text',
      'Sends the part as a file with this name. Default for `file`: its own name. Template.',
      'prose',
    )
      .min(1)
      .optional(),
    contentType: checkedText(
      {
        title: 'a media type such as "image/png"',
        description: 'Media type of the part. Default for files: `application/octet-stream`.',
        mask: 'prose',
      },
      (text) => (/^[\x20-\x7e]+$/.test(text) ? null : 'is not a media type; write, for example, text/csv'),
    ).optional(),
  })
  .meta({ title: 'a mapping with name and value, or name and file', description: 'A field or a file of the form.' });

const host = checkedText(
  { title: 'a host such as "cdn.example.com"', description: 'A host, with or without a port.', mask: 'url' },
  (text) =>
    parseHostPattern(text) === null
      ? 'is not a host; write it without a scheme or a path, as in cdn.example.com, "*.example.com" or localhost:8080'
      : null,
);

const resources = z
  .union([
    z.boolean(),
    z.strictObject({
      hosts: z.array(host).max(planLimits.itemsPerList).meta({
        title: 'a list of hosts',
        description: 'Further hosts to fetch resources from. They get neither `auth` nor `customHeaders`.',
      }),
    }),
  ])
  .meta({
    title: 'true, false, or a mapping with hosts',
    description: "Also fetches the page's images, scripts and styles from its origin, with a cache for each user.",
    mask: 'prose',
  });

export const requestSchema = z
  .strictObject({
    method: method.prefault('GET'),
    path: checkedText(
      {
        title: 'text such as "/items/${id}"',
        description:
          'Joined to `baseUrl` by exactly one slash, or a complete URL (http:// or https://) of any host. Template.',
        mask: 'url',
      },
      pathProblem,
    ),
    rawPath: z
      .boolean()
      .meta({
        title: 'true or false',
        description:
          'Appends `path` to `baseUrl` byte for byte, as an access log has it: it begins with `/`, and `\\xHH` is one byte.',
        mask: 'prose',
      })
      .optional(),
    queryParams: fieldsSchema('Appended to the path, percent-encoded. The values are templates.').optional(),
    headers: z
      .record(z.string(), scalarText('The value.').nullable().meta({ title: 'text, a number, true, false or null' }))
      .meta({
        title: 'a mapping of header names to values',
        description:
          'Sent with this request; take precedence over `customHeaders`. Templates. `null` leaves out a header of `customHeaders`, or one that tutti adds.',
        mask: 'header',
      })
      .optional(),
    resources: resources.optional(),
    body: plainText('text', 'The request body. Template.', 'body').optional(),
    bodySize: size(
      'Instead of `body`: random letters and digits of this size, new for each request.',
      planLimits.bodyBytes,
    ).optional(),
    bodyFile: filePath(
      'Instead of `body`: the path of a file, relative to the plan, that is sent as it is.',
    ).optional(),
    bodyTemplate: filePath(
      'Instead of `body`: the path of a text file, relative to the plan, whose content is a template.',
      'order.xml',
    ).optional(),
    json: jsonValue(
      'Instead of `body`: a value written in YAML and sent as JSON. Names and texts in it are templates.',
    ).optional(),
    form: fieldsSchema('Instead of `body`: a URL-encoded form. Templates.').optional(),
    multipart: z
      .array(part)
      .min(1)
      .max(planLimits.itemsPerList)
      .meta({ title: 'a list of parts', description: 'Instead of `body`: a multipart form, which can contain files.' })
      .optional(),
  })
  .meta({ title: 'a mapping with path', description: 'The HTTP request of the step.' });

const streamSchema = z
  .strictObject({
    format: z
      .enum(['sse', 'lines'])
      .meta({ title: 'sse or lines', description: 'Server-sent events, or one event in each line.', mask: 'prose' }),
    until: expression(
      'Stops reading once an `event` meets this condition. By default, the whole stream is read.',
    ).optional(),
    onMessage: onMessageSchema.optional(),
    where: expression('Only an `event` for which this holds counts for `firstEvent` and `eventGap`.').optional(),
  })
  .meta({ title: 'a mapping with format', description: 'Reads the response to `request` as a stream of events.' });

export const requestKeys = { request: requestSchema.optional(), stream: streamSchema.optional() };
