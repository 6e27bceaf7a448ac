import { type ComponentChild, type ComponentChildren, Fragment, h } from 'preact';
import { useMemo } from 'preact/hooks';
import { type KeptRun, type RunList, trendsOf } from '../../load/comparisons.ts';
import { formatCounted, formatRate, formatRunTime } from '../../lib/text/format-number.ts';
import { dateText } from '../charts/plot-data.ts';
import type { Controls } from '../controls/controls.ts';
import { TableCard } from '../run/table.ts';
import { goTo, type HistoryPlace, Link, replacePlace } from './place.ts';
import { TrendChart } from './trend-chart.ts';
import { Pending, useFetched } from './use-fetched.ts';
import { badIfFailed, figure, tableOf, text } from '../../report/tables/table.ts';
import { labelledId } from '../../report/title.ts';
import { heading, muted } from '../parts.ts';
import { formatTime } from '../../report/content/figures.ts';
import { shareText } from '../../load/figures/undiluted.ts';

/** More charts would push the list off the screen. If the user chooses a plan, all its trends are shown. */
const maxTrends = 2;

interface HistoryViewProps {
  readonly place: HistoryPlace;
  readonly controls: Controls;
}

/** Lists the runs in the history, with the trends of their plans. The user can compare any two runs. */
export function HistoryView({ place, controls }: HistoryViewProps): ComponentChild {
  const loaded = useFetched<RunList>('/runs', controls, { keepsChanging: true });
  const all = loaded.body?.runs;
  // The address may name a plan whose runs are gone.
  const plan = all?.find((run) => run.plan === place.plan)?.plan ?? '';
  const chosenKeys = place.ticked?.split(' ') ?? [];
  const runs = useMemo(() => (all ?? []).filter((run) => plan === '' || run.plan === plan), [all, plan]);
  const trends = useMemo(() => trendsOf(runs), [runs]);
  if (loaded.body === null) return h(Pending, loaded);
  const plans = [...new Set(loaded.body.runs.map((run) => run.plan))].sort();
  // The newest run comes first, whichever one the user has ticked first.
  const [after, before] = runs.filter(({ key }) => chosenKeys.includes(key));
  // A third choice replaces the second, so that the user can compare one run with several others in turn.
  const choose = ({ key }: KeptRun): void => {
    const shown = chosenKeys.filter((each) => runs.some((run) => run.key === each));
    const keys = shown.includes(key) ? shown.filter((each) => each !== key) : [...shown.slice(0, 1), key];
    replacePlace({ ...place, ticked: keys.join(' ') });
  };
  const onChange = (event: Event): void => replacePlace({ ...place, plan: (event.target as HTMLSelectElement).value });
  const options = ['', ...plans].map((value) => h('option', { value }, value || 'All plans'));
  const filter = plans.length > 1 && h('select', { 'aria-label': 'Plan', value: plan, onChange }, options);
  const charts = trends
    .slice(0, plan === '' ? maxTrends : undefined)
    .map((trend) => h(TrendChart, { key: trend[0].series, trend }));
  return h(
    Fragment,
    null,
    heading('History', muted(introOf(runs.length)), filter),
    loaded.body.problems.map((problem) => h('div', { class: 'notice warning' }, problem)),
    charts.length > 0 && h('div', { class: 'halves' }, charts),
    h(Runs, { runs, chosenKeys, choose }),
    after && h('div', { class: 'card choice', role: 'status' }, choiceOf(after, before)),
  );
}

function choiceOf(after: KeptRun, before: KeptRun | undefined): ComponentChildren {
  if (before === undefined) return `Choose a second run to compare with ${labelledId(after)}`;
  const onClick = (): void => goTo({ view: 'compare', before: before.key, after: after.key });
  return [`${labelledId(before)} and ${labelledId(after)}`, h('button', { class: 'primary', onClick }, 'Compare')];
}

function introOf(count: number): string {
  if (count === 0) return 'The history is empty. Each run appears here when it has ended.';
  return `${formatCounted(count, 'run')}, the newest first.${count > 1 ? ' Choose two to compare them.' : ''}`;
}

interface RunsProps {
  readonly runs: readonly KeptRun[];
  readonly chosenKeys: readonly string[];
  readonly choose: (run: KeptRun) => void;
}

function Runs({ runs, chosenKeys, choose }: RunsProps): ComponentChild {
  const started = (run: KeptRun, date: string): ComponentChild => {
    const box = { type: 'checkbox', 'aria-label': `Compare ${run.id}`, checked: chosenKeys.includes(run.key) } as const;
    const link = h(Link, { to: { view: 'run', run: run.key } }, date);
    const name = h('div', null, link, h('small', null, labelledId(run)));
    return h('div', { class: 'pick' }, h('input', { ...box, onChange: () => choose(run) }), name);
  };
  const outcome = ({ headline }: KeptRun): ComponentChildren => [
    h('span', { class: `status ${headline.tone}` }, headline.outcome),
    headline.tone !== 'good' && h('small', null, headline.reason),
  ];
  const times = ['p50', 'p95', 'p99'] as const;
  const table = tableOf('Runs', runs, [
    text('Started', (run) => dateText(run.at), { id: 'started', isUnbroken: true }),
    text('Plan', (run) => run.plan, { id: 'name' }),
    text('Outcome', (run) => run.headline.outcome, { id: 'outcome' }),
    ...times.map((name) => figure<KeptRun>(name, (run) => formatTime(run.response, name))),
    figure('Failed', (run) => shareText(run.undiluted ?? run), { tone: badIfFailed }),
    figure('Requests/s', (run) => formatRate(run.requestsPerSecond)),
    figure('Duration', (run) => formatRunTime(run.durationMs)),
  ]);
  const plan = (run: KeptRun): ComponentChildren => [run.plan, h('small', null, run.load)];
  return h(TableCard<KeptRun>, { table, draw: { started, name: plan, outcome } });
}
