import { unlessAborted } from '../../../lib/async/deferred.ts';
import { monotonicMs } from '../../../lib/clock.ts';
import { formatRunTime } from '../../../lib/text/format-number.ts';
import { HttpClient, type HttpPlatform } from '../../generator/http/client.ts';
import { Exchange } from '../../generator/http/exchange.ts';
import { HeaderSelection } from '../../generator/http/header-selection.ts';
import type { Plan } from '../../plan/plan.ts';
import { type SecretValues, withBaseUrl, withSecrets } from '../../plan/secrets.ts';
import { serverUrlProblem } from '../../syntax/values/addresses.ts';
import { headerProblem } from '../../syntax/values/headers.ts';
import { hidden } from '../../secrets/known-values.ts';
import { credentialsInQuery } from '../../secrets/mask-query.ts';
import { RunSecrets } from '../../secrets/run-secrets.ts';
import { isCredentialName, type TrafficMask } from '../../secrets/traffic-mask.ts';
import { explainFailure, openCredentials } from '../google-credentials.ts';
import { maxAnswerBytes, type MetricSource, QueryFailure, tooLarge } from './query-range.ts';

/** Which sources a machine lets plans ask. */
export interface SourceSettings {
  readonly allowMetadataAddresses?: boolean;
  readonly googleProjects?: readonly string[];
  /** Tests replace the network. */
  readonly platform?: HttpPlatform;
}

const timeoutMs = 30_000;
const expireEveryMs = 10;

/** Opens the source of a plan's `monitoring`. Throws a `QueryFailure` if this machine must not or cannot ask it. */
export function openSource(plan: Plan, secrets: SecretValues, settings: SourceSettings): MetricSource {
  const { googleProject: project, queries } = plan.monitoring!;
  // A target may export what the plan has sent to it, and an error may quote the query.
  const { mask } = new RunSecrets(plan, secrets);
  for (const each of queries.flatMap(({ query }) => credentialsInQuery(query))) mask.learn(each);
  if (project === undefined) return withTimeLimit(openPrometheus(plan, secrets, mask, settings));
  if (settings.googleProjects?.includes(project)) return withTimeLimit(openCloudMonitoring(project, mask));
  throw new QueryFailure(
    `this machine does not let plans read the metrics of ${project}; add it to PLAN_GOOGLE_PROJECTS (for a stack, to tutti:monitoredProjects)`,
  );
}

/** The limit includes all that a request waits for, such as a token. */
function withTimeLimit(source: MetricSource): MetricSource {
  const get: MetricSource['get'] = (path, signal, withinMs = Infinity) => {
    const limitMs = Math.min(withinMs, timeoutMs);
    const late = new AbortController();
    const timer = setTimeout(() => late.abort(), limitMs);
    const ended = AbortSignal.any([signal, late.signal]);
    const failure = (): Error =>
      new QueryFailure(`${source.name} gave no answer within ${formatRunTime(limitMs)}`, 'transient');
    return unlessAborted(source.get(path, ended), ended, failure).finally(() => clearTimeout(timer));
  };
  return { ...source, get };
}

/** Values of a label that look alike once they are masked get a number, because labels tell series apart. */
function maskOf(mask: TrafficMask): MetricSource['mask'] {
  const shown = new Map<string, string>();
  const counts = new Map<string, number>();
  return (text, label) => {
    if (label === undefined) return mask.excerpt(text);
    const known = shown.get(`${label}=${text}`);
    if (known !== undefined) return known;
    // The port in `auth-service:8080` would be taken for the value of a credential.
    const [, host = text, port = ''] = /^([\w.-]+)(:\d{1,5})$/.exec(text) ?? [];
    const masked = isCredentialName(label) ? hidden : mask.excerpt(host) + port;
    const count = (counts.get(`${label}=${masked}`) ?? 0) + 1;
    const numbered = count === 1 ? masked : `${masked} (${count})`;
    counts.set(`${label}=${masked}`, count);
    shown.set(`${label}=${text}`, numbered);
    return numbered;
  };
}

