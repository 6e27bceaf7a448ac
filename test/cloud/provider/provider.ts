import { randomBytes } from 'node:crypto';
import { computedNames, PartialFailure, ProviderError, previewOutputs, type FakeProject } from './fake-project.ts';
import { diffInputs, checkInputs } from './check-inputs.ts';
import type { ResourceKind } from './resource-kind.ts';
import type { Problem } from './shape.ts';
import { type Shapes, shapesOf, versionOf } from './shapes.ts';
import { unwrapAllSecrets, hasUnknown, secret, isSecret, textOf, type Values } from './values.ts';

export interface ProviderOptions {
  /** The name of the provider, such as "gcp". */
  readonly name: string;
  readonly kinds: Readonly<Record<string, ResourceKind>>;
  readonly cloud: FakeProject;
  /** The required keys of the provider's configuration. */
  readonly requiredConfig: readonly string[];
}

export interface CheckResult {
  readonly inputs: Values;
  readonly problems: readonly Problem[];
}

export interface Difference {
  readonly changes: readonly string[];
  readonly replaces: readonly string[];
  readonly deleteBeforeReplace: boolean;
}

export interface State {
  readonly id: string;
  readonly outputs: Values;
}

/** What Pulumi has stored for a resource. */
export interface Stored {
  readonly inputs: Values;
  readonly outputs: Values;
}

/** The input in which real providers store which names they have generated. */
const generatedNamesKey = '__defaults';

/** The access token with which the provider is logged in. */
export const providerToken = 'token-of-the-provider';

/** The logic of a resource provider, without the protocol (serve-provider.ts). */
export class FakeProvider {
  readonly name: string;
  readonly version: string;
  readonly #options: ProviderOptions;
  readonly #shapes: Shapes;

