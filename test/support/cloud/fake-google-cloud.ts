import { once } from 'node:events';
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { type Answer, answer, FakeCompute, refuse } from './fake-compute.ts';
import { FakeObjects } from './fake-objects.ts';
import { hostProject, owner, Principal } from './iam/principal.ts';
import { needsOfRequest } from './iam/requests.ts';
import { isPermission } from './iam/roles.ts';

export type { FakeMachine } from './fake-compute.ts';

/** Google's names of the APIs whose paths begin differently here. */
const apiNames: Readonly<Record<string, string>> = {
  crm: 'cloudresourcemanager',
  billing: 'cloudbilling',
  'upload/storage': 'storage',
};

/**
 * The part of Google Cloud's APIs that `tutti cloud` and `tutti api-server` use, over HTTP on loopback. It checks each
 * request against the roles of `user`, and refuses any other request by name, which fails the test.
 */
export class FakeGoogleCloud extends FakeCompute {
  /** The sender of all requests. */
  user = owner;
  /** The same user's roles in the host project. */
  userInHost = Principal.user();
  /** The requests that were refused for lack of a permission, each with the reason. */
  readonly denied: string[] = [];
  /** Whether only the APIs in `enabled` answer. */
  requiresEnabledApis = false;
  readonly storage = new FakeObjects();
  /** Keys are "bucket/object". */
  readonly objects = this.storage.live;
  /** The buckets that a listing of my-project shows. */
  buckets: { readonly name: string; readonly timeCreated: string }[] = [];
  /** The versions of each secret, keyed by its full name. An empty list is a secret without a version. */
  readonly secrets = new Map<string, string[]>();
  /** The policy of each secret that has one. */
  readonly secretPolicies = new Map<string, object>();
  /** The worker pools, whose names are "projects/PROJECT/locations/REGION/workerPools/NAME". */
  pools: { readonly name: string; readonly labels: object; scaling?: object; terminalCondition?: object }[] = [];
  /** Called before each answer, so that a simulation can bring this state up to date. */
  onRequest: () => void = () => undefined;
  entries: object[] = [];
  enabled: string[] = [];
  /** The services of Cloud Run. */
  services: { readonly region: string; readonly hasFailed?: boolean }[] = [];
  /** The quotas of Cloud Run, each as a ConsumerQuotaMetric of Service Usage. */
  runQuotas: object[] = [];
  /** Keys are constraints. */
  readonly policies = new Map<string, object>();
  /** The requests in order, such as "POST compute/...", without their queries. */
  readonly asked: string[] = [];
  readonly headers: IncomingMessage['headers'][] = [];
  /** Answers that are sent first, one for each request. */
  readonly failures: Answer[] = [];
  readonly #server: Server = createServer((request, response) => void this.#take(request, response));

