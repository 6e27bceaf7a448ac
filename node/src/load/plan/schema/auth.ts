import * as z from 'zod';
import { googleHeaders } from '../auth.ts';
import { pathProblem } from '../../syntax/values/addresses.ts';
import { checkedText, plainText, scalarText, wholeNumber } from './fields.ts';
import { fieldsSchema } from './form-fields.ts';

const named = (description: string): ReturnType<typeof scalarText> =>
  scalarText(`${description} Template.`).meta({ mask: 'value' });
const secret = (description: string): ReturnType<typeof scalarText> =>
  scalarText(`${description} Template.`).meta({ mask: 'secret' });

export const authSchema = z
  .discriminatedUnion('type', [
    z.strictObject({
      type: z.literal('basic'),
      user: named('The name of the user.'),
      password: secret('The password.'),
    }),
    z.strictObject({ type: z.literal('bearer'), token: secret('The token, without "Bearer".') }),
    z
      .strictObject({
        type: z.literal('oauth2'),
        tokenUrl: checkedText(
          { title: 'a path or a URL', description: 'The token endpoint. Template.', mask: 'url' },
          pathProblem,
        ),
        clientId: named('The id of the client.'),
        clientSecret: secret('The secret of the client.').optional(),
        scope: plainText('text', 'Scopes, separated by spaces. Template.').optional(),
        user: named('With `password`: each user gets a token of its own.').optional(),
        password: secret('The password of `user`.').optional(),
        form: fieldsSchema(
          'Further fields of the request for a token, such as `audience`. The values are templates.',
        ).optional(),
      })
      .meta({ description: 'Fetches a token, and renews it before it expires. These requests are not measured.' }),
    z
      .strictObject({
        type: z.literal('google'),
        audience: checkedText(
          {
            title: 'text',
            description: "Usually the URL of the service. The node's operator must allow it.",
            mask: 'url',
          },
          () => null,
        ),
        selfSigned: z.boolean().default(false).meta({
          title: 'true or false',
          description:
            'Sends a JWT that the service account signs, as IAP requires with the client that Google manages.',
        }),
        maxRequestsPerSecond: wholeNumber(
          'The most requests with this token that the run may send in a second. With `selfSigned`, the default is 3,000, because all services of a project share the quota of IAP.',
          { min: 1, max: 100_000_000 },
        ).optional(),
        header: z
          .enum(['Authorization', ...googleHeaders])
          .default('Authorization')
          .meta({
            title: 'Authorization, X-Serverless-Authorization or Proxy-Authorization',
            mask: 'prose',
            description:
              'The header for the token. To leave `Authorization` to the application, use `X-Serverless-Authorization` for Cloud Run, and `Proxy-Authorization` for IAP.',
          }),
      })
      .meta({
        description: 'An identity token of the node, for a private Cloud Run service or Identity-Aware Proxy (IAP).',
      }),
  ])
  .meta({
    title: 'a mapping with a type',
    description: 'The credentials of requests to the origin of `baseUrl`, and to `credentialOrigins`.',
    mask: 'prose',
  });

export type AuthInput = z.output<typeof authSchema>;
