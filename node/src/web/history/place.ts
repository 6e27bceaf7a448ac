import { type ComponentChild, type ComponentChildren, h } from 'preact';
import { useEffect, useState } from 'preact/hooks';

/** The view that the page shows. It is stored in the URL, so that links can be shared and the browser's back button works. */
export type Place =
  | { readonly view: 'current' }
  | { readonly view: 'history' }
  | { readonly view: 'run'; readonly run: string }
  | { readonly view: 'compare'; readonly before: string; readonly after: string };

function placeOf(search: string): Place {
  const { view, run, before, after } = Object.fromEntries(new URLSearchParams(search));
  if (view === 'run' && run) return { view, run };
  if (view === 'compare' && before && after) return { view, before, after };
  return { view: view === undefined ? 'current' : 'history' };
}

const addressOf = (place: Place): string =>
  place.view === 'current' ? '/' : `/?${new URLSearchParams(place).toString()}`;

export function usePlace(): Place {
  const [search, setSearch] = useState(location.search);
  useEffect(() => {
    const listener = (): void => setSearch(location.search);
    addEventListener('popstate', listener);
    return () => removeEventListener('popstate', listener);
  }, []);
  return placeOf(search);
}

export function goTo(place: Place): void {
  history.pushState(null, '', addressOf(place));
  dispatchEvent(new PopStateEvent('popstate'));
  scrollTo(0, 0);
}

interface LinkProps {
  readonly to: Place;
  readonly isCurrent?: boolean;
  readonly children?: ComponentChildren;
}

/** A link within the page. A click with a modifier key is left to the browser, for example to open a new tab. */
export function Link({ to, isCurrent, children }: LinkProps): ComponentChild {
  const onClick = (event: MouseEvent): void => {
    if (event.ctrlKey || event.metaKey || event.shiftKey || event.altKey) return;
    event.preventDefault();
    goTo(to);
  };
  return h('a', { href: addressOf(to), onClick, ...(isCurrent && { 'aria-current': 'page' as const }) }, children);
}
