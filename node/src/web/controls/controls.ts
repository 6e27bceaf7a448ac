import type { Draft } from '../connection/handover.ts';
import type { Change, Outcome } from '../connection/requests.ts';

/** What the forms need from the page. */
export interface Controls {
  readonly draft: Draft;
  readonly edit: (change: Partial<Draft>) => void;
  /** Without `mayAsk`, a request that needs the token is cancelled instead of interrupting the user. */
  readonly post: (change: Change, options?: { readonly mayAsk: boolean }) => Promise<Outcome>;
  /** Resolves when the page shows the node's present state. */
  readonly refresh: () => Promise<void>;
}
