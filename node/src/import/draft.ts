import type { Omissions } from './omissions.ts';
import type { Request } from './request.ts';
import type { Secrets } from './secrets.ts';

/** What a reader has made of a file. Its texts are templates, except names and comments. */
export interface Draft {
  readonly name: string;
  readonly scenarios: readonly DraftScenario[];
  readonly variables?: ReadonlyMap<string, Commented<string>>;
  /** By the name of a secret or a variable of the machine, such as `secret.user`: what the user has to put there. */
  readonly hints?: ReadonlyMap<string, string>;
  /** Remarks at the top of the plan. */
  readonly comments?: readonly string[];
  /** Further keys of `config`. */
  readonly config?: Readonly<Record<string, string | boolean>>;
}

export interface Commented<Value> {
  readonly value: Value;
  readonly comment?: string;
}

export interface DraftScenario {
  readonly name: string;
  readonly steps: readonly DraftNode[];
}

export type DraftNode = DraftStep | DraftScenario;

export interface DraftStep {
  readonly name: string;
  /** The entry of the file, as the list of what was left out calls it. Empty if an earlier step stands for it. */
  readonly source: string;
  request: Request;
  auth?: Auth;
  readonly comments: string[];
  readonly extract: Commented<Readonly<Record<string, string>>>[];
  /** The variables that are set before the request, and after it. */
  readonly setBefore: Map<string, string>;
  readonly setAfter: Map<string, string>;
  expectedStatus?: number | string | readonly number[];
  /** The statuses of success that a description of the API names. A replay expects one of them. */
  documentedStatuses?: readonly number[];
  /** Further keys of the step. */
  readonly keys: Record<string, unknown>;
}

/** As a plan writes it. */
export type Auth = { readonly type: 'basic' | 'bearer' | 'oauth2' } & Readonly<Record<string, string>>;

export function createStep(name: string, source: string, request: Request): DraftStep {
  return { name, source, request, comments: [], extract: [], setBefore: new Map(), setAfter: new Map(), keys: {} };
}

export const stepsOf = (nodes: readonly DraftNode[]): readonly DraftStep[] =>
  nodes.flatMap((node) => ('steps' in node ? stepsOf(node.steps) : [node]));

/** Removes steps, and the groups that this leaves empty. */
export function withoutSteps(groups: readonly DraftScenario[], removed: ReadonlySet<DraftStep>): DraftScenario[] {
  return groups
    .map(({ name, steps }) => ({
      name,
      steps: steps.flatMap((node): DraftNode[] =>
        'steps' in node ? withoutSteps([node], removed) : removed.has(node) ? [] : [node],
      ),
    }))
    .filter(({ steps }) => steps.length > 0);
}

export interface ImportOptions {
  /** Replaces the address that most requests have. */
  readonly baseUrl?: string;
  /** HAR: also these hosts, and also images, scripts and the like. */
  readonly host?: readonly string[];
  readonly static?: boolean;
  /** OpenAPI: only operations with one of these tags or below one of these paths, and also those that delete. */
  readonly tag?: readonly string[];
  readonly path?: readonly string[];
  readonly deletes?: boolean;
  /** Postman: the parsed file of an environment. */
  readonly environment?: unknown;
}

/** Makes a draft of the content of a file. It leaves out what it cannot read, and says so in `omissions`. */
export type Reader = (content: unknown, parts: ReaderParts) => Draft;

export interface ReaderParts {
  readonly options: ImportOptions;
  readonly omissions: Omissions;
  readonly secrets: Secrets;
}

/** Returns the most frequent value, and the first of several. */
export function mostFrequent<Value>(values: readonly Value[]): Value | undefined {
  const counts = new Map<Value, number>();
  for (const value of values) counts.set(value, (counts.get(value) ?? 0) + 1);
  return [...counts].sort((a, b) => b[1] - a[1])[0]?.[0];
}
