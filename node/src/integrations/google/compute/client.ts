import type { InstancesClient } from '@google-cloud/compute/build/src/v1/instances_client.js';
import type { Credentials } from '../credentials.ts';
import { failureOf } from '../failure.ts';
import { attempt, type GoogleRequest } from '../request.ts';

export type CallOptions = NonNullable<Parameters<InstancesClient['aggregatedListAsync']>[1]>;
type ClientOptions = NonNullable<ConstructorParameters<typeof InstancesClient>[0]>;

/** Google responds to a wait for an operation within two minutes, even if the operation is not done. */
export const computeTimeoutMs = 150_000;

/**
 * Google's library has a client for each kind of resource. Each is imported from its own file, because the main file of
 * the package imports all of them, which takes a second longer and 150 MB more memory.
 */
const clientClasses = {
  addresses: async () => (await import('@google-cloud/compute/build/src/v1/addresses_client.js')).AddressesClient,
  disks: async () => (await import('@google-cloud/compute/build/src/v1/disks_client.js')).DisksClient,
  instances: async () => (await import('@google-cloud/compute/build/src/v1/instances_client.js')).InstancesClient,
  projects: async () => (await import('@google-cloud/compute/build/src/v1/projects_client.js')).ProjectsClient,
  regions: async () => (await import('@google-cloud/compute/build/src/v1/regions_client.js')).RegionsClient,
  templates: async () =>
    (await import('@google-cloud/compute/build/src/v1/instance_templates_client.js')).InstanceTemplatesClient,
  regionTemplates: async () =>
    (await import('@google-cloud/compute/build/src/v1/region_instance_templates_client.js'))
      .RegionInstanceTemplatesClient,
  zoneOperations: async () =>
    (await import('@google-cloud/compute/build/src/v1/zone_operations_client.js')).ZoneOperationsClient,
};
export type ResourceKind = keyof typeof clientClasses;
type Clients = { readonly [Kind in ResourceKind]: InstanceType<Awaited<ReturnType<(typeof clientClasses)[Kind]>>> };

/** Calls a method of the library's client for one kind of resource, and passes `options` on to it. */
export type ComputeCall<Kind extends ResourceKind, Result> = (
  client: Clients[Kind],
  options: CallOptions,
) => Promise<Result>;

/** Google's library for Compute Engine, with what it lacks: a size limit for responses, and messages with a remedy. */
export class ComputeClient {
  readonly #endpoint: URL;
  readonly #credentials: Credentials;
  readonly #maxResponseBytes: number;
  readonly #loaded = new Map<ResourceKind, Promise<unknown>>();

  /** `endpoint` is the URL of the API, up to and including the version. */
  constructor(endpoint: URL, credentials: Credentials, maxResponseBytes: number) {
    this.#endpoint = endpoint;
    this.#credentials = credentials;
    this.#maxResponseBytes = maxResponseBytes;
  }

  /** Loads the library's client for one kind of resource, on first use. Rejects if the package is not installed. */
  load<Kind extends ResourceKind>(kind: Kind): Promise<Clients[Kind]> {
    const open = async (): Promise<unknown> => {
      const Client: new (options: ClientOptions) => unknown = await clientClasses[kind]();
      return new Client(await clientOptions(this.#endpoint, this.#maxResponseBytes));
    };
    if (!this.#loaded.has(kind)) this.#loaded.set(kind, open());
    return this.#loaded.get(kind) as Promise<Clients[Kind]>;
  }

  /** Makes one attempt, without retries. Rejects with a GoogleFailure. */
  async request<Kind extends ResourceKind, Result>(
    kind: Kind,
    request: GoogleRequest,
    call: ComputeCall<Kind, Result>,
  ): Promise<Result> {
    const client = await this.load(kind);
    const options = { timeout: request.timeoutMs, signal: request.signal, retry: null, autoPaginate: false };
    return attempt(this.#credentials, this.#endpoint.host, request, async (headers) => {
      try {
        return await call(client, { ...options, otherArgs: { headers: Object.fromEntries(headers) } });
      } catch (thrown) {
        // These are fields of google-gax's GoogleError. It has a status only if there was a response.
        const { httpStatusCode, message, reason } = thrown as Error & { httpStatusCode?: number; reason?: string };
        throw httpStatusCode === undefined ? thrown : failureOf(httpStatusCode, message, request, reason);
      }
    });
  }
}

/** Returns options with which the library's clients add no credentials of their own and follow no redirects. */
async function clientOptions(endpoint: URL, maxResponseBytes: number): Promise<ClientOptions> {
  const { hostname, pathname, port, protocol } = endpoint;
  const { PassThroughClient } = await import('google-auth-library');
  const authClient = new PassThroughClient({
    // oxlint-disable-next-line typescript/no-deprecated -- `maxContentLength` only checks the length in the header
    transporterOptions: { redirect: 'error', size: maxResponseBytes },
  });
  authClient.transporter.interceptors.request.add({
    resolved(request) {
      // The clients have no option for the path of the API, which a private endpoint may change.
      request.url.pathname = request.url.pathname.replace('/compute/v1/', () => pathname);
      // Unlike the library's agent, the default agent of Node.js uses a proxy if NODE_USE_ENV_PROXY is set.
      delete request.agent;
      return Promise.resolve(request);
    },
  });
  const isPlain = protocol === 'http:';
  return {
    authClient,
    apiEndpoint: hostname,
    protocol: isPlain ? 'http' : 'https',
    port: port === '' ? (isPlain ? 80 : 443) : port,
  };
}
