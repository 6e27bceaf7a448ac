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
  try {
    const response = await request(path, token, { method: 'POST', body, headers: { ...headers } });
    if (response.status === 401) return 'unauthorized';
    return response.ok ? { kind: 'done' } : { kind: 'failed', ...(await errorOf(response)) };
  } catch {
    const message = 'The node did not answer, so the request may or may not have arrived. It is safe to try again.';
    return { kind: 'failed', code: '', message };
  }
}

/**
 * Resolves with a file of the page's node, or with why there is none. Sends the token if the page has one, because the
 * HTML report then includes the plan, but never asks for it.
 */
export async function download(path: string): Promise<Blob | string> {
  try {
    let response = await request(path, savedToken());
    if (response.status === 401) response = await request(path, null);
    return response.ok ? await response.blob() : (await errorOf(response)).message;
  } catch {
    return 'the node did not answer';
  }
}

function request(path: string, token: string | null, options: RequestInit = {}): Promise<Response> {
  const headers = new Headers(options.headers);
  // A header cannot hold other characters. Such a token is wrong, so the node may as well refuse a request without it.
  if (token !== null && /^[ -\u00ff]+$/.test(token)) headers.set('authorization', `Bearer ${token}`);
  return fetch(path, { ...options, headers, signal: AbortSignal.timeout(answerTimeoutMs) });
}

async function errorOf(response: Response): Promise<{ code: string; message: string }> {
  const answer = (await response.json().catch(() => ({}))) as { error?: { code: string; message: string } };
  const { code, message } = answer.error ?? { code: '', message: `the node answered with status ${response.status}` };
  return { code, message: visibleLines(message) };
}
