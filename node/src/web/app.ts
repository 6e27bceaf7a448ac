import { type ComponentChild, Fragment, h } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import type { LiveView } from '../load/result/progress.ts';
import { Banner, Notices } from './alerts.ts';
import { follow } from './connection/follow.ts';
import { type Draft, emptyDraft, type Handover } from './connection/handover.ts';
import { type AskForToken, call, download } from './connection/requests.ts';
import { moveTo, saveDraft, saveToken } from './connection/tab-storage.ts';
import type { Controls } from './controls/controls.ts';
import { TokenDialog, type TokenQuestion } from './controls/dialogs.ts';
import { PlanForm } from './controls/plan-form.ts';
import type { HistoryPageProps } from './history/history-page.ts';
import { Link, type Place, usePlace } from './history/place.ts';
import { RunView } from './run/run-view.ts';
import { Nodes } from './run/sections.ts';
import { alertOf, type Connection, isOutOfDate } from './status.ts';
import { NameTab, onDemand } from './parts.ts';

/** The whole page. */
export function App({ arrival }: { readonly arrival: Handover }): ComponentChild {
  const [connection, setConnection] = useState<Connection>({ view: null, lost: null });
  const [draft, setDraft] = useState(arrival.draft ?? emptyDraft);
  const [question, setQuestion] = useState<TokenQuestion | null>(null);
  const [notes, setNotes] = useState<{ runId: string; texts: readonly string[] } | null>(null);
  const [tabName, nameTab] = useState('');
  const latestDraft = useRef(draft);
  const edit = (change: Partial<Draft>): void => {
    const before = latestDraft.current;
    const isSameText = change.planText === undefined || change.planText === before.planText;
    setDraft((latestDraft.current = { ...before, copyOf: isSameText ? before.copyOf : undefined, ...change }));
  };
  /** Set while the node refuses to serve `/live` without the API token. */
  const [lock, setLock] = useState<{ wasRefused: boolean; isAsking: boolean } | null>(null);
  const [follower] = useState(() =>
    follow(
      (changed) => {
        // The copy of an earlier run's plan would send load to that run's target.
        const { copyOf } = latestDraft.current;
        if (copyOf !== undefined && changed.view !== null && copyOf !== changed.view.run?.progress.runId)
          edit(emptyDraft);
        setConnection(changed);
        setLock(null);
      },
      (to, from) => moveTo(to, from, latestDraft.current),
      (wasRefused) => {
        setConnection({ view: null, lost: null });
        setLock({ wasRefused, isAsking: true });
      },
    ),
  );
  const place = usePlace();
  const isCurrent = place.view === 'current';
  const { view } = connection;
  const isStale = isCurrent && isOutOfDate(connection);
  const alert = alertOf(connection);
  const title = [alert?.title, tabName, 'tutti'].filter(Boolean).join(' · ');
  const isEditing = draft.form === 'plan' && Boolean(view?.run);

  useEffect(() => saveDraft(draft), [draft]);
  useEffect(() => void (document.title = title), [title]);

  const askForToken: AskForToken = (wasRefused) =>
    new Promise<string | null>((answer) => setQuestion({ wasRefused, answer })).finally(() => {
      setQuestion(null);
      // The live view may have been refused meanwhile, and one answer serves both.
      setLock((locked) => locked && { ...locked, isAsking: false });
    });
  const unlock = (token: string | null): void => {
    setLock({ wasRefused: false, isAsking: false });
    if (token === null) return;
    saveToken(token);
    void follower.refresh();
  };
  const shownQuestion = question ?? (lock?.isAsking === true ? { wasRefused: lock.wasRefused, answer: unlock } : null);
  const askAgain = (): void => setLock({ wasRefused: false, isAsking: true });
  const enter = h('button', { class: 'primary', onClick: askAgain }, 'Enter the token');
  const controls: Controls = {
    draft,
    isConnected: connection.lost === null,
    edit,
    call: (request, { mayAsk } = { mayAsk: true }) => call(request, mayAsk ? askForToken : () => Promise.resolve(null)),
    download: (path) => download(path, askForToken),
    note: (runId, texts) => setNotes({ runId, texts }),
    refresh: follower.refresh,
  };

  return h(
    Fragment,
    null,
    h(
      'header',
      { class: 'bar' },
      h('span', { class: 'brand' }, h('img', { src: '/page/icon.svg', alt: '', width: 22, height: 22 }), 'tutti'),
      h(
        'nav',
        null,
        h(
          Link,
          { to: { view: 'current' }, isCurrent: isCurrent && !isEditing, onGo: () => edit({ form: null }) },
          'Current run',
        ),
        h(Link, { to: { view: 'history' }, isCurrent: !isCurrent }, 'History'),
      ),
      h('span', { class: `status ${toneOf(connection)}` }, lock === null ? statusOf(connection) : 'Needs the token'),
    ),
    h(
      'main',
      { class: isStale ? 'stale' : '' },
      h(Banner, { alert }),
      lock &&
        h('p', { class: 'notice' }, h('span', null, 'You need the API token to see the runs of this node.'), enter),
      view &&
        h(Notices, {
          arrival,
          view,
          notes: notes?.runId === view.run?.progress.runId ? (notes?.texts ?? []) : [],
          onDismissNotes: () => setNotes(null),
        }),
      view && h(NameTab.Provider, { value: nameTab }, h(Content, { view, controls, isStale, place })),
    ),
    shownQuestion && h(TokenDialog, shownQuestion),
  );
}

interface ContentProps {
  readonly view: LiveView;
  readonly controls: Controls;
  readonly isStale: boolean;
  readonly place: Place;
}

function Content({ view, controls, isStale, place }: ContentProps): ComponentChild {
  if (place.view !== 'current') return h(History, { place, controls });
  const { run } = view;
  if (run !== null && controls.draft.form !== 'plan')
    return h(RunView, { key: run.progress.runId, view, run, controls, isStale });
  return h(Fragment, null, h(PlanForm, { view, controls }), run === null && h(Nodes, { view }));
}

const History = onDemand<HistoryPageProps>(
  'The history',
  async () => (await import('./history/history-page.ts')).HistoryPage,
);

function statusOf({ view, lost }: Connection): string {
  if (lost !== null) return 'Not connected';
  if (view === null) return 'Connecting';
  if (view.isStandalone) return 'One machine';
  const connected = `${view.members.filter((member) => member.connected).length} of ${view.members.length} connected`;
  return `Node ${view.nodeId} · ${view.leaderId === null ? 'no leader' : `leader ${view.leaderId}`} · ${connected}`;
}

function toneOf({ view, lost }: Connection): string {
  if (lost !== null) return 'bad';
  if (view === null) return '';
  if (view.leaderId === null && !view.isStandalone) return 'bad';
  return view.members.every((member) => member.connected) ? 'good' : 'warning';
}
