import { randomUUID } from 'node:crypto';
import type { google } from '@google-cloud/compute/build/protos/protos.js';
import { fourAttempts, neverAborted, withRetries } from '../../../lib/async/backoff.ts';
import type { Credentials } from '../credentials.ts';
import { GoogleFailure, isTransient, unlessMissing } from '../failure.ts';
import { allPages } from '../request.ts';
import { type ComputeCall, ComputeClient, computeTimeoutMs, type ResourceKind } from './client.ts';

export type Instance = google.cloud.compute.v1.IInstance;
export type Metadata = google.cloud.compute.v1.IMetadata;
export type InstanceProperties = google.cloud.compute.v1.IInstanceProperties;
type Operation = google.cloud.compute.v1.IOperation;

/** The narrowest scope that allows changes to instances. */
export const computeScope = 'https://www.googleapis.com/auth/compute';
/** The description of an instance has some kilobytes. */
const maxResponseBytes = 16 * 1024 * 1024;
const maxPages = 100;

export interface TemplateName {
  readonly project: string;
  /** The region of the template, or null if the template is global. */
  readonly region: string | null;
  readonly name: string;
}

export interface ComputeZone {
  /** The URL of the API, up to and including the version. */
  readonly endpoint: URL;
  readonly credentials: Credentials;
  readonly project: string;
  readonly zone: string;
}

/** The fields that every request in a zone has. */
type InZone = Pick<ComputeZone, 'project' | 'zone'>;

/** The instances of Compute Engine in one zone. All methods reject with a GoogleFailure. */
export class ZoneInstances {
  readonly #zone: InZone;
  readonly #client: ComputeClient;

  private constructor(zone: InZone, client: ComputeClient) {
    this.#zone = zone;
    this.#client = client;
  }

  /** Loads Google's library. Rejects if the package is not installed. */
  static async load({ endpoint, credentials, project, zone }: ComputeZone): Promise<ZoneInstances> {
    const client = new ComputeClient(endpoint, credentials, maxResponseBytes);
    await client.load('instances');
    await client.load('zoneOperations');
    return new ZoneInstances({ project, zone }, client);
  }

  /** Resolves with the properties that a template gives to its instances. */
  async template({ project, region, name }: TemplateName): Promise<InstanceProperties> {
    const request = { project, instanceTemplate: name };
    const about = `instance template ${name}`;
    const [{ properties }] =
      region === null
        ? await this.#send('templates', about, (client, options) => client.get(request, options))
        : await this.#send('regionTemplates', about, (client, options) => client.get({ ...request, region }, options));
    return properties ?? {};
  }

  /** Resolves with the email address of the service account that a template calls `default`. */
  async defaultServiceAccount(): Promise<string> {
    const { project } = this.#zone;
    const [found] = await this.#send('projects', 'project', (client, options) => client.get({ project }, options));
    return found.defaultServiceAccount ?? '';
  }

  /** Resolves with the instances that have this label. */
  async list(label: string, value: string): Promise<readonly Instance[]> {
    const found = await this.#list<Instance>('instances', 'instances', `labels.${label} = "${value}"`);
    // Fakes of the API may ignore the filter.
    return found.filter(({ labels }) => labels?.[label] === value);
  }

  /** Resolves with null if there is no such instance. */
  async get(name: string): Promise<Instance | null> {
    const request = { ...this.#zone, instance: name };
    const found = await unlessMissing(this.#send('instances', name, (client, options) => client.get(request, options)));
    return found?.[0] ?? null;
  }

  /** Creates an instance from a template, with overrides from `instanceResource`. Resolves once the instance runs. */
  create({ project, region, name }: TemplateName, instanceResource: Instance): Promise<void> {
    const place = region === null ? 'global' : `regions/${region}`;
    const sourceInstanceTemplate = `projects/${project}/${place}/instanceTemplates/${name}`;
    return this.#change(
      'create',
      instanceResource.name ?? '',
      (request) => (client, options) =>
        client.insert({ ...request, sourceInstanceTemplate, instanceResource }, options),
    );
  }

  /**
   * Resolves once the command has taken effect. `resume` wakes a suspended instance; `stop` and `delete` shut the
   * instance down gracefully.
   */
  command(verb: 'start' | 'resume' | 'stop' | 'delete', instance: string): Promise<void> {
    return this.#change(
      verb,
      instance,
      (request) => (client, options) => client[verb]({ ...request, instance }, options),
    );
  }

