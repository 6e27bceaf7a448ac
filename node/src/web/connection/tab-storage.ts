import { orNull } from '../../lib/or-null.ts';
import { type Draft, type Handover, mayCarryToken, readDraft, readHandover, writeHandover } from './handover.ts';

/** Keeps the token and the draft for as long as the tab is open, and carries them to another node. */

const kept = new Map<string, string>();

function load(name: string): string | null {
  return kept.get(name) ?? orNull(() => sessionStorage.getItem(name));
}

function save(name: string, value: string): void {
  kept.set(name, value);
  try {
    sessionStorage.removeItem(name);
    sessionStorage.setItem(name, value);
  } catch {
    // The browser's storage is full or disabled, so the value lasts only until the page reloads.
  }
}

export const savedToken = (): string | null => load('token') || null;
export const saveToken = (token: string | null): void => save('token', token ?? '');
export const saveDraft = (draft: Draft): void => save('draft', JSON.stringify(draft));

/**
 * Reads the handover from the URL and `window.name`. It then clears both, because people copy links, and other sites
 * can read the name.
 */
export function arrive(): Handover {
  const handover = readHandover({ fragment: location.hash.slice(1), windowName: window.name });
  window.name = '';
  if (location.hash !== '') history.replaceState(null, '', location.pathname + location.search);
  if (handover.token !== null) saveToken(handover.token);
  return { ...handover, draft: handover.draft ?? readDraft(load('draft')) };
}

/** Opens the page of the node at `origin` in place of this one. */
export function moveTo(origin: string, from: string, draft: Draft): void {
  const token = mayCarryToken(location.origin, origin) ? savedToken() : null;
  const { fragment, windowName } = writeHandover(token, from, draft);
  window.name = windowName;
  location.replace(`${origin}/${location.search}#${fragment}`);
}
