import { hostProject, type Need, owner } from '../../support/cloud/iam/principal.ts';
import { AccountQuota } from './account-quota.ts';
import { type Action, needsOfResource } from './permissions.ts';
import { Propagation } from './propagation.ts';
import type { ResourceKind } from './resource-kind.ts';
import { rollOut, rolloutOutputs } from './rollouts.ts';
import { textOf, unknownMarker, type Value, type Values } from './values.ts';

/** An existing resource. */
export interface Resource {
  readonly type: string;
  readonly id: string;
  readonly inputs: Values;
  readonly outputs: Values;
  /** Whether an API, an account or a grant has propagated. Asking counts as using it. */
  readonly isInEffect?: () => boolean;
}

/** Called when a resource is created, changed, read or deleted. The provider reports whatever they throw. */
export interface ResourceHooks {
  made?(resource: Resource): Promise<void>;
  changed?(before: Resource, after: Resource): Promise<void>;
  /** Returns the resource with the changes that others have made, or null if they have deleted it. */
  read?(resource: Resource): Promise<Resource | null>;
  deleted?(resource: Resource): Promise<void>;
}

/** An error with the message of the real provider or API. */
export class ProviderError extends Error {}

/** An error with which Pulumi still stores a state. If the hook `made` throws it, the resource exists. */
export class PartialFailure extends ProviderError {
  resource?: Pick<Resource, 'id' | 'outputs'>;
}

/**
 * The resources of a fake project. It rejects requests as Google does if an API is not enabled, the user lacks a
 * permission, a name is taken, a location is not allowed, service accounts come too fast, or a resource does not exist or
 * is still in use.
 */
export class FakeProject {
  /** The user who runs Pulumi. */
  user = owner;
  /** The same user's roles in the host project. */
  userInHost = owner;
  /** The policy gcp.resourceLocations. Null allows all. */
  allowedLocations: readonly string[] | null = null;
  /** The ids of the subnets in which Cloud Run still holds addresses. Clear it to let the hours pass. */
  readonly held = new Set<string>();
  /** The zones that have disks, but no machines. */
  readonly exhaustedZones = new Set<string>();
  readonly propagation = new Propagation();
  /** Tells whether the machine with this name has stopped. */
  isStopped: (name: string) => boolean = () => false;
  /** Returns why a new revision of this service or worker pool does not become ready, or null. */
  revisionFailure: (inputs: Values) => string | null = () => null;
  readonly #accountQuota = new AccountQuota();
  readonly #kinds: Readonly<Record<string, ResourceKind>>;
  readonly #effects: ResourceHooks;
  readonly #resources = new Map<string, Resource>();
  #serial = 0;

  constructor(kinds: Readonly<Record<string, ResourceKind>>, effects: ResourceHooks = {}) {
    this.#kinds = kinds;
    this.#effects = effects;
  }

