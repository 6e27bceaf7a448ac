import type { Request } from '../http/request.ts';
import type { Response } from '../http/response.ts';
import type { Mark } from '../values/marks.ts';

/** A plan as a reader has built it from a file. Its texts are templates, except names and comments. */
export interface Draft {
  readonly name: string;
  readonly scenarios: readonly DraftScenario[];
  readonly variables?: ReadonlyMap<string, Commented<string>>;
  /** What the user has to supply for each secret or environment variable, by a name such as `secret.user`. */
  readonly hints?: ReadonlyMap<string, string>;
  /** Comments at the top of the plan. */
  readonly comments?: readonly string[];
  /** The base URL, if it is not the address that most steps have. */
  readonly base?: string | undefined;
  /** The origins that the plan's redirects lead to. */
  readonly redirectOrigins?: readonly string[];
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
  /** The variables that each iteration sets first. */
  readonly set?: ReadonlyMap<string, Commented<string>>;
}

/** Steps that belong together. A group without steps is only a pause. */
export interface DraftGroup {
  readonly name?: string;
  readonly steps: readonly DraftNode[];
  readonly isParallel?: true;
  thinkTime?: ThinkTime;
}

export interface ThinkTime {
  readonly min: string;
  readonly max: string;
}

export type DraftNode = DraftStep | DraftGroup;

export interface DraftStep {
  name: string;
  /** How the summary names the step's entry in the file. Empty for a message, and for a copy of another step. */
  readonly source: string;
  /** The name before the writer numbered it: `GET /cart` for `GET /cart (2)`. */
  baseName?: string;
  request: Request;
  /** Whether the step logs in, or follows the redirect of a login. */
  isLogin?: boolean;
  isLogout?: boolean;
  /** For a step that is not a plain request, returns the keys to write in place of `request`. */
  readonly action?: (
    request: Request,
    written: { readonly target: object; readonly body: object },
    step: DraftStep,
  ) => object;
  /** Present if the step opens a connection: the steps that run while the connection is open. */
  inner?: readonly DraftNode[];
  /** Present if the step sends or receives a message on the connection that another step has opened. */
  readonly message?: {
    readonly isSent: boolean;
    readonly connection: DraftStep;
    /** The variables of the marks that a received message must contain. */
    readonly awaits: string[];
  };
  /** Whether the step only collects the events of a stream for a replay. */
  readonly isListening?: boolean;
  auth?: Auth;
  readonly comments: string[];
  /** A conditional extraction leaves the earlier value of its variable if the response has none. */
  readonly extract: (Commented<Readonly<Record<string, string>>> & { readonly isConditional?: boolean })[];
  /** The variables that are set before the request, and after it. */
  readonly setBefore: Map<string, string>;
  readonly setAfter: Map<string, string>;
  expectedStatus?: number | string | readonly number[];
  /** The assertions other than the status, in the syntax of a plan. */
  assertions?: readonly object[];
  thinkTime?: ThinkTime;
  /** The success statuses that the OpenAPI document lists. A replay expects one of them. */
  documentedStatuses?: readonly number[];
  recorded?: Recorded;
  /** Further keys of the step. */
  readonly keys: Record<string, unknown>;
}

/** A value of a recorded request that the plan takes from a response, or perhaps should. */
export interface SentValue {
  readonly name: string;
  readonly recorded: string;
  /** Absent if the plan sends the recorded value. */
  readonly variable?: string;
  /** Whether a replay has found another value for the variable. */
  readonly differs?: boolean;
  /** Whether the value first appears after a change, and whether it is also an id. */
  readonly isNew: boolean;
  readonly isNewId: boolean;
  /** Whether that id may belong to the recording or to another user. */
  readonly isDoubtful: boolean;
  /** The typed text of the item that has this id, if it is known. */
  readonly item: string | undefined;
}

/** What the correlator has found out about a request. */
export interface Correlation {
  /** The steps whose responses the request takes values from. */
  readonly needs: Set<DraftStep>;
  /** The values in the request that came from a response, so the user did not type them. */
  readonly offered: Set<string>;
  /** For each uncertain value, whether the import guessed that it varies. `Lessons.reversed` reverses a guess. */
  readonly guesses: Map<string, boolean>;
  /** The keys stay the same when the plan is rebuilt. */
  readonly values: Map<string, SentValue>;
}

/** What a replay needs to know about a recorded step. */
export interface Recorded extends Correlation {
  /** The response to the step's request, then the responses to the redirects that it follows. */
  readonly responses: readonly RecordedResponse[];
  /** Whether the step changes something on the site, or follows the redirect of a step that does. */
  readonly isChange: boolean;
  /** The typed texts that the request sends, the stored ones that its response shows, and the asserted ones. */
  readonly sends: readonly Mark[];
  readonly shows: readonly Mark[];
  readonly asserts: readonly Mark[];
  /** The steps whose work these assertions prove, each with the mark that proves it. */
  readonly confirms: ReadonlyMap<DraftStep, Mark>;
}

export interface RecordedResponse extends Response {
  /** The position of its entry in the file. The messages of an entry have the fractions after that number. */
  readonly number: number;
}

/** The `auth` section, in the syntax of a plan. */
export type Auth = { readonly type: 'basic' | 'bearer' | 'oauth2' } & Readonly<Record<string, string>>;

export function createStep(name: string, source: string, request: Request): DraftStep {
  return { name, source, request, comments: [], extract: [], setBefore: new Map(), setAfter: new Map(), keys: {} };
}

/** Lists the steps in the order of the plan's text. */
export const stepsOf = (nodes: readonly DraftNode[]): readonly DraftStep[] =>
  nodes.flatMap((node) => ('steps' in node ? stepsOf(node.steps) : [node, ...stepsOf(node.inner ?? [])]));

/** Removes steps, and the groups that this leaves empty. Removing a connection also removes its messages. */
export function withoutSteps(nodes: readonly DraftNode[], removed: ReadonlySet<DraftStep>): DraftNode[] {
  return nodes.flatMap((node): DraftNode[] => {
    if ('steps' in node) {
      const steps = withoutSteps(node.steps, removed);
      return steps.length === 0 && node.steps.length > 0 ? [] : [{ ...node, steps }];
    }
    const { inner } = node;
    if (inner === undefined) return removed.has(node) ? [] : [node];
    if (!removed.has(node)) return [{ ...node, inner: withoutSteps(inner, removed) }];
    return withoutSteps(inner, new Set([...removed, ...stepsOf(inner).filter(isMessage)]));
  });
}

export const isMessage = ({ message }: DraftStep): boolean => message !== undefined;

export const sentValuesOf = ({ recorded }: DraftStep): readonly SentValue[] => [...(recorded?.values.values() ?? [])];

/** Returns a key that identifies a step, even after the plan has been rebuilt. */
export const keyOf = ({ recorded, source, name }: DraftStep): string =>
  String(recorded?.responses[0]!.number ?? `${source} ${name}`);
