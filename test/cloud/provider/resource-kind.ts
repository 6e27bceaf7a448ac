import type { Value, Values } from './values.ts';

/** A documented rule of a provider that its types do not express. Paths are dotted, without list indexes. */
export type Rule = { readonly docs: string } & (
  | {
      /** Changing this replaces the resource. */
      readonly replaces: string;
    }
  | {
      /** Changing this requires stopping the machine, and `allowStoppingForUpdate`. */
      readonly stops: string;
    }
  | {
      /** At most one of these may be given. */
      readonly excludes: readonly string[];
    }
  | {
      /** Exactly one of these must be given. */
      readonly oneOf: readonly string[];
    }
  | {
      /** This value must match. */
      readonly at: string;
      readonly matches: RegExp;
    }
  | {
      /** The order of this list does not matter. */
      readonly unordered: string;
    }
);

/** The values from which outputs are computed. */
export interface Context {
  /** The configured project. */
  readonly project: string;
  readonly inputs: Values;
  /** Increases with every new resource, for unique values. */
  readonly serial: number;
  readonly id: string;
}

/** One type of resource. */
export interface ResourceKind {
  /** The module of the package that declares it: "compute/instance". */
  readonly module: string;
  readonly docs: string;
  readonly rules: readonly Rule[];
  /** The property for which the provider generates a unique name if the program sets none. */
  readonly autonamed?: string;
  /** The API that the project must have enabled. */
  readonly api?: string;
  /** The ids of resources that must exist, and cannot be deleted before this one. */
  readonly uses?: (context: Context) => readonly string[];
  /** The ids of resources that cannot be deleted for hours after this one has been. */
  readonly holds?: (inputs: Values) => readonly string[];
  /** Where it is stored, as the policy gcp.resourceLocations sees it. */
  readonly locations?: (inputs: Values) => readonly string[];
  /** The function of the provider that lists the resources of this type. */
  readonly listing?: {
    readonly token: string;
    readonly result: (all: readonly Values[], args: Values) => Values;
  };
  /** The function of the provider that reads one resource of this type. */
  readonly lookup?: string;
  /** What that function returns, if not the outputs as they are. */
  readonly lookedUp?: (outputs: Values) => Values;
  readonly id: (context: Omit<Context, 'id'>) => string;
  readonly computed: Readonly<Record<string, (context: Context) => Value>>;
  /** The computed outputs that an update changes. */
  readonly recomputed?: (context: Pick<Context, 'id' | 'inputs'>) => Values;
  /** The computed outputs that the preview of an update does not know. It shows the old values of all others. */
  readonly unknownInUpdate?: readonly string[];
  /** Whether a change of its template starts a revision on Cloud Run, which may fail. */
  readonly hasRevisions?: boolean;
  /**
   * Whether the provider returns the new inputs as the state even if an update fails. Such a provider compares new inputs
   * with that state, and only reads the resource if they are the same.
   */
  readonly storesFailedUpdate?: boolean;
  /** Returns why the resource cannot be deleted, in the words of the real provider, or null. */
  readonly deletionProblem?: (inputs: Values) => string | null;
  /**
   * Whether the resource continues to exist after the program deletes it, and is reused when the program creates it
   * again.
   */
  readonly outlivesDelete?: (inputs: Values) => boolean;
}
