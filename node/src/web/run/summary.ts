import { type ComponentChild, type ComponentChildren, h } from 'preact';
import { eventsOf, type Headline, headlineOf, headlineText, overviewOf, timeNotes } from '../../load/judgement.ts';
import { actualLoadText, loadText } from '../../load/figures/run.ts';
import { failedLabel, shareText, worstFailures } from '../../load/figures/undiluted.ts';
import { caveatOf, describeActual, isFlattered, listedThresholds, outcomeOf } from '../../load/figures/thresholds.ts';
import type { LiveRun, RecentFigures } from '../../load/result/progress.ts';
import type { RunReport, ThresholdReport } from '../../load/result/schema/report.ts';
import {
  capitalized,
  clockTime,
  formatCount,
  formatCounted,
  formatRate,
  formatRunTime,
} from '../../lib/text/format-number.ts';
import { dateText } from '../charts/plot-data.ts';
import { eventTone } from '../../report/event-names.ts';
import type { ShownRun } from '../status.ts';
import { perSecond } from '../../report/series.ts';
import { card, heading, muted } from '../parts.ts';
import { labelledId, profileText, titleOf } from '../../report/title.ts';
import { httpVersionsText } from '../../report/kinds/request.ts';
import { formatTime } from '../../report/content/figures.ts';

/** The top of a run's page: its verdict and key figures, and also its list of events. */

/** Draws the title of a run, with its state and its facts. A run from the history has no `live`. */
export function runHeading(report: RunReport, live: LiveRun | null, actions: ComponentChildren): ComponentChild {
  const { run, totals } = report;
  const standby = live?.progress.standbyPerSecond;
  const facts = [
    profileText(run),
    live && run.ended === null ? loadText(live) : actualLoadText(report),
    run.target !== undefined && `target ${run.target}`,
    totals.httpVersions && httpVersionsText(totals.httpVersions),
    run.ended !== null && formatRunTime(run.durationMs),
    standby !== undefined && `standby load of ${formatRate(standby)}/s`,
    run.startedAt !== null && `started ${dateText(run.startedAt)}`,
    run.tenant !== null && `tenant ${run.tenant}`,
    labelledId(run),
  ];
  const state = run.ended === 'stopped' ? 'stopped' : (live?.progress ?? run).state;
  const badge = h('span', { class: `state ${state}`, role: 'status' }, state);
  const details = [badge, muted(facts.filter(Boolean).join(' · '))];
  return heading(titleOf(report), details, actions, headlineOf(report).outcome);
}

function toneOf(threshold: ThresholdReport): string {
  const { passed } = threshold;
  if (isFlattered(threshold)) return 'warning';
  return passed === null ? '' : passed ? 'good' : 'bad';
}

/** A longer list scrolls, and begins with the failures. */
const maxThresholdsAtOnce = 10;

export function Thresholds({ report }: { readonly report: RunReport }): ComponentChild {
  const all = listedThresholds(report);
  if (all.length === 0) return null;
  const isLong = all.length > maxThresholdsAtOnce;
  const ordered = isLong ? all.toSorted((a, b) => Number(b.passed === false) - Number(a.passed === false)) : all;
  const thresholds = ordered.map((threshold) =>
    h(
      'li',
      null,
      h('span', { class: `status ${toneOf(threshold)}` }, capitalized(outcomeOf(threshold).toLowerCase())),
      h('span', null, threshold.text, h('small', null, caveatOf(threshold))),
      h('b', null, threshold.isSkipped ? 'no baseline' : describeActual(threshold)),
    ),
  );
  return card('Thresholds', h('ul', { class: 'thresholds', ...(isLong && { tabindex: 0 }) }, thresholds));
}

const sentences = (tag: 'p' | 'li', texts: readonly string[]): ComponentChildren =>
  texts.map((text) => h(tag, null, `${capitalized(text)}.`));

/** Says what failed, why, and whether the measurement can be trusted. The other findings are folded. */
export function Verdict({ report }: { readonly report: RunReport }): ComponentChild {
  const { headline, why, trust, details } = overviewOf(report);
  const list = (texts: readonly string[]): ComponentChild =>
    texts.length > 0 && h('ul', { class: 'reasons' }, sentences('li', texts));
  const part = (label: string, ...content: ComponentChildren[]): ComponentChildren => [
    h('dt', null, label),
    h('dd', null, content),
  ];
  const measurement = part('Measurement', h('strong', null, trust.answer), ` ${trust.verdict}.`, list(trust.reasons));
  const summary = h('summary', null, formatCounted(details.length, 'more detail'));
  return verdictCard(headline, [
    h('dl', null, why.length > 0 && part('Why', sentences('p', why)), measurement),
    details.length > 0 && h('details', null, summary, list(details)),
  ]);
}

