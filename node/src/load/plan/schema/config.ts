import * as z from 'zod';
import { formatDurationMs } from '../../../lib/text/units.ts';
import {
  baseUrlProblem,
  credentialOriginProblem,
  parseResolveTarget,
  proxyProblem,
  traceUrlProblem,
} from '../../syntax/values/addresses.ts';
import { parseCustomHeaders } from '../../syntax/values/headers.ts';
import { defaultGracefulStopMs, planLimits } from '../limits.ts';
import { authSchema } from './auth.ts';
import { checkedText, duration, parsedText, scalarText, share, wholeNumber } from './fields.ts';
import { defaultSplitsSchema, splitBySchema } from './splits.ts';

const pool = z
  .strictObject({
    maxIdlePerHost: wholeNumber(
      'Idle connections that a generator keeps open per host, or per address if the host has several.',
      {
        min: 0,
        max: planLimits.poolIdlePerHost,
      },
    ).default(planLimits.poolIdlePerHost),
    idleTimeoutSecs: wholeNumber('Seconds that an idle connection stays open.', {
      min: 0,
      max: planLimits.poolIdleTimeoutSecs,
    }).default(30),
    maxLifetime: duration('A connection is not reused after this time, so that newly added servers get load too.', {
      minMs: 1,
      maxMs: planLimits.durationMs,
    }).optional(),
  })
  .meta({ title: 'a mapping', description: 'Connections kept for reuse.', mask: 'prose' });

/** The key `cookies`, which the plan and each scenario can have. */
export const cookieLifetime = (description: string): z.ZodEnum<{ perUser: 'perUser'; perIteration: 'perIteration' }> =>
  z.enum(['perUser', 'perIteration']).meta({ title: 'perUser or perIteration', description, mask: 'prose' });

export const configSchema = z
  .strictObject({
    baseUrl: checkedText(
      { title: 'a URL such as "https://shop.example"', description: 'Prefix of the paths of all steps.', mask: 'url' },
      baseUrlProblem,
    ),
    timeout: duration('Maximum time for a request, from connecting to the last byte of the response.', {
      minMs: 1,
      maxMs: planLimits.timeoutMs,
    }).prefault('30s'),
    workers: wholeNumber("Another name for `users` or `maxInFlight` of the plan's `load`.", {
      min: 1,
      max: planLimits.workers,
    }).optional(),
    duration: duration(
      'How long new iterations are started. Required unless each `load` has a duration, stages or a number of iterations.',
      {
        minMs: 1,
        maxMs: planLimits.durationMs,
      },
    ).optional(),
    gracefulStop: duration('How long iterations in flight may go on after the load has ended.', {
      minMs: 0,
      maxMs: planLimits.gracefulStopMs,
    }).prefault(formatDurationMs(defaultGracefulStopMs)),
    allowLost: share(
      'How much of any load or region lost nodes may cost in a run that passes: overall, in the window of each threshold, and at the peak.',
    ).optional(),
    skipTlsVerify: z
      .boolean()
      .meta({ title: 'true or false', description: 'Accepts any certificate for any host name.', mask: 'prose' })
      .default(false),
    customHeaders: z
      .union([
        z.record(z.string(), scalarText('The value.')),
        parsedText(
          { title: 'text such as "Name:Value,Other:Value"', description: 'All headers in one text.' },
          parseCustomHeaders,
        ),
      ])
      .meta({
        title: 'a mapping of header names to values, or text such as "Name:Value,Other:Value"',
        description:
          'Headers of every request. Credentials go only to `baseUrl` and `credentialOrigins`. In the text, `\\,` is a comma in a value. Templates.',
        mask: 'headerList',
      })
      .optional(),
    credentialOrigins: z
      .array(
        checkedText(
          { title: 'a URL such as "https://api.shop.example"', description: 'Its path does not matter.', mask: 'url' },
          credentialOriginProblem,
        ),
      )
      .max(planLimits.itemsPerList)
      .meta({
        title: 'a list of URLs',
        description: 'The origins besides that of `baseUrl` that get `auth` and the credentials of `customHeaders`.',
        mask: 'url',
      })
      .optional(),
    resolveTargetAddr: parsedText(
      {
        title: 'text such as "shop.example:10.0.0.7:8443"',
        description:
          '`host:address:port`: requests to the host connect to this address. IPv6 addresses go in brackets.',
        mask: 'prose',
      },
      parseResolveTarget,
    ).optional(),
    connections: z
      .enum(['shared', 'perUser', 'perIteration', 'perRequest'])
      .meta({
        title: 'shared, perUser, perIteration or perRequest',
        description:
          'How connections are shared. A connection serves any user (`shared`), the user that opened it, as with a browser (`perUser`), that user until its iteration ends (`perIteration`), or a single request (`perRequest`).',
        mask: 'prose',
      })
      .default('shared'),
    cookies: cookieLifetime(
      'Whether a virtual user keeps its cookies (`perUser`), or starts each iteration as a new visitor (`perIteration`).',
    ).default('perUser'),
    httpVersion: z
      .union([z.literal('1.1'), z.literal('2'), z.literal('auto'), z.literal(1.1), z.literal(2)])
      .meta({
        title: '1.1, 2 or auto',
        description: '`auto` negotiates the version by ALPN. With http://, `2` is HTTP/2 in cleartext.',
        mask: 'prose',
      })
      .default('1.1'),
    proxy: checkedText(
      {
        title: 'a URL such as "http://proxy.example:3128"',
        description: 'All connections go through this proxy. It may contain a user and a password, and `${env.NAME}`.',
        mask: 'proxy',
      },
      proxyProblem,
    ).optional(),
    auth: authSchema.optional(),
    showBodies: z
      .boolean()
      .meta({
        title: 'true or false',
        description:
          "Keeps the start of the body in the examples of failed responses. Reports, the cluster's log and buckets then contain it.",
        mask: 'prose',
      })
      .default(false),
    traceparent: z
      .boolean()
      .meta({
        title: 'true or false',
        description: 'Sends a W3C `traceparent` header with each request. The examples in reports name their trace id.',
        mask: 'prose',
      })
      .default(false),
    traceUrl: checkedText(
      {
        title: 'a URL such as "https://traces.example/${traceId}"',
        description: 'Reports link the slowest and the failed requests to this address. Needs `traceparent`.',
        mask: 'url',
      },
      traceUrlProblem,
    ).optional(),
    splitBy: splitBySchema.optional(),
    defaultSplits: defaultSplitsSchema.default(true),
    pool: pool.prefault({}),
  })
  .refine(({ traceUrl, traceparent }) => traceUrl === undefined || traceparent, {
    path: ['traceUrl'],
    error: 'has no effect without trace ids; add "traceparent: true"',
  })
  .meta({ title: 'a mapping with baseUrl and duration', description: 'Where the load goes, and for how long.' });