  static async start(): Promise<FakeGoogleCloud> {
    const fake = new FakeGoogleCloud();
    fake.#server.listen(0, '127.0.0.1');
    await once(fake.#server, 'listening');
    return fake;
  }

  get url(): string {
    return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}`;
  }

  /** The variables that make `tutti cloud` ask this server instead of Google. */
  get environment(): Readonly<Record<string, string>> {
    return {
      GOOGLE_COMPUTE_CUSTOM_ENDPOINT: `${this.url}/compute/v1/`,
      GOOGLE_STORAGE_CUSTOM_ENDPOINT: `${this.url}/storage/v1/`,
      GOOGLE_CLOUD_RUN_V2_CUSTOM_ENDPOINT: `${this.url}/run/v2/`,
      GOOGLE_LOGGING_CUSTOM_ENDPOINT: `${this.url}/logging/v2/`,
      GOOGLE_SERVICE_USAGE_CUSTOM_ENDPOINT: `${this.url}/serviceusage/v1/`,
      GOOGLE_RESOURCE_MANAGER_CUSTOM_ENDPOINT: `${this.url}/crm/v1/`,
      GOOGLE_ORG_POLICY_CUSTOM_ENDPOINT: `${this.url}/orgpolicy/v2/`,
      GOOGLE_CLOUD_BILLING_CUSTOM_ENDPOINT: `${this.url}/billing/v1/`,
      GOOGLE_SECRET_MANAGER_CUSTOM_ENDPOINT: `${this.url}/secretmanager/v1/`,
    };
  }

  put(bucket: string, object: string, text: string, type = 'text/plain'): number {
    return this.storage.upload(bucket, object, text, { contentType: type });
  }

  async stop(): Promise<void> {
    this.#server.closeAllConnections();
    this.#server.close();
    await once(this.#server, 'close');
  }

  async #take(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const chunks: Buffer[] = [];
    for await (const chunk of request as AsyncIterable<Buffer>) chunks.push(chunk);
    const url = new URL(request.url ?? '', this.url);
    const what = `${request.method ?? ''} ${decodeURIComponent(url.pathname)}`;
    this.asked.push(what);
    this.headers.push(request.headers);
    const body = Buffer.concat(chunks).toString('utf8');
    if (what.endsWith('/wait')) await this.operationOf(what);
    this.onRequest();
    const given = this.failures.shift() ?? this.#answer(what, url, body, request.headers);
    const text = typeof given.body === 'string' ? given.body : JSON.stringify(given.body);
    response.writeHead(given.status, { 'content-type': 'application/json', ...given.headers }).end(text);
  }

  /** Returns Google's answer if the API is disabled or the user lacks a permission, or null. */
  #refusal(what: string, api: string, url: URL): Answer | null {
    const needs = needsOfRequest(what.split(' ', 1)[0]!, api, url);
    if (needs === null) return refuse(501, `unsupported request: ${what}`);
    if (this.requiresEnabledApis && !this.enabled.includes(`${api}.googleapis.com`)) return disabled(api);
    const refusal = this.#userFor(what).refusal(...needs);
    if (refusal === null) return null;
    this.denied.push(`${what}: ${refusal}`);
    return refuse(403, refusal, 'forbidden');
  }

  #answer(what: string, url: URL, body: string, headers: IncomingMessage['headers']): Answer {
    // With GCE_METADATA_HOST, this server also gives the user a login.
    if (what.startsWith('GET /computeMetadata/'))
      return { ...answer({ access_token: 'a-token', expires_in: 3600 }), headers: { 'metadata-flavor': 'Google' } };
    // SECRET_MANAGER_API_ENDPOINT names only a host.
    const withApi = what.replace(/ (?=\/v1\/projects\/[^/]+\/secrets)/, ' /secretmanager');
    const [, api = '', rest = ''] = /^\w+ \/(upload\/storage|[a-z]+)\/v[12](?:beta1)?\/(.*)$/.exec(withApi) ?? [];
    const refusal = this.#refusal(what, apiNames[api] ?? api, url);
    if (refusal !== null) return refusal;
    if (rest.endsWith('testIamPermissions')) return this.#granted(what, body);
    const query = url.searchParams;
    switch (api) {
      case 'compute':
        return this.compute({ what, rest, query, body });
      case 'storage':
        return what.startsWith('DELETE') ? this.#delete(rest) : this.#storage(rest, query);
      case 'upload/storage': {
        const bucket = /^b\/([^/]+)\/o$/.exec(rest)?.[1] ?? '';
        return this.storage.answerUpload(bucket, query, body, headers['content-type'] ?? '');
      }
      case 'run': {
        if (rest.includes('/locations/-/')) return this.#inAllRegions(what, Number(query.get('continue')));
        if (what.startsWith('GET'))
          return answer({ workerPools: this.pools.filter(({ name }) => name.startsWith(`${rest}/`)) });
        const pool = this.pools.find(({ name }) => name === rest);
        if (pool === undefined) return refuse(404, `no ${rest}`);
        // Without a mask, Google would replace the whole pool by the request.
        if (!query.has('updateMask')) return refuse(400, 'template is required');
        Object.assign(pool, JSON.parse(body));
        return answer({ name: 'operation' });
      }
      case 'logging':
        return answer({ entries: this.entries });
      case 'serviceusage': {
        if (rest.endsWith('/run.googleapis.com/consumerQuotaMetrics')) return answer({ metrics: this.runQuotas });
        const states = query.getAll('names').map((name) => ({
          name,
          state: this.enabled.includes(name.split('/').at(-1)!) ? 'ENABLED' : 'DISABLED',
        }));
        return answer({ services: states });
      }
      case 'crm':
        return answer({ lifecycleState: 'ACTIVE' });
      case 'orgpolicy': {
        const constraint = /policies\/(.+):getEffectivePolicy$/.exec(rest)?.[1] ?? '';
        const spec = this.policies.get(constraint);
        return spec === undefined ? disabled(api) : answer({ spec });
      }
      case 'secretmanager':
        return query.has('secretId') ? this.#newSecret(`${rest}/${query.get('secretId')!}`) : this.#secret(rest, body);
      case 'billing':
        return answer({ billingEnabled: true });
      default:
        return refuse(501, `unsupported request: ${what}`);
    }
  }

  /** Only version 1 of Cloud Run's API accepts the wildcard. Each page has one service. */
  #inAllRegions(what: string, from: number): Answer {
    if (!/\/v1\/.*\/services$/.test(what)) return refuse(400, 'Location must be a valid region');
    const items = this.services.slice(from, from + 1).map(({ region, hasFailed }) => ({
      metadata: { labels: { 'cloud.googleapis.com/location': region } },
      status: { conditions: [{ type: 'Ready', status: hasFailed ? 'False' : 'True' }] },
    }));
    return answer({ items, metadata: from + 1 < this.services.length ? { continue: String(from + 1) } : {} });
  }

  #userFor(what: string): Principal {
    return what.includes(`/projects/${hostProject}`) ? this.userInHost : this.user;
  }

  #granted(what: string, body: string): Answer {
    const { permissions } = JSON.parse(body) as { permissions: string[] };
    const invalid = permissions.find((one) => !isPermission(one));
    if (invalid !== undefined) return refuse(400, `Permission ${invalid} is not valid for this resource.`);
    return answer({ permissions: permissions.filter((one) => this.#userFor(what).has(one)) });
  }

  #newSecret(name: string): Answer {
    if (this.secrets.has(name)) return refuse(409, `Secret [${name}] already exists.`);
    this.secrets.set(name, []);
    return answer({ name });
  }

  #secret(rest: string, body: string): Answer {
    const [, name = '', verb = ''] = /^(projects\/[^/]+\/secrets\/[^/:]+)(.*)$/.exec(rest) ?? [];
    const versions = this.secrets.get(name);
    if (versions === undefined) return refuse(404, `Secret [${name}] not found.`);
    const newest = (): Answer => answer({ name: `${name}/versions/${versions.length}`, state: 'ENABLED' });
    if (verb === '') return answer({ name });
    if (verb === '/versions/latest') return versions.length > 0 ? newest() : refuse(404, `${name} has no versions.`);
    const [, wanted] = /^\/versions\/(\w+):access$/.exec(verb) ?? [];
    if (wanted !== undefined) {
      const number = wanted === 'latest' ? versions.length : Number(wanted);
      const text = versions[number - 1];
      if (text === undefined) return refuse(404, `${name} has no version ${wanted}.`);
      return answer({ name: `${name}/versions/${number}`, payload: { data: Buffer.from(text).toString('base64') } });
    }
    if (verb === ':setIamPolicy') this.secretPolicies.set(name, (JSON.parse(body) as { policy: object }).policy);
    if (verb.endsWith('IamPolicy')) return answer(this.secretPolicies.get(name) ?? { etag: 'ACAB' });
    if (verb !== ':addVersion') return refuse(501, `unsupported request for a secret: ${verb}`);
    const { payload } = JSON.parse(body) as { readonly payload: { readonly data: string } };
    versions.push(Buffer.from(payload.data, 'base64').toString('utf8'));
    return newest();
  }

  #delete(rest: string): Answer {
    const [, bucket = '', object] = /^b\/([^/]+)(?:\/o\/(.+))?$/.exec(rest) ?? [];
    if (object !== undefined) this.objects.delete(`${bucket}/${object}`);
    else if ([...this.objects.keys()].some((key) => key.startsWith(`${bucket}/`)))
      return refuse(409, 'The bucket is not empty');
    return answer('', 204);
  }

  #storage(rest: string, query: URLSearchParams): Answer {
    if (rest === 'b') {
      if (query.get('project') !== 'my-project') return refuse(400, 'Unknown project id');
      const found = this.buckets.filter(({ name }) => name.startsWith(query.get('prefix') ?? ''));
      return answer({ items: found.map((bucket) => ({ id: bucket.name, ...bucket })) });
    }
    const [, bucket = '', object] = /^b\/([^/]+)\/o(?:\/(.+))?$/.exec(rest) ?? [];
    return object === undefined
      ? this.storage.answerList(bucket, query)
      : this.storage.answerGet(bucket, object, query);
  }
}

/** Google gives the reason twice, by an older and a newer name. */
function disabled(api: string): Answer {
  const message = `${api}.googleapis.com has not been used in this project before or it is disabled.`;
  const info = { '@type': 'type.googleapis.com/google.rpc.ErrorInfo', domain: 'googleapis.com' };
  const reasons = { errors: [{ reason: 'accessNotConfigured' }], details: [{ ...info, reason: 'SERVICE_DISABLED' }] };
  return answer({ error: { code: 403, message, status: 'PERMISSION_DENIED', ...reasons } }, 403);
}