  constructor(options: ProviderOptions) {
    this.#options = options;
    this.name = options.name;
    const package_ = `@pulumi/${options.name}`;
    this.version = versionOf(package_);
    this.#shapes = shapesOf(
      package_,
      Object.values(options.kinds).map(({ module }) => module),
    );
  }

  checkConfig(config: Values): readonly Problem[] {
    const missing = this.#options.requiredConfig.filter((key) => typeof config[key] !== 'string' || config[key] === '');
    return missing.map((path) => ({ path, reason: `is required: pulumi config set ${this.name}:${path} ...` }));
  }

  check(type: string, urn: string, before: Values, given: Values): CheckResult {
    const kind = this.kindOf(type);
    const inputs = withName(kind, urn, before, given);
    return { inputs, problems: checkInputs(kind, this.#shapes[kind.module]!, withoutGeneratedNames(inputs)) };
  }

  diff(type: string, before: Stored, after: Values): Difference {
    const kind = this.kindOf(type);
    const { changes, replaces } = diffInputs(kind, comparedPart(kind, before), withoutGeneratedNames(after));
    // A replacement with a fixed name cannot be created before the old resource is deleted.
    const isNamedByProgram = kind.autonamed === undefined || !generatedNames(after).includes(kind.autonamed);
    return { changes, replaces, deleteBeforeReplace: replaces.length > 0 && isNamedByProgram };
  }

  async create(type: string, config: Values, given: Values, isPreview: boolean): Promise<State> {
    const kind = this.kindOf(type);
    const inputs = withoutGeneratedNames(given);
    if (isPreview || hasUnknown(inputs)) return { id: '', outputs: previewOutputs(kind, inputs) };
    const made = await this.#options.cloud.make(
      type,
      this.#projectIn({ ...config, ...inputs }),
      unwrapAllSecrets(inputs),
    );
    return { id: made.id, outputs: keepSecret(made.outputs, inputs) };
  }

  async update(type: string, id: string, before: Stored, given: Values, isPreview: boolean): Promise<State> {
    const kind = this.kindOf(type);
    const inputs = withoutGeneratedNames(given);
    const { changes, stopsFor } = diffInputs(kind, comparedPart(kind, before), inputs);
    if (stopsFor.length > 0 && !this.#options.cloud.isStopped(textOf(inputs, 'name')))
      throw new ProviderError(
        `Changing ${stopsFor.join(', ')} on a started instance requires stopping it: set allowStoppingForUpdate`,
      );
    const computed = computedNames(kind, inputs);
    const kept = Object.fromEntries(Object.entries(before.outputs).filter(([name]) => computed.includes(name)));
    if (isPreview) return { id, outputs: { ...kept, ...previewOutputs(kind, inputs, kind.unknownInUpdate ?? []) } };
    const { cloud } = this.#options;
    // The engine repeats an update that has failed, even without a difference.
    const found = kind.storesFailedUpdate && changes.length === 0 ? await cloud.read(type, id) : null;
    try {
      const { outputs } = found ?? (await cloud.change(type, id, unwrapAllSecrets(inputs)));
      return { id, outputs: keepSecret(outputs, inputs) };
    } catch (error) {
      if (!kind.storesFailedUpdate) throw error;
      const resource = { id, outputs: { ...kept, ...inputs } };
      throw Object.assign(new PartialFailure((error as Error).message), { resource });
    }
  }

  /** Returns null if there is no resource with this id. `before` are its inputs in the state; an import has none. */
  async read(
    type: string,
    id: string,
    before: Values = {},
  ): Promise<{ readonly inputs: Values; readonly outputs: Values } | null> {
    this.kindOf(type);
    const found = await this.#options.cloud.read(type, id);
    if (found === null) return null;
    const generated = generatedNamesKey in before && { [generatedNamesKey]: generatedNames(before) };
    return {
      inputs: { ...keepSecret(found.inputs, before), ...generated },
      outputs: keepSecret(found.outputs, before),
    };
  }

  async delete(type: string, config: Values, id: string): Promise<void> {
    this.kindOf(type);
    await this.#options.cloud.delete(type, this.#projectIn(config), id);
  }

  /** Calls a function of the provider. */
  invoke(token: string, config: Values, args: Values): Values {
    if (token === 'gcp:organizations/getClientConfig:getClientConfig') return { accessToken: secret(providerToken) };
    const [looked] = Object.entries(this.#options.kinds).find(([, { lookup }]) => lookup === token) ?? [];
    if (looked !== undefined) return this.#options.cloud.lookUp(looked, args);
    const found = Object.entries(this.#options.kinds).find(([, { listing }]) => listing?.token === token);
    if (found === undefined) throw new ProviderError(`the fake provider does not support the function ${token}`);
    const [type, { listing }] = found;
    return listing!.result(this.#options.cloud.list(type, this.#projectIn(config)), args);
  }

  /** Returns the configured project, or "" for a provider without projects. */
  #projectIn(config: Values): string {
    return this.#options.requiredConfig.includes('project') ? textOf(config, 'project') : '';
  }

  kindOf(type: string): ResourceKind {
    const kind = this.#options.kinds[type];
    if (kind === undefined)
      throw new ProviderError(
        `the fake provider does not support ${type}, only ${Object.keys(this.#options.kinds).join(', ')}`,
      );
    return kind;
  }
}

/** Generates a missing name like the real providers: the name of the resource in the program, with a random suffix. */
function withName({ autonamed }: ResourceKind, urn: string, before: Values, given: Values): Values {
  if (autonamed === undefined || given[autonamed] !== undefined) return given;
  const kept = generatedNames(before).includes(autonamed) ? before[autonamed] : undefined;
  const name = kept ?? `${urn.split('::').at(-1)!}-${randomBytes(4).toString('hex').slice(0, 7)}`;
  return { ...given, [autonamed]: name, [generatedNamesKey]: [autonamed] };
}

/** Returns the values with which the provider compares new inputs. */
function comparedPart(kind: ResourceKind, { inputs, outputs }: Stored): Values {
  if (!kind.storesFailedUpdate) return withoutGeneratedNames(inputs);
  const computed = computedNames(kind, inputs);
  return Object.fromEntries(Object.entries(outputs).filter(([name]) => !computed.includes(name)));
}

function generatedNames(inputs: Values): readonly string[] {
  const names = inputs[generatedNamesKey];
  return Array.isArray(names) ? (names as readonly string[]) : [];
}

function withoutGeneratedNames(inputs: Values): Values {
  return Object.fromEntries(Object.entries(inputs).filter(([name]) => name !== generatedNamesKey));
}

/** Marks outputs as secret if the input was. */
function keepSecret(outputs: Values, inputs: Values): Values {
  return Object.fromEntries(
    Object.entries(outputs).map(([name, value]) => [name, isSecret(inputs[name]) ? secret(value) : value]),
  );
}
