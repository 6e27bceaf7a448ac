import { visibleLines } from '../../lib/escape/terminal.ts';
import type { PlanProblem } from '../../load/plan/plan.ts';
import { savedToken, saveToken } from './tab-storage.ts';

/** Longer than a node waits for a leader and for missing members. */
const answerTimeoutMs = 60_000;

export interface ApiRequest {
  readonly path: string;
  /** With a body, the request is a POST. */
  readonly body?: string | FormData;
  readonly headers?: Readonly<Record<string, string>>;
}

/** The fields that the page reads from the answers of the API. Each route has only some of them. */
interface Answer {
  readonly run_id?: string;
  readonly plan?: string;
  readonly warnings?: readonly string[];
}

/** `cancelled`: the request needs the token, and the user gave none. */
export type Outcome =
  | { readonly kind: 'done'; readonly answer: Answer }
  | { readonly kind: 'cancelled' }
  | ({ readonly kind: 'failed' } & ApiError);

interface ApiError {
  readonly code: string;
  readonly message: string;
  /** Those of an invalid plan, as the node sent them: their texts may hold control characters. */
  readonly problems?: readonly PlanProblem[];
}

/** Resolves with the token that the user entered, or with null if they cancelled. */
export type AskForToken = (wasRefused: boolean) => Promise<string | null>;

export const jsonChange = (path: string, body: object): ApiRequest => ({
  path,
  body: JSON.stringify(body),
  headers: { 'content-type': 'application/json' },
});

/** Sends a request to the page's node. Asks for the token if the node needs one or refuses it. Never rejects. */
export async function call(asked: ApiRequest, needsToken: boolean, askForToken: AskForToken): Promise<Outcome> {
  let token = savedToken();
  for (let mustAsk = needsToken && token === null; ; mustAsk = true) {
    if (mustAsk) {
      token = await askForToken(token !== null);
      saveToken(token);
      if (token === null) return { kind: 'cancelled' };
    }
    const outcome = await send(asked, token);
    if (outcome !== 'unauthorized') return outcome;
  }
}

async function send({ path, body, headers }: ApiRequest, token: string | null): Promise<Outcome | 'unauthorized'> {
  try {
    const response = await request(path, token, {
      ...(body !== undefined && { method: 'POST', body }),
      headers: { ...headers },
    });
    if (response.status === 401) return 'unauthorized';
    if (!response.ok) return { kind: 'failed', ...(await errorOf(response)) };
    return { kind: 'done', answer: (await response.json()) as Answer };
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

/** Sends one request to the page's node. Rejects as `fetch` does. */
export function request(path: string, token: string | null, options: RequestInit = {}): Promise<Response> {
  const headers = new Headers(options.headers);
  // A header cannot hold other characters. Such a token is wrong, so the node may as well refuse a request without it.
  if (token !== null && /^[ -\u00ff]+$/.test(token)) headers.set('authorization', `Bearer ${token}`);
  return fetch(path, { signal: AbortSignal.timeout(answerTimeoutMs), ...options, headers });
}

async function errorOf(response: Response): Promise<ApiError> {
  const answer = (await response.json().catch(() => ({}))) as { error?: ApiError };
  const { code, message, problems }: ApiError = answer.error ?? {
    code: '',
    message: `the node answered with status ${response.status}`,
  };
  return { code, message: visibleLines(message), ...(problems && { problems }) };
}
