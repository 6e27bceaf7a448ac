import { type ComponentChild, Fragment, h } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { isStoppable, type LiveRun, type LiveView, type RunProgress } from '../../load/results/progress.ts';
import { formatCounted, formatRate, formatRunTime } from '../../load/results/text/format.ts';
import { Charts } from '../charts/charts.ts';
import { clockTime } from '../charts/series.ts';
import type { Controls } from '../controls/controls.ts';
import { LoadDialog, StopDialog } from '../controls/dialogs.ts';
import { Downloads } from './downloads.ts';
import { Events, Figures, Verdict } from './summary.ts';
import { Errors, Nodes, Regions, Steps } from './tables.ts';

interface RunViewProps {
  readonly view: LiveView;
  readonly run: LiveRun;
  readonly controls: Controls;
}

const ranges = [
  ['Whole run', Infinity],
  ['Last 10 minutes', 600_000],
  ['Last minute', 60_000],
] as const;

/** A run in progress, or its result. */
export function RunView(props: RunViewProps): ComponentChild {
  const { view, run } = props;
  const { report } = run;
  const [lastMs, setLastMs] = useState(Infinity);
  const hasFigures = report.verdict.kind !== 'aborted';
  const offered = ranges.filter(([, ms]) => ms === Infinity || ms < report.run.durationMs);
  const choices = offered.map(([name, ms]) =>
    h('button', { 'aria-pressed': ms === lastMs, onClick: () => setLastMs(ms) }, name),
  );
  return h(
    Fragment,
    null,
    h(Heading, props),
    report.run.ended === null && h(Progress, run.progress),
    h(Verdict, { report }),
    hasFigures && h(Figures, { run }),
    choices.length > 1 && h('div', { class: 'ranges', role: 'group', 'aria-label': 'Time in the charts' }, choices),
    hasFigures && h(Charts, { report, lastMs }),
    hasFigures && h(Steps, { run }),
    h(Errors, { run }),
    h(Regions, { run }),
    h('div', { class: 'pair' }, h(Nodes, { view }), h(Events, { report })),
  );
}

function Heading({ run, controls }: RunViewProps): ComponentChild {
  const { progress, report } = run;
  const [isStopping, setStopping] = useState(false);
  const hasEnded = report.run.ended !== null;
  const canChange = progress.state === 'running';
  const canStop = isStoppable(progress) && progress.state !== 'draining';
  const closeLoad = (): void => controls.edit({ form: null, amount: '', duration: '' });
  useEffect(() => {
    // Otherwise the next run would open with the form of this one.
    if (hasEnded && controls.draft.form === 'load') closeLoad();
  }, [hasEnded]);
  const facts = [
    loadText(run),
    hasEnded && formatRunTime(report.run.durationMs),
    progress.standbyPerSecond !== undefined && `standby load of ${formatRate(progress.standbyPerSecond)}/s`,
    report.run.startedAt !== null &&
      `started ${new Date(report.run.startedAt).toLocaleString([], { dateStyle: 'medium', timeStyle: 'short' })}`,
    progress.tenant !== null && `tenant ${progress.tenant}`,
    progress.runId,
  ];
  const state = report.run.ended === 'stopped' ? 'stopped' : progress.state;
  return h(
    'div',
    { class: 'heading' },
    h(
      'div',
      null,
      h('h1', null, progress.planName ?? 'Unnamed plan'),
      h('span', { class: `state ${state}`, role: 'status' }, state),
      h('p', { class: 'muted' }, facts.filter(Boolean).join(' · ')),
    ),
    h(
      'div',
      { class: 'actions' },
      hasEnded && h(Downloads, { runId: progress.runId }),
      canChange && h('button', { onClick: () => controls.edit({ form: 'load' }) }, 'Change load'),
      canStop && h('button', { class: 'stop', onClick: () => setStopping(true) }, 'Stop'),
      hasEnded && h('button', { class: 'primary', onClick: () => controls.edit({ form: 'plan' }) }, 'New run'),
    ),
    canChange && controls.draft.form === 'load' && h(LoadDialog, { run, controls, onClose: closeLoad }),
    canStop && isStopping && h(StopDialog, { run, controls, onClose: () => setStopping(false) }),
  );
}

/** The report describes the load of the plan, which no longer holds after a change. */
function loadText({ load, report }: LiveRun): string | undefined {
  if (report.loadChanges.length === 0 || load.hasCurve) return report.run.load;
  const rate = `${Number(load.ratePerSecond?.toPrecision(6))} iterations/s`;
  return `changed to ${load.users === null ? rate : formatCounted(load.users, 'user')}`;
}

function Progress(progress: RunProgress): ComponentChild {
  const { elapsedMs, durationMs } = progress;
  return h(
    'div',
    { class: 'progress' },
    h('progress', { value: elapsedMs, max: durationMs, 'aria-label': 'Progress of the run' }),
    h('span', null, waitingFor(progress) ?? `${clockTime(elapsedMs)} of ${clockTime(durationMs)}`),
  );
}

function waitingFor({ state, nodes, draining, iterations }: RunProgress): string | null {
  if (state === 'running') return null;
  if (state !== 'draining') {
    const preparing = nodes.filter(({ acknowledged }) => !acknowledged).map(({ node }) => node);
    return preparing.length === 0 ? 'About to start' : `Waiting for ${preparing.join(', ')} to get ready`;
  }
  const atMost = draining === undefined ? '' : `, for at most ${formatRunTime(draining.remainingMs)}`;
  if (iterations.inFlight > 0)
    return `Waiting for ${formatCounted(iterations.inFlight, 'iteration')} in flight${atMost}`;
  return `Waiting for the last measurements${draining?.nodes.length ? ` of ${draining.nodes.join(', ')}` : ''}`;
}
