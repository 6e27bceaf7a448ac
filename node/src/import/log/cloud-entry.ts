import { utf8Bytes } from '../../load/syntax/values/raw-path.ts';
import { recordOf, textOf } from '../text/json.ts';
import { type Reading, splitTarget } from './entry.ts';
import { commonFields } from './server-line.ts';
import { parseTime } from '../../lib/text/times.ts';

/** The layers by the type of their resource, from the outermost. An export of chosen fields has no resource. */
export const cloudLayers: ReadonlyMap<string, string> = new Map([
  ['http_load_balancer', 'the load balancer'],
  ['http_external_regional_lb_rule', 'the regional load balancer'],
  ['internal_http_lb_rule', 'the internal load balancer'],
  ['cloud_run_revision', 'Cloud Run'],
  ['', 'Cloud Logging'],
]);

/** Every key that this file reads, at any depth. */
export const cloudKeys = `timestamp insertId logName textPayload jsonPayload resource type
  labels service_name backend_service_name statusDetails proxyStatus
  httpRequest requestMethod requestUrl status responseSize cacheHit cacheValidatedWithOriginServer`.split(/\s+/);

/** How a load balancer says that it has refused or redirected a request. Regional ones say it within `proxyStatus`. */
const ownAnswer = new RegExp(
  `(?:denied|throttled|banned|redirected)_by_ handled_by_identity_aware_proxy direct_response proxy_internal_response
  http_request_error invalid_request_headers http_version_not_supported unsupported_method uri_too_long headers_too_long`
    .split(/\s+/)
    .join('|'),
);

/** Returns whether parsed JSON is an entry of Cloud Logging, about a request or anything else. */
export function isCloudEntry(value: unknown): boolean {
  const { httpRequest, insertId, logName, textPayload, jsonPayload } = recordOf(value);
  return (recordOf(httpRequest).requestUrl ?? insertId ?? logName ?? textPayload ?? jsonPayload) !== undefined;
}

export function readCloudEntry(value: unknown): Reading {
  if (!isCloudEntry(value)) return 'unreadable';
  const {
    httpRequest,
    insertId,
    logName = 'requests',
    resource,
    timestamp,
    textPayload,
    jsonPayload,
  } = recordOf(value);
  const layer = cloudLayers.get(textOf(recordOf(resource).type));
  // An application may describe its requests once more in its own log.
  if (httpRequest === undefined || layer === undefined || !textOf(logName).endsWith('requests'))
    return commonFields.test(textOf(textPayload)) ? 'wrapped' : 'unrelated';
  const request = recordOf(httpRequest);
  const time = parseTime(textOf(timestamp));
  const status = Number(request.status ?? 0);
  if (time?.zoneMinutes == null || !(status >= 0 && status < 1_000)) return 'unreadable';
  const { host, path } = splitTarget(textOf(request.requestUrl));
  const { statusDetails, proxyStatus } = recordOf(jsonPayload);
  const isCacheHit = request.cacheHit === true && request.cacheValidatedWithOriginServer !== true;
  const labels = recordOf(recordOf(resource).labels);
  const service = textOf(labels.service_name ?? labels.backend_service_name);
  return {
    timeMs: time.clockMs - time.zoneMinutes * 60_000,
    mayBeEnd: false,
    zoneMinutes: time.zoneMinutes,
    layer,
    host,
    method: textOf(request.requestMethod),
    path: utf8Bytes(path),
    status,
    id: textOf(insertId),
    bytes: status === 206 ? Number(request.responseSize) || 0 : 0,
    answeredBy: isCacheHit ? 'cache' : ownAnswer.test(textOf(statusDetails ?? proxyStatus)) ? 'balancer' : null,
    sources: service === '' ? [] : [{ field: 'service', name: service, kind: 'service' }],
  };
}