  get resources(): readonly Resource[] {
    return [...this.#resources.values()];
  }

  get(type: string, id: string): Resource | null {
    return this.#resources.get(keyOf(type, id)) ?? null;
  }

  /** Returns a resource as a refresh finds it, or null if it is gone. */
  async read(type: string, id: string): Promise<Resource | null> {
    const known = this.get(type, id);
    if (known === null || this.#effects.read === undefined) return known;
    const found = await this.#effects.read(known);
    if (found === null) this.#resources.delete(keyOf(type, id));
    return found;
  }

  /** Returns the outputs of all resources of a type. */
  list(type: string, project: string): readonly Values[] {
    this.#requireApi(type, project);
    this.#requirePermissions(type, 'list', {});
    return this.resources.filter((resource) => resource.type === type).map(({ outputs }) => outputs);
  }

  /** Returns the outputs of the resource with this project, place and name. */
  lookUp(type: string, inputs: Values): Values {
    this.#requirePermissions(type, 'get', inputs);
    const kind = this.#kinds[type]!;
    const { outputs } = this.#existing(type, kind.id({ project: textOf(inputs, 'project'), inputs, serial: 0 }));
    return kind.lookedUp?.(outputs) ?? outputs;
  }

  async make(type: string, project: string, inputs: Values): Promise<Resource> {
    const kind = this.#kinds[type]!;
    const context = { project, inputs, serial: (this.#serial += 1) };
    const id = kind.id(context);
    this.#requireApi(type, project);
    this.#requirePermissions(type, 'create', inputs);
    this.#requireKnownAccounts(inputs);
    const refused = kind.locations?.(inputs).find((location) => this.allowedLocations?.includes(location) === false);
    if (refused !== undefined)
      throw new ProviderError(
        `Error 400: Constraint constraints/gcp.resourceLocations violated for ${id} in ${refused}`,
      );
    if (type === 'gcp:serviceaccount/account:Account' && !(await this.#accountQuota.take()))
      throw new ProviderError(`Error 429: ${id}: Service accounts created per minute per project, rateLimitExceeded`);
    if (type === 'gcp:compute/instance:Instance' && this.exhaustedZones.has(textOf(inputs, 'zone')))
      throw new ProviderError(
        `Error waiting for instance to create: The zone 'projects/${project}/zones/${textOf(inputs, 'zone')}' does not have enough resources available to fulfill the request.`,
      );
    const present = this.get(type, id);
    if (present !== null && kind.outlivesDelete?.(present.inputs) === true) return this.change(type, id, inputs);
    if (present !== null) throw new ProviderError(`Error 409: ${id} already exists, alreadyExists`);
    const ids = new Set(this.resources.map((resource) => resource.id));
    for (const used of kind.uses?.({ ...context, id }) ?? [])
      if (!ids.has(used)) throw new ProviderError(`Error 404: ${used} was not found, notFound`);
    const computed = Object.entries(kind.computed).map(
      ([name, compute]) => [name, compute({ ...context, id })] as const,
    );
    const failure = kind.hasRevisions ? this.revisionFailure(inputs) : null;
    const outputs = {
      ...inputs,
      ...Object.fromEntries(computed.filter(([, value]) => value !== null)),
      ...(kind.hasRevisions && rollOut({ id, inputs }, {}, failure)),
    };
    const resource = { type, id, inputs, outputs, isInEffect: this.propagation.of(type) };
    // Stored before the hook runs, so that a concurrent request for the same name fails; removed if the hook fails.
    this.#resources.set(keyOf(type, id), resource);
    try {
      await this.#effects.made?.(resource);
    } catch (error) {
      if (error instanceof PartialFailure) error.resource = resource;
      else this.#resources.delete(keyOf(type, id));
      throw error;
    }
    // The provider does not read a resource after an error, so the state lacks what Google has computed.
    if (failure !== null)
      throw Object.assign(new PartialFailure(`Error waiting to create ${id}: ${failure}`), {
        resource: { id, outputs: { project, ...inputs } },
      });
    return resource;
  }

  async change(type: string, id: string, inputs: Values): Promise<Resource> {
    const before = this.#existing(type, id);
    this.#requirePermissions(type, 'update', inputs);
    const { hasRevisions, recomputed } = this.#kinds[type]!;
    const failure = hasRevisions ? this.revisionFailure(inputs) : null;
    const computed = hasRevisions ? rollOut({ id, inputs }, before.outputs, failure) : recomputed?.({ id, inputs });
    const after = { ...before, inputs, outputs: { ...withoutInputs(before), ...computed, ...inputs } };
    await this.#effects.changed?.(before, after);
    this.#resources.set(keyOf(type, id), after);
    if (failure !== null) throw new ProviderError(`Error waiting to update ${id}: ${failure}`);
    return after;
  }

  async delete(type: string, project: string, id: string): Promise<void> {
    const resource = this.get(type, id);
    // Like the real providers, accepts that someone else has deleted it.
    if (resource === null) return;
    this.#requirePermissions(type, 'delete', resource.inputs);
    const kept = this.#kinds[type]!.deletionProblem?.(resource.inputs) ?? null;
    if (kept !== null) throw new ProviderError(`Error 400: ${id} cannot be deleted: ${kept}`);
    const user = this.resources.find((other) => this.#usesOf(other, project).includes(id))?.id;
    if (user !== undefined || this.held.has(id))
      throw new ProviderError(
        `Error 400: ${id} is already being used by ${user ?? 'serverless-ipv4'}, resourceInUseByAnotherResource`,
      );
    if (this.#kinds[type]!.outlivesDelete?.(resource.inputs) === true) return;
    await this.#effects.deleted?.(resource);
    this.#resources.delete(keyOf(type, id));
    for (const held of this.#kinds[type]!.holds?.(resource.inputs) ?? []) this.held.add(held);
  }

  #requireApi(type: string, project: string): void {
    const { api } = this.#kinds[type]!;
    if (api !== undefined && this.get('gcp:projects/service:Service', `${project}/${api}`)?.isInEffect?.() !== true)
      throw new ProviderError(
        `Error 403: ${api} has not been used in project ${project} before or it is disabled, SERVICE_DISABLED`,
      );
  }

  #requireKnownAccounts(inputs: Values): void {
    const text = JSON.stringify(inputs);
    for (const { outputs, isInEffect } of this.resources.filter(({ type }) => type.endsWith(':Account'))) {
      const email = textOf(outputs, 'email');
      if (text.includes(email) && isInEffect?.() === false)
        throw new ProviderError(`Error 400: Service account ${email} does not exist., badRequest`);
    }
  }

  #requirePermissions(type: string, action: Action, inputs: Values): void {
    const needs = needsOfResource(type, action, inputs);
    const isInHost = ({ permissions }: Need): boolean =>
      /^(compute\.((sub)?networks|firewalls|globalOperations)\.|resourcemanager\.projects\.getIamPolicy)/.test(
        permissions[0]!,
      ) && JSON.stringify({ ...inputs, metadata: null }).includes(hostProject);
    const refusal =
      this.userInHost.refusal(...needs.filter(isInHost)) ?? this.user.refusal(...needs.filter((one) => !isInHost(one)));
    if (refusal !== null) throw new ProviderError(`Error 403: ${refusal}, forbidden`);
  }

  #usesOf({ type, id, inputs }: Resource, project: string): readonly string[] {
    return this.#kinds[type]!.uses?.({ project, inputs, serial: 0, id }) ?? [];
  }

  #existing(type: string, id: string): Resource {
    const resource = this.get(type, id);
    if (resource === null) throw new ProviderError(`Error 404: ${id} was not found, notFound`);
    return resource;
  }
}

/** Returns the names of the outputs that Google computes for a resource with these inputs. */
export const computedNames = (kind: ResourceKind, inputs: Values): readonly string[] =>
  [...Object.keys(kind.computed), ...(kind.hasRevisions ? rolloutOutputs : [])].filter(
    (name) => !Object.hasOwn(inputs, name),
  );

/** Returns the outputs that a preview shows, by default for a new resource. */
export function previewOutputs(kind: ResourceKind, inputs: Values, unknown = computedNames(kind, inputs)): Values {
  return { ...inputs, ...Object.fromEntries(unknown.map((name): [string, Value] => [name, unknownMarker])) };
}

function withoutInputs({ inputs, outputs }: Resource): Values {
  return Object.fromEntries(Object.entries(outputs).filter(([name]) => !Object.hasOwn(inputs, name)));
}

const keyOf = (type: string, id: string): string => `${type} ${id}`;
