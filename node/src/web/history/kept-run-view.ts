import { type ComponentChild, Fragment, h } from 'preact';
import type { RunReport } from '../../load/result/schema/report.ts';
import { formatRunTime } from '../../lib/text/format-number.ts';
import { dateText } from '../charts/plot-data.ts';
import type { Controls } from '../controls/controls.ts';
import { Downloads } from '../run/downloads.ts';
import { Measurements } from '../run/run-view.ts';
import { Events } from '../run/summary.ts';
import { pathOfRun, Pending, useAnswer } from './use-answer.ts';

/** The result of a run of the history. `name` is its key or its id. */
export function KeptRunView({
  name,
  controls,
}: {
  readonly name: string;
  readonly controls: Controls;
}): ComponentChild {
  const path = pathOfRun(name);
  const loaded = useAnswer<RunReport>(path, controls);
  const report = loaded.answer;
  if (report === null) return h(Pending, loaded);
  const { run } = report;
  const facts = [
    run.load,
    run.target !== undefined && `target ${run.target}`,
    formatRunTime(run.durationMs),
    run.startedAt !== null && `started ${dateText(run.startedAt)}`,
    run.tenant !== null && `tenant ${run.tenant}`,
    run.id,
  ];
  const pathOf = (extension: string): string => (extension === 'json' ? path : `${path}/result.${extension}`);
  return h(
    Fragment,
    null,
    h(
      'div',
      { class: 'heading' },
      h(
        'div',
        null,
        h('h1', null, run.planName ?? run.target ?? 'Unnamed plan'),
        h('span', { class: `state ${run.state}` }, run.ended === 'stopped' ? 'stopped' : run.state),
        h('p', { class: 'muted' }, facts.filter(Boolean).join(' · ')),
      ),
      h(Downloads, { runId: run.id, pathOf }),
    ),
    h(Measurements, { run: { report, progress: {}, recentSteps: [], recentRegions: [] }, isStale: false }),
    h(Events, { report }),
  );
}
