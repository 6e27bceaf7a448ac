import { visibleLines } from '../../lib/escape/terminal.ts';
import type { PlanProblem } from '../../load/plan/plan.ts';
import { savedToken, saveToken } from './tab-storage.ts';

/** Longer than a node waits for a leader and for missing members. */
const responseTimeoutMs = 60_000;

export interface ApiRequest {
  readonly path: string;
  /** With a body, the request is a POST. */
  readonly body?: string | FormData;
  readonly headers?: Readonly<Record<string, string>>;
}

/** The fields that the page reads from the API's responses. Each route returns only some of them. */
interface ResponseBody {
  readonly run_id?: string;
  readonly plan?: string;
  readonly warnings?: readonly string[];
}

/** A request is `cancelled` if it needs the token and the user did not enter it. */
export type Outcome =
  | { readonly kind: 'done'; readonly body: ResponseBody }
  | { readonly kind: 'cancelled' }
  | ({ readonly kind: 'failed' } & ApiError);

interface ApiError {
  readonly code: string;
  readonly message: string;
  /** The problems of an invalid plan. Their texts are not escaped, and may contain control characters. */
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
export async function call({ path, body, headers }: ApiRequest, askForToken: AskForToken): Promise<Outcome> {
  try {
    const options = { ...(body !== undefined && { method: 'POST', body }), headers: { ...headers } };
    const response = await requestWithToken(path, options, askForToken);
    if (response === null) return { kind: 'cancelled' };
    if (!response.ok) return { kind: 'failed', ...(await errorOf(response)) };
    return { kind: 'done', body: (await response.json()) as ResponseBody };
  } catch {
    const message = 'The node did not respond, so the request may or may not have arrived. It is safe to try again.';
    return { kind: 'failed', code: '', message };
  }
}

/** Downloads a file from the page's node, and asks for the token as `call` does. Resolves with the file or an error message. */
export async function download(path: string, askForToken: AskForToken): Promise<Blob | string> {
  try {
    const response = await requestWithToken(path, {}, askForToken);
    if (response === null) return 'it needs the API token';
    return response.ok ? await response.blob() : (await errorOf(response)).message;
  } catch {
    return 'the node did not respond';
  }
}

/** Repeats a request until the node accepts the token. Resolves with null if the user enters none. */
async function requestWithToken(
  path: string,
  options: RequestInit,
  askForToken: AskForToken,
): Promise<Response | null> {
  for (let token = savedToken(); ; saveToken(token)) {
    const response = await request(path, token, options);
    if (response.status !== 401) return response;
    token = await askForToken(token !== null);
    if (token === null) return null;
  }
}

/** Sends one request to the page's node. Rejects as `fetch` does, also if the node is silent for `silenceMs`. */
export async function request(
  path: string,
  token: string | null,
  options: RequestInit = {},
  silenceMs = responseTimeoutMs,
): Promise<Response> {
  const headers = new Headers(options.headers);
  // A header cannot hold other characters. A token that has them is wrong anyway, so the request goes without it.
  if (token !== null && /^[ -\u00ff]+$/.test(token)) headers.set('authorization', `Bearer ${token}`);
  const stalled = new AbortController();
  let timer: ReturnType<typeof setTimeout> | undefined;
  const refresh = (): void => {
    clearTimeout(timer);
    timer = setTimeout(() => stalled.abort(), silenceMs);
  };
  // `fetch` does not show how an upload of files advances, but the node ends one that stalls.
  if (!(options.body instanceof FormData)) refresh();
  try {
    const response = await fetch(path, { ...options, headers, signal: stalled.signal });
    const watch = new TransformStream<Uint8Array, Uint8Array>({
      start: refresh,
      transform(chunk, output) {
        refresh();
        output.enqueue(chunk);
      },
    });
    return new Response(await new Response(response.body?.pipeThrough(watch)).arrayBuffer(), response);
  } finally {
    clearTimeout(timer);
  }
}

async function errorOf(response: Response): Promise<ApiError> {
  const body = (await response.json().catch(() => ({}))) as { error?: ApiError };
  const { code, message, problems }: ApiError = body.error ?? {
    code: '',
    message: `the node responded with status ${response.status}`,
  };
  return { code, message: visibleLines(message), ...(problems && { problems }) };
}
