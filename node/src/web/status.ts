import type { LiveRun, LiveView } from '../load/result/progress.ts';
import { capitalized, formatCounted, formatRunTime } from '../lib/text/format-number.ts';
import { silentSteps } from '../report/content/silent-steps.ts';

/** What the page concludes from the answers of its node. */

export interface Connection {
  /** The last answer, with control characters made visible. Null before the first one. */
  readonly view: LiveView | null;
  /** Null while the node answers. */
  readonly lost: { readonly forMs: number; readonly why: string; readonly hasTriedOthers: boolean } | null;
}

/** What the figures and tables need of a run. One from the history has no last seconds. */
export interface ShownRun extends Pick<LiveRun, 'report' | 'recentSteps' | 'recentRegions'> {
  readonly progress: Pick<LiveRun['progress'], 'recent'>;
}

const hasNoLeader = (view: LiveView): boolean => view.leaderId === null && !view.isStandalone;

/** Returns whether the figures have stopped following the run. Those of a run that has ended are final. */
export function isOutOfDate({ view, lost }: Connection): boolean {
  return view?.run?.report.run.ended === null && (lost !== null || hasNoLeader(view));
}

/** Describes the load in force. The report describes that of the plan, which still holds if only the duration changed. */
export function loadText({ load, report }: LiveRun): string | undefined {
  if (report.loadChanges.length === 0 || (load.isAsPlanned ?? load.hasCurve)) return report.run.load;
  const rate = `${Number(load.ratePerSecond?.toPrecision(6))} iterations/s`;
  return `changed to ${load.users === null ? rate : formatCounted(load.users, 'user')}`;
}

/** Something that nobody may miss. Screen readers announce only the title, because the detail changes every second. */
export interface Alert {
  readonly title: string;
  readonly detail: string;
}

const seconds = (ms: number): string => formatRunTime(Math.round(ms / 1_000) * 1_000).replace('.0', '');

/** Returns the worst thing that is wrong right now, if any: without a node or a leader, nothing is known about the target. */
export function alertOf({ view, lost }: Connection): Alert | null {
  if (lost !== null) return lostAlert(view, lost);
  if (view === null) return null;
  if (hasNoLeader(view)) {
    const detail = `Until a majority of the nodes elects one, no new load is sent, and the figures of node ${view.nodeId} are not updated.`;
    return { title: 'The cluster has no leader', detail };
  }
  return view.run === null ? null : silenceAlert(view.run);
}

function silenceAlert(run: LiveRun): Alert | null {
  const { recent } = run.progress;
  if (recent !== undefined && recent.silentMs > 0) {
    const waiting = `${formatCounted(recent.waiting, 'request')} ${recent.waiting === 1 ? 'is' : 'are'} waiting`;
    const detail = `No response for ${seconds(recent.silentMs)}; ${waiting}.`;
    return { title: 'The target is not answering', detail };
  }
  const [worst, ...others] = silentSteps(run);
  if (worst === undefined) return null;
  const title = others.length === 0 ? 'A step gets no response' : `${others.length + 1} steps get no response`;
  return { title, detail: `${worst.name}: ${worst.text}.${others.length === 0 ? '' : ' See the table of steps.'}` };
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
    detail: `${capitalized(why)}. ${search} ${age}`,
  };
}