  /** Shuts the instance down gracefully and deletes it. Succeeds if there is no such instance. */
  async delete(name: string): Promise<void> {
    await unlessMissing(this.command('delete', name));
  }

  /** Replaces the metadata. The new metadata must carry the fingerprint of the old. */
  setMetadata(name: string, metadataResource: Metadata): Promise<void> {
    return this.#change(
      'change',
      name,
      (request) => (client, options) => client.setMetadata({ ...request, instance: name, metadataResource }, options),
    );
  }

  /** Resolves with the type of the last operation on an instance, such as "stop", or null if none is known. */
  async lastOperation({ id }: Instance): Promise<string | null> {
    const all = await this.#list<Operation>('zoneOperations', 'operations', `targetId = "${String(id)}"`);
    const timeOf = ({ insertTime }: Operation): number => Date.parse(insertTime ?? '');
    const own = all.filter(({ targetId }) => String(targetId) === String(id));
    return own.toSorted((a, b) => timeOf(b) - timeOf(a))[0]?.operationType ?? null;
  }

  /** Starts an operation and waits until it is done. Google recognizes a retry by its request id. */
  async #change(
    verb: string,
    name: string,
    callWith: (request: InZone & { readonly requestId: string }) => ComputeCall<'instances', readonly unknown[]>,
  ): Promise<void> {
    const [accepted] = await this.#send('instances', name, callWith({ ...this.#zone, requestId: randomUUID() }));
    // The library's type for this field is the Operation of another API.
    let operation = (accepted as { readonly latestResponse: Operation }).latestResponse;
    while (operation.status !== 'DONE') {
      const request = { ...this.#zone, operation: operation.name ?? '' };
      const about = `operation ${request.operation}`;
      [operation] = await this.#send('zoneOperations', about, (client, options) => client.wait(request, options));
    }
    const errors = operation.error?.errors?.map(({ code, message }) => message ?? code ?? 'unknown reason') ?? [];
    if (errors.length > 0) throw new GoogleFailure('permanent', `cannot ${verb} ${name}: ${errors.join('; ')}`);
  }

  /** Resolves with the items of all pages of a list. */
  async #list<Item>(kind: 'instances' | 'zoneOperations', about: string, filter: string): Promise<readonly Item[]> {
    const pages = allPages(async (next) => {
      const request = { ...this.#zone, filter, ...next };
      // The client returns the items, the next request, and the whole response.
      const [, , page] = await this.#send(kind, about, (client, options): Promise<readonly unknown[]> =>
        client.list(request, options),
      );
      return page as { readonly items?: readonly Item[] | null; readonly nextPageToken?: string | null };
    }, maxPages);
    const found: Item[] = [];
    for await (const { items } of pages) found.push(...(items ?? []));
    return found;
  }

  /** Sends a request about a resource, and retries it after transient failures. */
  #send<Kind extends ResourceKind, Result>(
    kind: Kind,
    about: string,
    call: ComputeCall<Kind, Result>,
  ): Promise<Result> {
    const { project, zone } = this.#zone;
    const request = {
      about,
      missing: `there is no ${about} in project ${project} and zone ${zone}`,
      denied: `to allow it, run: gcloud projects add-iam-policy-binding ${project} --member=serviceAccount:EMAIL --role=roles/compute.instanceAdmin.v1`,
      timeoutMs: computeTimeoutMs,
      signal: neverAborted,
    };
    return withRetries(() => this.#client.request(kind, request, call), fourAttempts(isTransient));
  }
}