/** Draws the headline of a run or a comparison, with an explanation below it. */
export function verdictCard(headline: Headline, explanation: ComponentChildren): ComponentChild {
  return h(
    'section',
    { class: `card verdict ${headline.tone}`, 'aria-label': 'Outcome' },
    h('h2', null, headlineText(headline)),
    sentences('p', headline.notes),
    explanation,
  );
}

interface Figure {
  readonly name: string;
  readonly value: string;
  readonly below: string;
  readonly isBad?: boolean;
}

/** Shows the last seconds beside the whole run while the run is in progress, and afterwards only the whole run. */
export function Figures({ run, isStale }: { readonly run: ShownRun; readonly isStale: boolean }): ComponentChild {
  const { report } = run;
  const { recent } = run.progress;
  const figures = recent === undefined ? wholeFigures(report) : recentFigures(recent, report);
  const tiles = figures.map(({ name, value, below, isBad }) => {
    const main = h('dd', { class: isBad ? 'value bad' : 'value' }, value);
    return h('div', null, h('dt', null, name), main, h('dd', { class: 'muted' }, below));
  });
  return h(
    'section',
    { 'aria-label': 'Figures' },
    h('h2', { class: 'caption' }, captionOf(recent, isStale)),
    h('dl', { class: 'card figures' }, tiles),
    timeNotes(report).map((note) => h('small', { class: 'remark' }, note)),
  );
}

function captionOf(recent: RecentFigures | undefined, isStale: boolean): string {
  if (recent === undefined) return isStale ? 'Out of date' : 'Whole run';
  if (isStale) return `Out of date: ${clockTime(recent.fromMs)} to ${clockTime(recent.toMs)}`;
  return `Last ${Math.round((recent.toMs - recent.fromMs) / 1_000)} s`;
}

function recentFigures(recent: RecentFigures, { totals, books }: RunReport): readonly Figure[] {
  const [now, whole] = [worstFailures(recent), worstFailures(totals)];
  // `recent.inFlight` is from the last second that all nodes have reported, so it would not add up with the totals.
  const open = books.fired - books.answered - books.failed;
  const isSilent = recent.silentMs > 0;
  const time = (name: 'p50' | 'p99'): Figure => ({
    name: `Response ${name}`,
    value: formatTime(recent.response, name),
    below: `${formatTime(totals.response, name)} whole run`,
  });
  return [
    {
      name: 'Iterations started',
      value: `${formatRate(perSecond(recent.started, recent))}/s`,
      below: `${formatCount(books.fired)} whole run, ${formatCount(open)} not ended${books.dropped > 0 ? `, ${formatCount(books.dropped)} dropped` : ''}`,
      isBad: recent.dropped > 0,
    },
    {
      name: totals.only ? 'Steps ended' : 'Requests ended',
      value: `${formatRate(perSecond(recent.requests, recent))}/s`,
      below: `${formatCount(totals.requests)} whole run`,
      isBad: isSilent,
    },
    {
      name: 'Requests waiting',
      value: formatCount(recent.waiting),
      below: 'for a response',
      isBad: isSilent,
    },
    time('p50'),
    time('p99'),
    {
      name: failedLabel(now),
      value: now.attempts === 0 ? '-' : shareText(now),
      below: `${shareText(whole)}${whole.only && whole.only !== now.only ? ` of ${whole.only},` : ''} whole run`,
      isBad: recent.failed > 0,
    },
  ];
}

function wholeFigures({ totals, books }: RunReport): readonly Figure[] {
  const { response } = totals;
  const failures = worstFailures(totals);
  const time = (name: 'p50' | 'p95' | 'p99', other: 'mean' | 'p90' | 'max'): Figure => ({
    name: `Response ${name}`,
    value: formatTime(response, name),
    below: response.count === 0 ? 'no responses' : `${other} ${formatTime(response, other)}`,
  });
  return [
    {
      name: 'Iterations started',
      value: formatCount(books.fired),
      below:
        books.planned === null ? `${formatCount(books.failed)} failed` : `of ${formatCount(books.planned)} planned`,
    },
    {
      name: totals.only ? 'Steps' : 'Requests',
      value: formatCount(totals.requests),
      below: `${formatRate(totals.requestsPerSecond)} sent per second`,
    },
    time('p50', 'mean'),
    time('p95', 'p90'),
    time('p99', 'max'),
    {
      name: failedLabel(failures),
      value: shareText(failures),
      below: `${formatCount(failures.failed)} of ${formatCount(failures.attempts)}`,
      isBad: totals.failedRequests > 0,
    },
  ];
}

/** Lists the events that the charts mark. */
export function Events({ report }: { readonly report: RunReport }): ComponentChild {
  const events = eventsOf(report);
  if (events.length === 0) return null;
  const items = events.map((event) =>
    h('li', null, h('span', { class: eventTone(event) }, clockTime(event.atMs)), h('span', null, event.text)),
  );
  return card('Events', h('ol', { class: 'events', tabindex: 0 }, items));
}