/** It is reached like the target: through the plan's proxy, with its trust in certificates, and at no metadata address. */
function openPrometheus(
  plan: Plan,
  secrets: SecretValues,
  mask: TrafficMask,
  { allowMetadataAddresses = false, platform }: SourceSettings,
): MetricSource {
  const { prometheus: written, auth, headers: ofPlan = [] } = plan.monitoring!;
  const address = withSecrets(written!, secrets);
  const problem = serverUrlProblem(address, 'prometheus', 'http://prometheus:9090');
  if (problem !== null) throw new QueryFailure(`monitoring.prometheus, with the values of this machine: ${problem}`);
  const located = withBaseUrl(plan, secrets);
  if (!located.ok) throw new QueryFailure(located.message);

  const secret = auth && withSecrets(auth.type === 'basic' ? auth.password : auth.token, secrets);
  const credentials =
    auth?.type === 'basic' ? Buffer.from(`${withSecrets(auth.user, secrets)}:${secret!}`).toString('base64') : secret;
  for (const each of [secret, credentials, ...Object.values(secrets)]) mask.learn(each ?? '');
  if (credentials !== undefined && !/^[!-~]+$/.test(credentials))
    throw new QueryFailure('monitoring.auth.token contains a space or another character that a header cannot have');

  const own = ofPlan.map(({ name, value }) => ({ name, value: withSecrets(value, secrets) }));
  for (const { name, value } of own) {
    const fault = headerProblem(name, value, name);
    if (fault !== null) throw new QueryFailure(`monitoring.headers, with the values of this machine: ${fault}`);
    mask.header(`${name}: ${value}`);
  }

  const { httpVersion: _, ...network } = located.value;
  const client = new HttpClient(
    { ...network, timeoutMs, connections: 'perRequest' },
    { allowMetadataAddresses, ...platform },
  );
  const timer = setInterval(() => client.expire(monotonicMs()), expireEveryMs);
  const url = new URL(address);
  const origin = client.origin(url, true);
  const usual = Object.entries({
    Host: origin.authority,
    'User-Agent': 'tutti',
    Accept: 'application/json',
    ...(auth && { Authorization: `${auth.type === 'basic' ? 'Basic' : 'Bearer'} ${credentials!}` }),
  }).map(([name, value]) => ({ name, value }));
  const headers = [
    ...usual.filter(({ name }) => !own.some((each) => each.name.toLowerCase() === name.toLowerCase())),
    ...own,
  ];
  const parseOptions = { isHead: false, keepBody: true, keepHeaders: HeaderSelection.none };
  const name = `Prometheus at ${address === written ? url.origin : written!}`;
  return {
    name,
    accessRemedy:
      auth || own.length > 0
        ? 'check monitoring.auth and monitoring.headers'
        : 'add monitoring.auth, or name a tenant in monitoring.headers',
    mask: maskOf(mask),
    get: (path) =>
      new Promise((resolve, reject) => {
        const exchange = new Exchange({
          onResponse: (_exchange, response) =>
            response.isBodyCut
              ? reject(new QueryFailure(tooLarge))
              : resolve({ status: response.status, body: response.bodyText() }),
          onError: ({ failureReason }, category) =>
            reject(new QueryFailure(`${name} gave no answer: ${mask.excerpt(failureReason || category)}`, 'transient')),
        });
        const whole = `${url.pathname.replace(/\/+$/, '')}/api/v1/${path}`;
        client.send(exchange, { origin, method: 'GET', path: whole, headers, body: null, parseOptions, http1: null });
      }),
    close: () => {
      clearInterval(timer);
      client.close();
    },
  };
}

/** No key of a plan changes where these requests go, because they carry this machine's token. */
function openCloudMonitoring(project: string, mask: TrafficMask): MetricSource {
  const opened = openCredentials({ scopes: 'https://www.googleapis.com/auth/monitoring.read' });
  const name = 'Cloud Monitoring';
  return {
    name,
    accessRemedy: `enable monitoring.googleapis.com, and grant roles/monitoring.viewer on ${project} to the account of this machine`,
    mask: maskOf(mask),
    async get(path, signal) {
      const client = await opened
        .then(async (auth) => {
          await auth.getAccessToken();
          return auth.getClient();
        })
        .catch((error: unknown) => {
          throw new QueryFailure(`no token for ${name}: ${explainFailure(error as Error)}`, 'transient');
        });
      const url = `https://monitoring.${client.universeDomain}/v1/projects/${project}/location/global/prometheus/api/v1/${path}`;
      try {
        const { status, data } = await client.request<string>({
          url,
          responseType: 'text',
          redirect: 'manual',
          validateStatus: () => true,
          retry: false,
          maxContentLength: maxAnswerBytes,
          signal,
        });
        return { status, body: data };
      } catch (error) {
        const { message } = error as Error;
        if (/over (?:the )?limit/.test(message)) throw new QueryFailure(tooLarge);
        throw new QueryFailure(
          `${name} gave no answer: ${message.replace(url, 'monitoring.googleapis.com')}`,
          'transient',
        );
      }
    },
    close: () => {},
  };
}
