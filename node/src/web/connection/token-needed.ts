import { type ComponentChild, h } from 'preact';

/** Stands in place of the page's content while the node shows nothing without its token. */
export function TokenNeeded({ onEnter }: { readonly onEnter: () => void }): ComponentChild {
  return h(
    'p',
    { class: 'notice' },
    h('span', null, 'You need the API token to see the runs of this node.'),
    h('button', { class: 'primary', onClick: onEnter }, 'Enter the token'),
  );
}
