import * as z from 'zod';
import { isProjectId } from '../../../lib/google-project.ts';
import { pairs, textOf } from '../build/values.ts';
import {
  googleDelayMs,
  type Monitoring,
  monitoringLimits,
  presetKeys,
  presetQueries,
  presets,
  prometheusDelayMs,
} from '../monitoring.ts';
import type { Plan } from '../plan.ts';
import { serverUrlProblem } from '../../syntax/values/addresses.ts';
import type { PlanDocument } from '../yaml/document.ts';
import { checkedText, duration, scalarText } from './fields.ts';
import type { metricsSchema } from './metrics.ts';

const secret = (description: string): ReturnType<typeof scalarText> =>
  scalarText(`${description} It may contain \`\${env.NAME}\` or \`\${secret.NAME}\`.`).meta({ mask: 'secret' });

const resourceName = (description: string): z.ZodType<string, string> =>
  checkedText({ title: 'a name', description, mask: 'prose' }, (text) =>
    text.length > 100 || /[:/]/.test(text) ? 'is not a name; write it without its project, region or URL' : null,
  );

const auth = z
  .discriminatedUnion('type', [
    z.strictObject({
      type: z.literal('basic'),
      user: scalarText('The name of the user.').meta({ mask: 'value' }),
      password: secret('The password.'),
    }),
    z.strictObject({ type: z.literal('bearer'), token: secret('The token, without "Bearer".') }),
  ])
  .meta({ title: 'a mapping with a type', description: 'The credentials for `prometheus`.', mask: 'prose' });

export const monitoringSchema = z
  .strictObject({
    prometheus: checkedText(
      {
        title: 'a URL such as "http://prometheus:9090"',
        description: 'A server with the API of Prometheus, without `/api/v1`. It may contain `${env.NAME}`.',
        mask: 'url',
      },
      (text) =>
        /\/api\/v1(?:\/query(?:_range)?)?\/?$/.test(text)
          ? 'ends with the path of the API; remove /api/v1 and what follows'
          : serverUrlProblem(text, 'prometheus', 'http://prometheus:9090'),
    ).optional(),
    auth: auth.optional(),
    headers: z
      .record(z.string(), scalarText('The value.'))
      .meta({
        title: 'a mapping of header names to values',
        description:
          'Sent only to `prometheus`, such as `X-Scope-OrgID` for a tenant. A value may contain `${env.NAME}` or `${secret.NAME}`.',
        mask: 'header',
      })
      .optional(),
    googleProject: checkedText(
      {
        title: 'the id of a project',
        description: "Reads from Cloud Monitoring in this project. The node's operator must allow it.",
        mask: 'prose',
      },
      (text) => (isProjectId(text) ? null : 'is not the id of a project; write, for example, "my-project"'),
    ).optional(),
    cloudRun: resourceName('Adds the instances, cold starts, CPU and memory of this Cloud Run service.').optional(),
    cloudRunRegion: checkedText(
      {
        title: 'a region such as "europe-west1"',
        description: 'The region of `cloudRun`. Default: the services of that name in all regions together.',
        mask: 'prose',
      },
      (text) => (/^[a-z]+-[a-z]+\d+$/.test(text) ? null : 'is not a region; write, for example, "europe-west1"'),
    ).optional(),
    cloudSql: resourceName('Adds the CPU, memory and connections of this Cloud SQL instance.').optional(),
    delay: duration(
      'How long to wait after the load for the last values. Default: at most 1m45s for `prometheus`; for Google, 3m with `cloudRun`, 3m45s with `cloudSql`, and 5m with a `query`.',
      { minMs: 1_000, maxMs: monitoringLimits.delayMs },
    ).optional(),
  })
  .meta({
    title: 'a mapping with prometheus or googleProject',
    description: "Where the metrics with a `query` come from: the target's own monitoring.",
  });

type Input = {
  readonly monitoring?: z.output<typeof monitoringSchema> | undefined;
  readonly metrics?: z.output<typeof metricsSchema> | undefined;
};

/** Builds the metrics of a plan: first those that it declares, then those of its presets. */
export function buildMetrics(input: Input, document: PlanDocument): Pick<Plan, 'metrics' | 'monitoring'> {
  const declared = Object.entries(input.metrics ?? {}).map(([name, { type = 'gauge' }]) => ({ name, type }));
  if (input.monitoring === undefined) return declared.length === 0 ? {} : { metrics: declared };
  const monitoring = buildMonitoring(input.monitoring, input.metrics ?? {}, document);
  const ofPresets = monitoring.queries.filter(({ name }) => !declared.some((each) => each.name === name));
  return { metrics: [...declared, ...ofPresets.map(({ name }) => ({ name, type: 'gauge' as const }))], monitoring };
}

function buildMonitoring(
  input: NonNullable<Input['monitoring']>,
  metrics: NonNullable<Input['metrics']>,
  document: PlanDocument,
): Monitoring {
  const { prometheus, googleProject, delay } = input;
  const keys = presetKeys.filter((key) => input[key] !== undefined);
  const ofPresets = keys.flatMap((key) => presetQueries(key, googleProject!, input[key]!, input.cloudRunRegion));
  const written = Object.entries(metrics).flatMap(([name, { query }]) => (query ? { name, query: query.trim() } : []));
  const own = written.filter(({ name }) => !ofPresets.some((each) => each.name === name));
  const overridden = ofPresets.map((each) => ({ ...each, ...written.find(({ name }) => name === each.name) }));
  const ofGoogle = own.length > 0 ? googleDelayMs : Math.max(...keys.map((key) => presets[key].delayMs));
  const credentials = Object.entries(input.auth ?? {}).map(([key, value]) => [
    key,
    textOf(value, ['monitoring', 'auth', key], document),
  ]);
  return {
    ...(prometheus === undefined ? { googleProject: googleProject! } : { prometheus: prometheus.trim() }),
    ...(input.auth && { auth: Object.fromEntries(credentials) as NonNullable<Monitoring['auth']> }),
    ...(input.headers && { headers: pairs(input.headers, ['monitoring', 'headers'], document) }),
    delayMs: delay ?? (prometheus === undefined ? ofGoogle : prometheusDelayMs),
    queries: [...own, ...overridden],
  };
}
