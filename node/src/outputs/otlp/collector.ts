import { once } from 'node:events';
import type { IncomingMessage } from 'node:http';
import { promisify } from 'node:util';
import { gzip } from 'node:zlib';
import { type Credentials, defaultCredentials } from '../../integrations/google/credentials.ts';
import type { Clock } from '../../lib/clock.ts';
import { visibleText } from '../../lib/escape/terminal.ts';
import { nodeHttp } from '../../lib/net/node-http.ts';
import { retryAfterMs } from '../../lib/net/retry-after.ts';
import { hideCredentials } from '../../load/secrets/known-values.ts';
import type { OtlpSettings } from '../../settings/outputs.ts';
import { encodings, errorMessageOf, partialSuccessOf } from './messages.ts';

/** Why a request failed. The text is safe to log. */
export interface PushFailure {
  readonly why: string;
  /** Only after a transient failure is another attempt worthwhile. */
  readonly kind: 'transient' | 'timeout' | 'rejected';
  /** For how long the collector wants no further request, if it has said so. */
  readonly retryAfterMs?: number;
}

/** Sends one request of `requestsOf`. Resolves with null if the collector has accepted it. Never rejects. */
export type Push = (request: object, signal: AbortSignal) => Promise<PushFailure | null>;

const maxResponseBytes = 64 * 1024;
/** Enough for Google's message about a disabled API, with its link. */
const maxMessageLength = 500;
const transientStatuses = [429, 502, 503, 504];
type Remedies = Readonly<Record<number, string>>;
const commonRemedies: Remedies = {
  401: '; check OTEL_EXPORTER_OTLP_HEADERS',
  403: '; check OTEL_EXPORTER_OTLP_HEADERS',
  404: '; check OTEL_EXPORTER_OTLP_ENDPOINT, which for Prometheus ends in /api/v1/otlp and needs --web.enable-otlp-receiver',
  415: '; check OTEL_EXPORTER_OTLP_PROTOCOL',
};
const googleRemedies: Remedies = {
  400: '; check gcp.project_id and location in OTEL_RESOURCE_ATTRIBUTES',
  401: '; check the Application Default Credentials, or the token in OTEL_EXPORTER_OTLP_HEADERS',
  403: '; enable telemetry.googleapis.com, and give the account roles/monitoring.metricWriter and roles/serviceusage.serviceUsageConsumer',
  404: '; check OTEL_EXPORTER_OTLP_ENDPOINT',
};

/** Returns the machine's Google credentials if the endpoint is Google's and the user has given no token, or else null. */
export async function credentialsFor({ isGoogle, headers }: OtlpSettings): Promise<Credentials | null> {
  if (!isGoogle || Object.keys(headers).some((name) => /^authorization$/i.test(name))) return null;
  return defaultCredentials('https://www.googleapis.com/auth/monitoring.write');
}

/** Returns the function that posts to the collector. It follows no redirect, so the headers reach no other host. */
export function pushByHttp(settings: OtlpSettings, clock: Clock, credentials: Credentials | null = null): Push {
  const { url, headers, protocol, compression, timeoutMs, tls } = settings;
  const { contentType, encode } = encodings[protocol];
  const client = url.protocol === 'https:' ? process.getBuiltinModule('node:https') : nodeHttp;
  const isCompressed = compression === 'gzip';
  const given = Object.fromEntries(Object.entries(headers).map(([name, value]) => [name.toLowerCase(), value]));
  const allHeaders = { ...given, 'content-type': contentType, ...(isCompressed && { 'content-encoding': 'gzip' }) };
  const remedies = settings.isGoogle ? googleRemedies : commonRemedies;
  return async (request, stop) => {
    const limit = new AbortController();
    const { signal } = limit;
    const abort = (): void => limit.abort();
    const cancel = clock.at(clock.nowMs() + timeoutMs, abort);
    stop.addEventListener('abort', abort);
    const aborted = once(signal, 'abort').then(() => null);
    if (stop.aborted) abort();
    try {
      const token = credentials === null ? [] : await Promise.race([credentials(), aborted]);
      if (token === null) return { why: 'no Google token within OTEL_EXPORTER_OTLP_TIMEOUT', kind: 'timeout' };
      const sent: Record<string, string> = { ...Object.fromEntries(token), ...allHeaders };
      // Google's servers route by this header, so another value could take the token to somebody else's service.
      if (credentials !== null) sent.host = url.host;
      const body = isCompressed ? await promisify(gzip)(encode(request)) : encode(request);
      const response = await new Promise<IncomingMessage>((resolve, reject) => {
        client
          .request(url, { method: 'POST', headers: sent, signal, ...tls }, resolve)
          .on('error', reject)
          .end(body);
      });
      const secrets = [
        ...Object.values(given),
        sent.authorization ?? '',
        url.href,
        url.username,
        ...url.searchParams.values(),
      ];
      return failureOf(response, await startOf(response), remedies, secrets);
    } catch (error) {
      if (signal.aborted) return { why: 'no response within OTEL_EXPORTER_OTLP_TIMEOUT', kind: 'timeout' };
      const { code, message } = error as NodeJS.ErrnoException;
      const remedy = code?.startsWith('HPE_') ? '; is this its port for HTTP (4318), not for gRPC?' : '';
      return { why: `${code ?? message}${remedy}`, kind: 'transient' };
    } finally {
      cancel();
      stop.removeEventListener('abort', abort);
    }
  };
}

async function startOf(response: IncomingMessage): Promise<Buffer> {
  let body = Buffer.alloc(0);
  for await (const chunk of response) {
    body = Buffer.concat([body, chunk as Buffer]);
    if (body.length > maxResponseBytes) break;
  }
  return body;
}

function failureOf(
  { statusCode: status = 0, headers }: IncomingMessage,
  body: Buffer,
  remedies: Remedies,
  secrets: readonly string[],
): PushFailure | null {
  const kind = transientStatuses.includes(status) ? 'transient' : 'rejected';
  const type = headers['content-type'] ?? '';
  if (status < 200 || status > 299) {
    const explanation = excerptOf(errorMessageOf(body, type), secrets);
    const why = `status ${status}${explanation && ` (${explanation})`}`;
    const waitMs = kind === 'transient' ? retryAfterMs(headers['retry-after'], Date.now) : 0;
    return waitMs > 0
      ? { why: `${why}, with a Retry-After of ${Math.ceil(waitMs / 1_000)} s`, kind, retryAfterMs: waitMs }
      : { why: `${why}${remedies[status] ?? ''}`, kind };
  }
  // The type alone proves nothing, because some frameworks label a plain "OK" as HTML.
  if (
    /^\s*<(?:!doctype html|!--|html|head|body)/i.test(body.toString()) ||
    (type.includes('html') && body.includes('<'))
  )
    return {
      why: `status ${status} with an HTML page, which no collector sends; check OTEL_EXPORTER_OTLP_ENDPOINT, and whether a proxy asks for a login`,
      kind,
    };
  const { rejected, message } = partialSuccessOf(body, type);
  return rejected > 0
    ? { why: `it rejected ${rejected} data points${message && `: ${excerptOf(message, secrets)}`}`, kind }
    : null;
}

/** Makes a collector's message safe to log. */
function excerptOf(message: string, secrets: readonly string[]): string {
  const masked = visibleText(hideCredentials(message, secrets));
  return masked.length > maxMessageLength ? `${masked.slice(0, maxMessageLength).toWellFormed()}...` : masked;
}
