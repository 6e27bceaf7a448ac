import { type ComponentChild, h } from 'preact';
import { useState } from 'preact/hooks';
import { visibleText } from '../lib/escape/terminal.ts';
import type { LiveView } from '../load/result/progress.ts';
import type { Handover } from './connection/handover.ts';
import type { Alert } from './status.ts';
import { quietButton } from './parts.ts';

/** Shows an alert that stays visible when the page scrolls. */
export function Banner({ alert }: { readonly alert: Alert | null }): ComponentChild {
  if (alert === null) return null;
  const { title, detail } = alert;
  return h('p', { key: title, class: 'alert' }, h('strong', { role: 'alert' }, title), ' ', h('span', null, detail));
}

interface NoticesProps {
  readonly arrival: Handover;
  readonly view: LiveView;
  /** For example, the warnings about the plan that the user has just started. */
  readonly notes: readonly string[];
  readonly onDismissNotes: () => void;
}

/** Shows a notice if the page has moved here from another node, the notes, and the problems of the cluster. */
export function Notices({ arrival, view, notes, onDismissNotes }: NoticesProps): ComponentChild {
  const [isDismissed, setDismissed] = useState(false);
  const dismiss = (): void => setDismissed(true);
  const { from, leftBehind } = arrival;
  const left =
    leftBehind.length === 0
      ? ''
      : ` The browser could not carry everything over. Enter these again: ${leftBehind.join(', ')}.`;
  const moved = h(
    'span',
    null,
    visibleText(`Node ${from} stopped responding, so this page moved to node ${view.nodeId}.${left}`),
  );
  // Once the run is shown, it lists its warnings itself.
  const isListed = (note: string): boolean => view.run?.report.warnings?.some((each) => note.endsWith(each)) ?? false;
  const paragraphs = notes.filter((note) => !isListed(note)).map((note) => h('p', null, note));
  return h(
    'div',
    { class: 'notices', role: 'status' },
    from !== null && !isDismissed && h('p', { class: 'notice' }, moved, quietButton('Dismiss', dismiss)),
    paragraphs.length > 0 &&
      h('div', { class: 'notice warning' }, h('div', null, paragraphs), quietButton('Dismiss', onDismissNotes)),
    view.problems.map((problem) => h('p', { class: 'notice warning' }, problem)),
  );
}
