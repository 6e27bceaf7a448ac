import type { Omissions } from '../omissions.ts';
import type { Request } from '../http/request.ts';
import type { Response } from '../http/response.ts';
import type { Secrets } from '../values/secrets.ts';
import type { UniqueTexts } from '../values/unique-texts.ts';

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
  /** Absent for a request. Of its `request`, a `send` uses only the body, and a `receive` nothing. */
  readonly kind?: 'websocket' | 'send' | 'receive';
  request: Request;
  /** The steps that run while its WebSocket is open. */
  inner?: readonly DraftNode[];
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
  /** Whether it sends a password to log in, or follows the redirect of a step that does. */
  readonly isLogin: boolean;
  /** Whether it changes something, or follows the redirect of a step that does. */
  readonly isChange: boolean;
}

export interface RecordedResponse extends Response {
  /** The position of its entry in the file. */
  readonly number: number;
}

/** What the plays of a replay have shown so far. */
export interface Lessons {
  /** By the number of an entry, the responses that plays got in its place and that were like the recorded one. */
  readonly responses: ReadonlyMap<number, readonly Response[]>;
  /** The texts that the site takes only once, with the name of their field. */
  readonly uniqueTexts: ReadonlyMap<string, string>;
  readonly reversed: ReadonlySet<string>;
}

export const noLessons: Lessons = { responses: new Map(), uniqueTexts: new Map(), reversed: new Set() };

/** As a plan writes it. */
export type Auth = { readonly type: 'basic' | 'bearer' | 'oauth2' } & Readonly<Record<string, string>>;

export function createStep(name: string, source: string, request: Request): DraftStep {
  return { name, source, request, comments: [], extract: [], setBefore: new Map(), setAfter: new Map(), keys: {} };
}

/** Lists the steps in the order of the plan's text. */
export const stepsOf = (nodes: readonly DraftNode[]): readonly DraftStep[] =>
  nodes.flatMap((node) => ('steps' in node ? stepsOf(node.steps) : [node, ...stepsOf(node.inner ?? [])]));

/** Removes steps, and the groups that this leaves empty. A WebSocket leaves its requests behind, but not its messages. */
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

export const isMessage = ({ kind }: DraftStep): boolean => kind === 'send' || kind === 'receive';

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
  readonly uniqueTexts: UniqueTexts;
  readonly lessons: Lessons;
}

/** Returns the most frequent value, and the first of several. */
export function mostFrequent<Value>(values: readonly Value[]): Value | undefined {
  const counts = new Map<Value, number>();
  for (const value of values) counts.set(value, (counts.get(value) ?? 0) + 1);
  return [...counts].sort((a, b) => b[1] - a[1])[0]?.[0];
}
