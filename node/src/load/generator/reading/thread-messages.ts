import type { Boxed } from '../../syntax/expression/types.ts';
import type { ResponseCopy } from '../response.ts';
import type { TimedCheck } from '../scenario/reading/background-reader.ts';
import type { ReaderSource } from '../scenario/reading/read-response.ts';
import type { VariableChanges, VariablesCopy } from '../scenario/reading/variables-copy.ts';
import type { RequestChain } from '../scenario/response/response-view.ts';

// What a generator and its reading thread exchange. The thread says 'ready', and then answers each job in order.

/** Raise this with any change here: the thread is loaded from disk, which may hold a newer tutti than the generator. */
export const messagesVersion = 1;

export interface ReadingJob extends Omit<RequestChain, 'cookie'> {
  readonly stepId: number;
  /** Only the first job of a step has it. */
  readonly source: ReaderSource | null;
  readonly response: ResponseCopy;
  readonly responseMs: number;
  readonly followsExtraction: boolean;
  /** The cookies that the step extracts. */
  readonly cookies: ReadonlyMap<string, string | null>;
  readonly variables: VariablesCopy;
}

export interface ReadingResult extends TimedCheck {
  readonly changes: VariableChanges;
  /** The value of each `record`, or why it has none. `boxedAs` is the type of a value that was `Boxed`. */
  readonly recorded: readonly (
    | { readonly name: string; readonly value: unknown; readonly boxedAs?: Boxed['type'] }
    | { readonly name: string; readonly reason: string }
  )[];
}
