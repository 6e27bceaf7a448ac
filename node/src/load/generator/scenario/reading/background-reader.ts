import type { RecordSink } from '../metrics/records.ts';
import type { ResponseCopy } from '../../response.ts';
import type { RequestChain } from '../response/response-view.ts';
import type { Variables } from '../values/variables.ts';
import type { Checked, ReaderSource } from './read-response.ts';

/** A response whose status its step accepts. */
export interface ArrivedResponse {
  readonly response: ResponseCopy;
  readonly responseMs: number;
  readonly chain: RequestChain;
}

export interface TimedCheck {
  readonly findings: Checked;
  readonly lapsUs: ReadonlyMap<number, number>;
}

export interface BackgroundJob extends ArrivedResponse {
  /** The same step is always the same object. */
  readonly source: ReaderSource;
  readonly scenario: number;
  readonly followsExtraction: boolean;
  /** The current estimate, which falls while V8 compiles the readers. */
  readonly expectedUs: () => number;
  readonly variables: Variables;
  readonly sink: RecordSink | null;
  /** Gets null if the response could not be read in the background. */
  readonly onRead: (result: TimedCheck | null) => void;
}

/** Does the work of `readResponse` without blocking the event loop. */
export interface BackgroundReader {
  /** Whether it has started, and would read an ordinary response without a long wait. */
  readonly isAvailable: boolean;
  /** Returns whether it takes a response of this cost. The first call starts it, which takes a moment. */
  prepare(expectedUs: number): boolean;
  /** Calls `onRead` once and later, unless it is closed first. */
  read(job: BackgroundJob): void;
  /** Since when it has been behind with the responses of these scenarios. In the future if it keeps up. */
  waitingSinceMs(scenarios: readonly number[]): number;
  close(): void;
}
