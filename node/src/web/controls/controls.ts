import type { Draft } from '../connection/handover.ts';
import type { ApiRequest, Outcome } from '../connection/requests.ts';

/** The state and the actions that the page gives to its forms. */
export interface Controls {
  readonly draft: Draft;
  readonly isConnected: boolean;
  readonly edit: (change: Partial<Draft>) => void;
  /** If `mayAsk` is false, a request that needs the token is cancelled instead of prompting the user. */
  readonly call: (request: ApiRequest, options?: { readonly mayAsk: boolean }) => Promise<Outcome>;
  /** Shows these notes for as long as the page shows this run. They replace earlier notes. */
  readonly note: (runId: string, texts: readonly string[]) => void;
  /** Resolves when the page shows the node's current state. */
  readonly refresh: () => Promise<void>;
  /** Resolves with a file of the node, or with an error message. */
  readonly download: (path: string) => Promise<Blob | string>;
}
