import { randomUUID } from 'node:crypto';
import type { Plan } from '../plan/plan.ts';
import type { SecretValues } from '../plan/secrets.ts';
import { RunSecrets } from '../secrets/run-secrets.ts';
import type { TrafficMask } from '../secrets/traffic-mask.ts';
import { compileAuth, fetchSharedTokens } from './auth/compile-auth.ts';
import { TokenCache, type GetToken } from './auth/token-cache.ts';
import type { CompileOptions } from './scenario/compile.ts';
import { Variables, type NamedValue, type VariableSources } from './scenario/values/variables.ts';
import type { CodeThread } from './code/code-thread.ts';

/** The variables that a setup has set. They are plain data, and may be secret. */
export type SharedValues = readonly NamedValue[];

/** The inputs of a run that are not part of its plan. */
export interface RunInputs {
  readonly seed: number;
  /** The secrets and environment variables that the plan reads from this machine. */
  readonly secrets?: SecretValues | undefined;
  readonly values?: SharedValues | undefined;
  /** Only needed for `auth` of the types `oauth2` and `google`. */
  readonly tokens?: GetToken | undefined;
  /** Only needed for a plan with code. */
  readonly code?: CodeThread | undefined;
  /** Only trials set this, to a mask that learns the secrets of all iterations, or to `noMask`. */
  readonly mask?: TrafficMask | undefined;
}

const noTokens: GetToken = () => Promise.resolve({ ok: false, reason: 'nothing fetches tokens for this run' });

/** What all iterations of a generator share: variables, secrets and tokens. */
export class RunContext implements VariableSources {
  readonly unixMs = (): number => Date.now();
  readonly uuid = (): string => randomUUID();
  readonly seed: number;
  readonly secrets?: SecretValues;
  readonly runSecrets: RunSecrets;
  shared: SharedValues = [];
  readonly #plan: Plan;
  readonly #tokens: TokenCache;

  constructor(plan: Plan, { seed, secrets, values = [], tokens = noTokens, mask }: RunInputs, nowMs: () => number) {
    this.#plan = plan;
    this.seed = seed;
    if (secrets !== undefined) this.secrets = secrets;
    this.#tokens = new TokenCache(tokens, nowMs);
    this.runSecrets = new RunSecrets(plan, secrets, mask);
    this.setValues(values);
  }

  readonly authOf: NonNullable<CompileOptions['authOf']> = (scenario, step) =>
    compileAuth(this.#plan, scenario, step, this.#tokens);

  /** Gives the values of the setup to all iterations that begin from now on. */
  readonly setValues = (values: SharedValues): void => {
    this.shared = [...(this.#plan.variables ?? []), ...values];
    this.runSecrets.share(values);
  };

  /** Fetches the tokens that all users share. Rejects with the reason if a token cannot be fetched. */
  readonly fetchTokens = (): Promise<void> => {
    const variables = new Variables(this);
    variables.begin(0, 0);
    return fetchSharedTokens(this.#plan, variables, this.#tokens);
  };
}
