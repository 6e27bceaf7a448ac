import { type ComponentChild, type ComponentChildren, h } from 'preact';

/** Small pieces of markup that several views share. */

/** Draws the title of a view with `details` after it, and `actions` on the other side of the page. */
export const heading = (title: string, details: ComponentChildren, actions: ComponentChildren): ComponentChild =>
  h('div', { class: 'heading' }, h('div', null, h('h1', null, title), details), actions);

export const muted = (...children: ComponentChildren[]): ComponentChild => h('p', { class: 'muted' }, ...children);

/** Draws a button that looks like a link. */
export const quietButton = (label: string, onClick: () => void): ComponentChild =>
  h('button', { class: 'quiet', onClick }, label);

export const problemBox = (...children: ComponentChildren[]): ComponentChild =>
  h('div', { class: 'problem', role: 'alert' }, ...children);
