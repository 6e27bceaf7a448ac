import { mapTexts, visibleText } from '../../lib/escape/terminal.ts';
import type { LiveView } from '../../load/result/progress.ts';
import type { Connection } from '../status.ts';
import { request } from './requests.ts';
import { savedToken } from './tab-storage.ts';

const pollMs = 1_000;
const responseTimeoutMs = 4_000;
/** One failed request may be transient, and is no reason to leave the node. */
const failuresBeforeMove = 2;

export interface Follower {
  /** Fetches the live view immediately, for example after a change. */
  readonly refresh: () => Promise<void>;
}

/**
 * Polls the page's node for the live view every second. While the node does not respond, it also looks for another
 * member that serves the page, and calls `onFound` with that member's origin. If the node requires a token, it calls
 * `onLocked` and pauses until the token changes or `refresh` is called, because a node throttles an address that keeps
 * sending a wrong token.
 */
export function follow(
  onChange: (connection: Connection) => void,
  onFound: (origin: string, lostNode: string) => void,
  onLocked: (wasRefused: boolean) => void,
): Follower {
  let view: LiveView | null = null;
  let respondedAtMs = performance.now();
  let failures = 0;
  let refused: { readonly token: string | null } | null = null;
  const ask = async (): Promise<void> => {
    const token = savedToken();
    refused = null;
    try {
      const fetched = await liveView(token);
      respondedAtMs = performance.now();
      failures = 0;
      if (fetched === 'unauthorized') {
        refused = { token };
        return onLocked(token !== null);
      }
      view = fetched;
      onChange({ view, lost: null });
    } catch (error) {
      const hasTriedOthers = ++failures > failuresBeforeMove;
      onChange({ view, lost: { forMs: performance.now() - respondedAtMs, why: reasonOf(error), hasTriedOthers } });
      if (view === null || failures < failuresBeforeMove) return;
      const origin = await servingOrigin(view);
      if (origin === null) return;
      onFound(origin, view.nodeId);
      // Another attempt would cancel the navigation that has just begun.
      await pause(responseTimeoutMs);
    }
  };
  // Requests are sent one at a time, so that an older response never replaces a newer response.
  let asking = Promise.resolve();
  const refresh = (): Promise<void> => (asking = asking.then(ask));
  const isPaused = (): boolean => refused?.token === savedToken();
  const poll = (): void => void Promise.all([isPaused() || refresh(), pause(pollMs)]).then(poll);
  poll();
  return { refresh };
}

const pause = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms));

async function liveView(token: string | null): Promise<LiveView | 'unauthorized'> {
  const response = await request('/live', token, { cache: 'no-store' }, responseTimeoutMs);
  if (response.status === 401) return 'unauthorized';
  if (!response.ok) throw new Error(`it responds with status ${response.status}`);
  return mapTexts((await response.json()) as LiveView, visibleText);
}

function reasonOf(error: unknown): string {
  if (error instanceof TypeError) return 'it cannot be reached';
  if (error instanceof DOMException) return `it does not respond within ${responseTimeoutMs / 1_000} s`;
  return error instanceof Error ? error.message : String(error);
}

/** Returns the origin of a member's page, or null if its URL is unknown or not an HTTP URL. */
export function originOf({ url }: LiveView['members'][number]): string | null {
  return url !== null && /^https?:\/\//.test(url) && URL.canParse(url) ? new URL(url).origin : null;
}

/** Finds a member that serves the page. It prefers connected members, because the others may be cut off. */
async function servingOrigin({ members }: LiveView): Promise<string | null> {
  for (const connected of [true, false]) {
    const origins = members.filter((member) => member.connected === connected).map(originOf);
    const found = await Promise.any(origins.filter((origin) => origin !== null).map(probe)).catch(() => null);
    if (found !== null) return found;
  }
  return null;
}

/**
 * Checks a node by loading its icon, because nodes refuse cross-origin requests but allow images. The icon loads only
 * if the node serves the page and accepts this address in the Host header.
 */
function probe(origin: string): Promise<string> {
  return new Promise((resolve, reject) => {
    const image = new Image();
    const fail = (): void => reject(new Error(`${origin} does not serve the page`));
    image.addEventListener('load', () => resolve(origin));
    image.addEventListener('error', fail);
    setTimeout(fail, responseTimeoutMs);
    image.src = `${origin}/page/icon.svg?${Date.now()}`;
  });
}
