import { mapTexts, visibleText } from '../../lib/escape/terminal.ts';
import type { LiveView } from '../../load/result/progress.ts';
import type { Connection } from '../status.ts';
import { request } from './requests.ts';
import { savedToken } from './tab-storage.ts';

const pollMs = 1_000;
const answerTimeoutMs = 4_000;
/** One failed request may be a hiccup, which is no reason to leave the node. */
const failuresBeforeMove = 2;

export interface Follower {
  /** Asks at once, for instance after a change. */
  readonly refresh: () => Promise<void>;
}

/**
 * Asks the page's node for the live view every second, for as long as the page is open. While the node does not answer,
 * it also looks for another member that serves the page, and calls `onFound` with its origin. If the node wants a
 * token, it calls `onLocked` and pauses until there is another token or `refresh` is called: a node slows down an address
 * that keeps sending a wrong one.
 */
export function follow(
  onChange: (connection: Connection) => void,
  onFound: (origin: string, lostNode: string) => void,
  onLocked: (wasRefused: boolean) => void,
): Follower {
  let view: LiveView | null = null;
  let answeredAtMs = performance.now();
  let failures = 0;
  let refused: { readonly token: string | null } | null = null;
  const ask = async (): Promise<void> => {
    const token = savedToken();
    refused = null;
    try {
      const answer = await liveView(token);
      answeredAtMs = performance.now();
      failures = 0;
      if (answer === 'unauthorized') {
        refused = { token };
        return onLocked(token !== null);
      }
      view = answer;
      onChange({ view, lost: null });
    } catch (error) {
      const hasTriedOthers = ++failures > failuresBeforeMove;
      onChange({ view, lost: { forMs: performance.now() - answeredAtMs, why: reasonOf(error), hasTriedOthers } });
      if (view === null || failures < failuresBeforeMove) return;
      const origin = await servingOrigin(view);
      if (origin === null) return;
      onFound(origin, view.nodeId);
      // Another attempt would cancel the navigation that has just begun.
      await pause(answerTimeoutMs);
    }
  };
  // One request at a time, so that an older answer never replaces a newer one.
  let asking = Promise.resolve();
  const refresh = (): Promise<void> => (asking = asking.then(ask));
  const isPaused = (): boolean => refused?.token === savedToken();
  const poll = (): void => void Promise.all([isPaused() || refresh(), pause(pollMs)]).then(poll);
  poll();
  return { refresh };
}

const pause = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms));

async function liveView(token: string | null): Promise<LiveView | 'unauthorized'> {
  const response = await request('/live', token, { cache: 'no-store', signal: AbortSignal.timeout(answerTimeoutMs) });
  if (response.status === 401) return 'unauthorized';
  if (!response.ok) throw new Error(`it answers with status ${response.status}`);
  return mapTexts((await response.json()) as LiveView, visibleText);
}

function reasonOf(error: unknown): string {
  if (error instanceof TypeError) return 'it cannot be reached';
  if (error instanceof DOMException) return `it does not answer within ${answerTimeoutMs / 1_000} s`;
  return error instanceof Error ? error.message : String(error);
}

/** Returns the origin of a member's page, or null if it is unknown or no web address. */
export function originOf({ url }: LiveView['members'][number]): string | null {
  return url !== null && /^https?:\/\//.test(url) && URL.canParse(url) ? new URL(url).origin : null;
}

/** Prefers the members that were connected: the others may be cut off from the cluster. */
async function servingOrigin({ members }: LiveView): Promise<string | null> {
  for (const connected of [true, false]) {
    const origins = members.filter((member) => member.connected === connected).map(originOf);
    const found = await Promise.any(origins.filter((origin) => origin !== null).map(probe)).catch(() => null);
    if (found !== null) return found;
  }
  return null;
}

/**
 * Nodes refuse requests from the pages of other nodes, but an image may come from anywhere. It loads only from a node
 * that has the page and accepts its own address as the Host.
 */
function probe(origin: string): Promise<string> {
  return new Promise((resolve, reject) => {
    const image = new Image();
    const fail = (): void => reject(new Error(`${origin} does not serve the page`));
    image.addEventListener('load', () => resolve(origin));
    image.addEventListener('error', fail);
    setTimeout(fail, answerTimeoutMs);
    image.src = `${origin}/page/icon.svg?${Date.now()}`;
  });
}
