import type { StatusCodes } from '../statuses.ts';
import type { Fields } from './declare.ts';
import type { StoredStep } from '../shape/plan-shape.ts';

/** The keys that steps of all kinds have. */
export type StepBase = Pick<
  StoredStep,
  | 'name'
  | 'extract'
  | 'assertions'
  | 'thinkTime'
  | 'cacheMs'
  | 'session'
  | 'timeoutMs'
  | 'onFailure'
  | 'record'
  | 'onMessage'
>;
/** The templates for the body of a request or a message. */
export type BodySpec = Pick<StoredStep, 'body' | 'bodyBytes' | 'content'>;
/** The templates for the URL and the headers of an HTTP request. */
export type TargetSpec = Pick<StoredStep, 'path' | 'queryParams' | 'headers' | 'withoutHeaders'>;
/** A message. `binary` is present if it is a file, or the bytes that `body` has in base64. */
export type MessageSpec = BodySpec & Pick<StoredStep, 'binary'>;
export type RequestSpec = Pick<StoredStep, 'method' | 'rawPath'> & TargetSpec & BodySpec;

export const noBody: BodySpec = { body: null, bodyBytes: null };

/** What code outside a kind's own folders needs to know about its steps. */
export interface StepKind<Step> {
  /** When a step opens a conversation, which stays open for its inner `steps`. */
  readonly opensScope: 'always' | 'withSteps' | 'never';
  /** Null for a message, which has no status and is never retried. */
  readonly statuses: StatusCodes | null;
  /** `pooled` is a connection of the plan's HTTP version. Null if a step uses the connection of its scope. */
  readonly connection: 'pooled' | 'http2' | 'own' | null;
  /** Names the protocol of a step for people. Returns null for plain HTTP, and inside a scope. */
  protocolOf(step: Step): string | null;
  /** Returns the HTTP request that carries a step, or null if it sends none. */
  requestOf(step: Step): RequestSpec | null;
  /** The fields of its own. Rules, warnings, masks, logins, rows and estimates all follow from them. */
  readonly fields: Fields<Omit<Step, keyof StepBase>>;
  /** Converts a step from its stored form (stored-plan.ts). */
  restore(stored: StoredStep): Step;
}

/** What all kinds have in common whose steps send no request of their own. */
export const withoutRequest = {
  opensScope: 'never',
  statuses: null,
  connection: null,
  protocolOf: () => null,
  requestOf: () => null,
} as const;
export const requestKeys = ['method', 'path', 'queryParams', 'headers'] as const;

/** Returns a copy of an object without some keys. */
export function omit<Value extends object, Key extends keyof Value>(
  value: Value,
  ...keys: readonly Key[]
): Omit<Value, Key> {
  return Object.fromEntries(Object.entries(value).filter(([key]) => !keys.includes(key as Key))) as Omit<Value, Key>;
}
