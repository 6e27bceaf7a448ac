import { type ComponentChild, Fragment, h } from 'preact';
import type { RunReport } from '../../load/result/schema/report.ts';
import type { Controls } from '../controls/controls.ts';
import { Downloads } from '../run/downloads.ts';
import { Measurements } from '../run/sections.ts';
import { Events, runHeading } from '../run/summary.ts';
import { pathOfRun, Pending, useFetched } from './use-fetched.ts';
import { ComparisonView } from './comparison-view.ts';
import { HistoryView } from './history-view.ts';
import type { Place } from './place.ts';

export interface HistoryPageProps {
  readonly place: Exclude<Place, { view: 'current' }>;
  readonly controls: Controls;
}

/** Shows the list of runs, a single run, or a comparison. The browser loads this module on demand. */
export function HistoryPage({ place, controls }: HistoryPageProps): ComponentChild {
  const key = JSON.stringify(place);
  if (place.view === 'run') return h(KeptRunView, { key, name: place.run, controls });
  if (place.view === 'compare') return h(ComparisonView, { key, before: place.before, after: place.after, controls });
  return h(HistoryView, { place, controls });
}

/** Shows the result of one run from the history. `name` is the run's key or its id. */
function KeptRunView({ name, controls }: { readonly name: string; readonly controls: Controls }): ComponentChild {
  const path = pathOfRun(name);
  const loaded = useFetched<RunReport>(path, controls);
  const report = loaded.body;
  if (report === null) return h(Pending, loaded);
  const pathOf = (extension: string): string => (extension === 'json' ? path : `${path}/result.${extension}`);
  return h(
    Fragment,
    null,
    runHeading(report, null, h(Downloads, { runId: report.run.id, pathOf, controls })),
    h(Measurements, { run: { report, progress: {}, recentSteps: [], recentRegions: [] }, isStale: false }),
    h(Events, { report }),
  );
}
