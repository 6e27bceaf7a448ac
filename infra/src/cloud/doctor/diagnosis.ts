import type { GoogleFailure } from '../../../../node/src/for-infra/google.ts';
import { isErrorResponse } from '../../google/requests.ts';

/** The outcome of one check. `unknown` means that the check was not possible; `up` may still work. A `warning` stops nothing. */
export interface Diagnosis {
  readonly what: string;
  readonly state: 'ok' | 'missing' | 'unknown' | 'warning';
  readonly detail: string;
  /** The command that fixes it; null if there is nothing to fix. */
  readonly command: string | null;
}

export const ok = (what: string, detail: string): Diagnosis => ({ what, state: 'ok', detail, command: null });
export const missing = (what: string, detail: string, command: string): Diagnosis => ({
  what,
  state: 'missing',
  detail,
  command,
});
export const warning = (what: string, detail: string, command: string): Diagnosis => ({
  what,
  state: 'warning',
  detail,
  command,
});
export const unknown = (what: string, detail: string, command: string | null): Diagnosis => ({
  what,
  state: 'unknown',
  detail,
  command,
});

/** Adds Google's own words, since tutti can only guess why Google has refused a request. */
export const explained = (finding: Diagnosis, { explanation }: GoogleFailure): Diagnosis =>
  explanation === '' ? finding : { ...finding, detail: `${finding.detail} (Google: ${explanation})` };

/**
 * Checks Google's answer. After an error response, `check` gets null, and its `unknown` findings quote the response.
 * Rejects if there is no response.
 */
export function checked<Value>(
  asked: Promise<Value>,
  check: (value: Value | null) => Diagnosis | readonly Diagnosis[],
): Promise<readonly Diagnosis[]> {
  return asked.then(
    (value) => [check(value)].flat(),
    (thrown: unknown) => {
      if (!isErrorResponse(thrown)) throw thrown;
      return [check(null)]
        .flat()
        .map((finding) => (finding.state === 'unknown' ? explained(finding, thrown) : finding));
    },
  );
}
