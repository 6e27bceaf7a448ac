import type { Request } from '../http/request.ts';
import type { Response } from '../http/response.ts';

/** What a reader has made of a file. Its texts are templates, except names and comments. */
export interface Draft {
  readonly name: string;
  readonly scenarios: readonly DraftScenario[];
  readonly variables?: ReadonlyMap<string, Commented<string>>;
  /** By the name of a secret or a variable of the machine, such as `secret.user`: what the user has to put there. */
  readonly hints?: ReadonlyMap<string, string>;
  /** Remarks at the top of the plan. */
  readonly comments?: readonly string[];
  /** The base URL, if it is not the address that most steps have. */
  readonly base?: string | undefined;
  /** The origins that its redirects lead to. */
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

/** Steps that belong together. Without any, it is only a pause. */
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
  /** The entry of the file, as the list of what was left out calls it. Empty if an earlier step stands for it. */
  readonly source: string;
  /** The name before the writer numbered it: `GET /cart` for `GET /cart (2)`. */
  baseName?: string;
  request: Request;
  /** Whether the step logs in, or follows the redirect of a login. */
  isLogin?: boolean;
  /** Returns the keys that a step of another kind has in place of `request`. `written` has the parts of its request. */
  readonly action?: (request: Request, written: { readonly target: object; readonly body: object }) => object;
  /** Present if the step opens a connection: the steps that run while the connection is open. */
  inner?: readonly DraftNode[];
  /** Present if the step sends or receives a message on the connection that another step has opened. */
  readonly message?: { readonly isSent: boolean; readonly connection: DraftStep };
  auth?: Auth;
  readonly comments: string[];
  readonly extract: Commented<Readonly<Record<string, string>>>[];
  /** The variables that are set before the request, and after it. */
  readonly setBefore: Map<string, string>;
  readonly setAfter: Map<string, string>;
  expectedStatus?: number | string | readonly number[];
  /** Those besides the status, as a plan writes them. */
  assertions?: readonly object[];
  thinkTime?: ThinkTime;
  /** The statuses of success that a description of the API names. A replay expects one of them. */
  documentedStatuses?: readonly number[];
  recorded?: Recorded;
  /** Further keys of the step. */
  readonly keys: Record<string, unknown>;
}

/** What a replay needs to know about a recorded step. */
export interface Recorded {
  /** The response to its request, and those to the redirects that it follows. */
  readonly responses: readonly RecordedResponse[];
  /** The values that it sends because a response offered them. Nobody typed these. */
  readonly offered: ReadonlySet<string>;
  /** For each value that is in doubt, whether it was guessed to vary. `Lessons.reversed` turns a guess around. */
  readonly guesses: ReadonlyMap<string, boolean>;
  /** Whether it changes something, or follows the redirect of a step that does. */
  readonly isChange: boolean;
}

export interface RecordedResponse extends Response {
  /** The position of its entry in the file. */
  readonly number: number;
}

/** As a plan writes it. */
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
