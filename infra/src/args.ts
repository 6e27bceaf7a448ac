import type { Input, Output, Resource } from '@pulumi/pulumi';
import type { z } from 'zod';
import type { stackSchema } from './config/schema.ts';

/** A text, number or boolean at any depth may come from another resource, except the `kind` of a map. */
type Inputs<Value> = [Value] extends [string | number | boolean | undefined]
  ? Input<NonNullable<Value>> | Extract<Value, undefined>
  : Nested<Value>;
type Nested<Value> = Value extends readonly (infer Item)[]
  ? readonly Inputs<Item>[]
  : Value extends object
    ? { readonly [Key in keyof Value]: Key extends 'kind' ? Value[Key] : Inputs<Value[Key]> }
    : Value;

type StackKeys = Omit<z.input<typeof stackSchema>, 'project' | 'stack'>;
/** These name things on this machine, which even a preview reads. */
type LocalKey = 'plan' | 'profile' | 'uploadProfile' | 'secrets' | 'env' | 'secretSettings';

/** Who sends the load, as the target sees it. */
export interface LoadSources {
  /** The address of each node's service account, by node id. With `serviceAccount`, the only key is "nodes". */
  readonly accounts: Readonly<Record<string, Output<string>>>;
  /** The external addresses from which the load comes; empty if the nodes have none. */
  readonly addresses: Output<string[]>;
  /** The addresses of the machines in their network; empty on Cloud Run. */
  readonly internalAddresses: Output<string[]>;
}

/** Declares what admits the nodes to the target. The plan starts only once the returned resources exist. */
export type Grants = (sources: LoadSources) => Input<readonly Resource[]>;

/** The keys of a stack (docs/reference/google-cloud.md, "Configuration"), and two more. */
export interface LoadTestArgs extends Pick<StackKeys, LocalKey>, Nested<Omit<StackKeys, LocalKey>> {
  /**
   * Follows "tutti-" in the names of all resources in Google Cloud, and has at most 16 characters. The default is made
   * from the names of the component, the Pulumi project and the stack. Changing it replaces the cluster.
   */
  readonly name?: string | undefined;
  readonly grants?: Grants | undefined;
}
