import { type ComponentChild, Fragment, h } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { visibleText } from '../../lib/escape/terminal.ts';
import { isUnlimited, iterationsText, stageText } from '../../load/figures/run.ts';
import { defaultGracefulStopMs } from '../../load/plan/limits.ts';
import { isStoppable, type LiveRun, type LiveView, type RunProgress } from '../../load/result/progress.ts';
import { capitalized, clockTime, formatCounted, formatRunTime } from '../../lib/text/format-number.ts';
import type { Draft } from '../connection/handover.ts';
import type { Controls } from '../controls/controls.ts';
import { LoadDialog, StopDialog } from '../controls/dialogs.ts';
import { copiedPlan, withFiles } from '../controls/plan-files.ts';
import { useDroppedFiles } from '../controls/plan-form.ts';
import { Downloads } from './downloads.ts';
import { Events, runHeading } from './summary.ts';
import { Measurements, Nodes } from './sections.ts';

interface RunViewProps {
  readonly view: LiveView;
  readonly run: LiveRun;
  readonly controls: Controls;
  /** Whether the figures are no longer updated. */
  readonly isStale: boolean;
}

/** A run in progress, or its result. */
export function RunView(props: RunViewProps): ComponentChild {
  const { view, run, isStale } = props;
  const { report } = run;
  useDroppedFiles((files) => void openPlan(props, files));
  return h(
    Fragment,
    null,
    h(Heading, props),
    report.run.ended === null && h(Progress, props),
    h(Measurements, { run, isStale }),
    h('div', { class: 'pair' }, h(Nodes, { view }), h(Events, { report })),
  );
}

/** Opens the editor with these files added. With `tutti run --open`, it begins with the plan of the run shown. */
async function openPlan({ view, run, controls }: RunViewProps, dropped: readonly File[]): Promise<void> {
  const note = (text: string): void => controls.note(run.progress.runId, [text]);
  const added = await withFiles(controls.draft, dropped).catch((error: unknown) =>
    note(visibleText((error as Error).message)),
  );
  if (!added) return;
  let copy: Partial<Draft> = {};
  if (added.planText === null && view.isStandalone) {
    const outcome = await controls.call({ path: '/plan/text' });
    if (outcome.kind === 'cancelled') return;
    if (outcome.kind === 'failed') note(`The editor shows an example instead of your plan: ${outcome.message}`);
    if (outcome.kind === 'done') copy = copiedPlan(outcome.body);
  }
  controls.edit({ ...added, ...copy, form: 'plan', ...(dropped.length > 0 && { key: '' }) });
}

function Heading(props: RunViewProps): ComponentChild {
  const { run, controls } = props;
  const { progress, report } = run;
  const [isStopping, setStopping] = useState(false);
  const hasEnded = report.run.ended !== null;
  const canChange = progress.state === 'running' && progress.plannedIterations === undefined && !run.load.isFixed;
  // Stopping a draining run helps only if it has more time left than the default `gracefulStop`.
  const isEnding = progress.state === 'draining' && (progress.draining?.remainingMs ?? 0) <= defaultGracefulStopMs;
  const canStop = isStoppable(progress) && !isEnding;
  const closeLoad = (): void => controls.edit({ form: null, amount: '', duration: '' });
  useEffect(() => {
    // Otherwise the dialog would still be open when the next run starts.
    if (hasEnded && controls.draft.form === 'load') closeLoad();
  }, [hasEnded]);
  const pathOf = (extension: string): string =>
    `/result${extension === 'json' ? '' : `.${extension}`}?run_id=${encodeURIComponent(progress.runId)}`;
  return runHeading(report, run, [
    h(
      'div',
      { class: 'actions' },
      hasEnded && h(Downloads, { runId: progress.runId, pathOf, controls }),
      canChange && h('button', { onClick: () => controls.edit({ form: 'load' }) }, 'Change load'),
      canStop && h('button', { class: 'stop', onClick: () => setStopping(true) }, 'Stop'),
      hasEnded && h('button', { class: 'primary', onClick: () => void openPlan(props, []) }, 'New run'),
    ),
    canChange && controls.draft.form === 'load' && h(LoadDialog, { run, controls, onClose: closeLoad }),
    canStop && isStopping && h(StopDialog, { run, controls, onClose: () => setStopping(false) }),
  ]);
}

function Progress({ run: { progress }, isStale }: RunViewProps): ComponentChild {
  // On a node without a leader, `elapsedMs` keeps growing, although nothing is sent or measured.
  const elapsedMs = isStale ? (progress.recent?.toMs ?? 0) : progress.elapsedMs;
  const { durationMs, plannedIterations, iterations } = progress;
  const ended = iterations.answered + iterations.failed;
  const [value, max, clock] =
    plannedIterations === undefined
      ? [elapsedMs, durationMs, clockTime(elapsedMs) + (isUnlimited(durationMs) ? '' : ` of ${clockTime(durationMs)}`)]
      : [ended, plannedIterations, iterationsText(ended, plannedIterations)];
  return h(
    'div',
    { class: 'progress' },
    h('progress', { value, max, 'aria-label': 'Progress of the run' }),
    h('span', null, isStale ? `No data after ${clock}` : (waitingFor(progress) ?? clock)),
  );
}

function waitingFor(progress: RunProgress): string | null {
  const { state, nodes, draining, iterations } = progress;
  const stage = stageText(progress);
  if (stage !== null) return capitalized(stage);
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
