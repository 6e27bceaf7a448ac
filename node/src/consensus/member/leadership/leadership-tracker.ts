import type { ErrorReason } from '../../../lib/error-reasons.ts';
import type { RaftEvent } from '../../raft/core.ts';

export interface LeadershipHooks {
  onGained(term: number): void;
  /** Called when a leadership ends, whether or not `onGained` was called for it. */
  onLost(term: number, announced: boolean, reason: string, code: ErrorReason): void;
}

/**
 * Tells controllers when this member may act as leader: once an entry of its own term is applied, because only then
 * does the state hold everything committed before (Raft paper, section 8).
 */
export class LeadershipTracker {
  readonly #hooks: LeadershipHooks;
  #term: number | null = null;
  #announced = false;

  constructor(hooks: LeadershipHooks) {
    this.#hooks = hooks;
  }

  get leading(): boolean {
    return this.#announced;
  }

  onRole({ role, term, reason, code }: RaftEvent & { readonly kind: 'roleChanged' }): void {
    if (role === 'leader') this.#term = term;
    else this.end(reason, code);
  }

  onApplied(entryTerm: number): void {
    if (this.#announced || entryTerm !== this.#term) return;
    this.#announced = true;
    this.#hooks.onGained(entryTerm);
  }

  /** Ends the current leadership. Its pending requests fail with `code` as their `TuttiError.reason`. */
  end(reason: string, code: ErrorReason = 'staleTerm'): void {
    if (this.#term === null) return;
    const term = this.#term;
    const announced = this.#announced;
    this.#term = null;
    this.#announced = false;
    this.#hooks.onLost(term, announced, reason, code);
  }
}
