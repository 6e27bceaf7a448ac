import { visibleLines } from '../../lib/escape/terminal.ts';
import { savedToken, saveToken } from './session.ts';

/** Longer than a node waits for a leader and for missing members. */
const answerTimeoutMs = 60_000;

export interface Change {
  readonly path: string;
  readonly body: string | FormData;
  readonly headers?: Readonly<Record<string, string>>;
}

/** `cancelled`: the request needs the token, and the user gave none. */
export type Outcome =
  | { readonly kind: 'done' | 'cancelled' }
  | { readonly kind: 'failed'; readonly code: string; readonly message: string };

/** Resolves with the token that the user entered, or with null if they cancelled. */
export type AskForToken = (wasRefused: boolean) => Promise<string | null>;

export const jsonChange = (path: string, body: object): Change => ({
  path,
  body: JSON.stringify(body),
  headers: { 'content-type': 'application/json' },
});

/** Sends a request to the page's node. Asks for the token if the node needs one or refuses it. Never rejects. */
export async function post(change: Change, needsToken: boolean, askForToken: AskForToken): Promise<Outcome> {
  let token = savedToken();
  for (let mustAsk = needsToken && token === null; ; mustAsk = true) {
    if (mustAsk) {
      token = await askForToken(token !== null);
      saveToken(token);
      if (token === null) return { kind: 'cancelled' };
    }
    const outcome = await send(change, token);
    if (outcome !== 'unauthorized') return outcome;
  }
}

async function send({ path, body, headers }: Change, token: string | null): Promise<Outcome | 'unauthorized'> {
  // A header cannot hold other characters, so this cannot be the token.
  if (token !== null && /[^ -\u00ff]/.test(token)) return 'unauthorized';
  try {
    const response = await fetch(path, {
      method: 'POST',
      body,
      headers: { ...headers, ...(token !== null && { authorization: `Bearer ${token}` }) },
      signal: AbortSignal.timeout(answerTimeoutMs),
    });
    if (response.status === 401) return 'unauthorized';
    if (response.ok) return { kind: 'done' };
    const answer = (await response.json().catch(() => ({}))) as { error?: { code: string; message: string } };
    const { code, message } = answer.error ?? { code: '', message: `the node answered with status ${response.status}` };
    return { kind: 'failed', code, message: visibleLines(message) };
  } catch {
    const message = 'The node did not answer, so the request may or may not have arrived. It is safe to try again.';
    return { kind: 'failed', code: '', message };
  }
}
