import { type ComponentChild, type ComponentChildren, createContext, type FunctionComponent, h } from 'preact';
import { useContext, useEffect, useLayoutEffect, useState } from 'preact/hooks';

/** Small pieces of markup that several views share. */

/** Takes the words with which the view names the browser's tab. */
export const NameTab = createContext<(words: string) => void>(() => undefined);

function Title({ title, outcome }: { readonly title: string; readonly outcome: string | undefined }): ComponentChild {
  const nameTab = useContext(NameTab);
  useLayoutEffect(() => {
    nameTab(outcome === undefined ? title : `${outcome} · ${title}`);
    return () => nameTab('');
  }, [title, outcome]);
  return h('h1', { tabindex: -1 }, title);
}

/** Draws the title of a view with `details` after it, and `actions` on the other side. The tab also shows `outcome`. */
export const heading = (
  title: string,
  details: ComponentChildren,
  actions: ComponentChildren,
  outcome?: string,
): ComponentChild => h('div', { class: 'heading' }, h('div', null, h(Title, { title, outcome }), details), actions);

export const card = (title: string, ...children: ComponentChildren[]): ComponentChild =>
  h('section', { class: 'card', 'aria-label': title }, h('div', { class: 'title' }, h('h2', null, title)), ...children);

export const muted = (...children: ComponentChildren[]): ComponentChild => h('p', { class: 'muted' }, ...children);

/** Draws a button that looks like a link. */
export const quietButton = (label: string, onClick: () => void): ComponentChild =>
  h('button', { class: 'quiet', onClick }, label);

export const problemBox = (...children: ComponentChildren[]): ComponentChild =>
  h('div', { class: 'problem', role: 'alert' }, ...children);

/** Returns a component that loads its code when it first appears. */
export function onDemand<Props extends object>(
  name: string,
  load: () => Promise<FunctionComponent<Props>>,
): FunctionComponent<Props> {
  return (props) => {
    const [loaded, setLoaded] = useState<{ readonly component: FunctionComponent<Props> } | 'failed' | null>(null);
    useEffect(
      () =>
        void load().then(
          (component) => setLoaded({ component }),
          () => setLoaded('failed'),
        ),
      [],
    );
    if (loaded === 'failed') return problemBox(`${name} did not load. Reload the page.`);
    return loaded && h(loaded.component, props);
  };
}
