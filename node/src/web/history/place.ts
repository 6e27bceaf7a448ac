import { type ComponentChild, type ComponentChildren, h } from 'preact';
import { useEffect, useState } from 'preact/hooks';

/** The view that the page shows. It is stored in the URL, so that links can be shared and the browser's back button works. */
export type Place =
  | { readonly view: 'current' }
  | HistoryPlace
  | { readonly view: 'run'; readonly run: string }
  | { readonly view: 'compare'; readonly before: string; readonly after: string };

/** The list of runs, with the plan that it is limited to, and the keys of the ticked runs with spaces between them. */
export type HistoryPlace = { readonly view: 'history'; readonly plan?: string; readonly ticked?: string };

function placeOf(search: string): Place {
  const { view, run, before, after, plan = '', ticked = '' } = Object.fromEntries(new URLSearchParams(search));
  if (view === 'run' && run) return { view, run };
  if (view === 'compare' && before && after) return { view, before, after };
  return view === undefined ? { view: 'current' } : { view: 'history', plan, ticked };
}

const addressOf = (place: Place): string =>
  place.view === 'current'
    ? '/'
    : `/?${new URLSearchParams(Object.entries(place).filter(([, value]) => value !== '')).toString()}`;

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
  if (addressOf(place) !== location.pathname + location.search) history.pushState(null, '');
  replacePlace(place);
  scrollTo(0, 0);
}

/** Changes the view without adding a step for the back button. */
export function replacePlace(place: Place): void {
  history.replaceState(null, '', addressOf(place));
  dispatchEvent(new PopStateEvent('popstate'));
}

interface LinkProps {
  readonly to: Place;
  readonly isCurrent?: boolean;
  readonly onGo?: () => void;
  readonly children?: ComponentChildren;
}

/** A link within the page. A click with a modifier key is left to the browser, for example to open a new tab. */
export function Link({ to, isCurrent, onGo, children }: LinkProps): ComponentChild {
  const onClick = (event: MouseEvent): void => {
    if (event.ctrlKey || event.metaKey || event.shiftKey || event.altKey) return;
    event.preventDefault();
    onGo?.();
    goTo(to);
  };
  return h('a', { href: addressOf(to), onClick, ...(isCurrent && { 'aria-current': 'page' as const }) }, children);
}
