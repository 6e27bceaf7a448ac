import { type ComponentChild, h } from 'preact';
import { useState } from 'preact/hooks';
import { visibleText } from '../lib/escape/terminal.ts';
import type { LiveView } from '../load/results/progress.ts';
import { formatCounted, formatRunTime } from '../load/results/text/format.ts';
import type { Connection } from './connection/follow.ts';
import type { Handover } from './connection/handover.ts';

/** Something that nobody may miss. Screen readers announce only the title, because the detail changes every second. */
export interface Alert {
  readonly title: string;
  readonly detail: string;
}

const seconds = (ms: number): string => formatRunTime(Math.round(ms / 1_000) * 1_000).replace('.0', '');

/** Returns what is wrong right now, the worst first. */
export function alertsOf({ view, lost }: Connection): readonly Alert[] {
  if (lost !== null) return [lostAlert(view, lost)];
  if (view === null) return [];
  const alerts: Alert[] = [];
  if (view.leaderId === null && !view.isStandalone) {
    alerts.push({
      title: 'The cluster has no leader',
      detail: `Until a majority of the nodes elects one, no new load is sent, and the figures of node ${view.nodeId} may be out of date.`,
    });
  }
  const recent = view.run?.progress.recent;
  if (recent !== undefined && recent.silentMs > 0) {
    const waiting = `${formatCounted(recent.waiting, 'request')} ${recent.waiting === 1 ? 'is' : 'are'} waiting`;
    alerts.push({
      title: 'The target is not answering',
      detail: `No response for ${seconds(recent.silentMs)}; ${waiting}.`,
    });
  }
  return alerts;
}

function lostAlert(view: LiveView | null, { forMs, why, hasTriedOthers }: NonNullable<Connection['lost']>): Alert {
  if (view === null) return { title: 'No connection to the node', detail: `The page keeps trying, but ${why}.` };
  const age = `The figures below are ${seconds(forMs)} old.`;
  if (view.isStandalone) {
    return { title: 'Lost the connection to tutti run', detail: `It may have ended: see its terminal. ${age}` };
  }
  const search = hasTriedOthers ? 'No other node answers; the page keeps trying all.' : 'Looking for another node.';
  return {
    title: `Lost the connection to node ${view.nodeId}`,
    detail: `${why.replace('it', 'It')}. ${search} ${age}`,
  };
}

/** Stays in view when the page scrolls. */
export function Alerts({ alerts }: { readonly alerts: readonly Alert[] }): ComponentChild {
  return h(
    'div',
    { class: 'alerts' },
    alerts.map(({ title, detail }) =>
      h('p', { key: title, class: 'alert' }, h('strong', { role: 'alert' }, title), ' ', h('span', null, detail)),
    ),
  );
}

/** Says that the page has moved here, and what the cluster reports as problems. */
export function Notices({ arrival, view }: { readonly arrival: Handover; readonly view: LiveView }): ComponentChild {
  const [isDismissed, setDismissed] = useState(false);
  const { from, leftBehind } = arrival;
  const left =
    leftBehind.length === 0
      ? ''
      : ` This browser did not let it bring everything along, so enter again: ${leftBehind.join(', ')}.`;
  return h(
    'div',
    { class: 'notices', role: 'status' },
    from !== null &&
      !isDismissed &&
      h(
        'p',
        { class: 'notice' },
        h(
          'span',
          null,
          visibleText(`Node ${from} stopped answering, so this page moved to node ${view.nodeId}.${left}`),
        ),
        h('button', { class: 'quiet', onClick: () => setDismissed(true) }, 'Dismiss'),
      ),
    view.problems.map((problem) => h('p', { class: 'notice warning' }, problem)),
  );
}
