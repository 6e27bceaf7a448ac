import { outageAlert } from '../load/judgement.ts';
import type { LiveRun, LiveView } from '../load/result/progress.ts';
import { capitalized, formatCounted, shortTime } from '../lib/text/format-number.ts';
import { awaitedBy, silentSteps } from '../report/content/silent-steps.ts';

/** Derives the page's status and alerts from the responses of its node. */

export interface Connection {
  /** The last response, with control characters escaped. Null before the first response. */
  readonly view: LiveView | null;
  /** Null while the node responds. */
  readonly lost: { readonly forMs: number; readonly why: string; readonly hasTriedOthers: boolean } | null;
}

/** The part of a run that the figures and tables need. A run from the history has no live figures. */
export interface ShownRun extends Pick<LiveRun, 'report' | 'recentSteps' | 'recentRegions'> {
  readonly progress: Partial<Pick<LiveRun['progress'], 'recent' | 'runId'>>;
}

const hasNoLeader = (view: LiveView): boolean => view.leaderId === null && !view.isStandalone;

/** Returns whether the figures are no longer updated. The figures of a run that has ended are never out of date. */
export function isOutOfDate({ view, lost }: Connection): boolean {
  return view?.run?.report.run.ended === null && (lost !== null || hasNoLeader(view));
}

/** An urgent message. Screen readers announce only the title, because the detail changes every second. */
export interface Alert {
  readonly title: string;
  readonly detail: string;
}

const seconds = (ms: number): string => shortTime(Math.round(ms / 1_000) * 1_000);

/**
 * Returns the most serious current problem, or null. A lost node or leader comes first, because the page then knows
 * nothing about the target.
 */
export function alertOf({ view, lost }: Connection): Alert | null {
  if (lost !== null) return lostAlert(view, lost);
  if (view === null) return null;
  if (hasNoLeader(view)) {
    const detail = `Until a majority of the nodes elects a leader, no new load is sent, and the data of node ${view.nodeId} is not updated.`;
    return { title: 'The cluster has no leader', detail };
  }
  return view.run === null ? null : (regionAlert(view.run) ?? silenceAlert(view.run));
}

/** The verdict and the table of nodes already show a region that is out of contact. */
function regionAlert({ report: { outages = [], run }, progress: { recent } }: LiveRun): Alert | null {
  if (recent === undefined) return null;
  const outage = outages.find(({ kind, toMs }) => kind !== 'lost' && toMs >= Math.min(recent.toMs, run.durationMs));
  return outage ? outageAlert(outage, seconds(outage.toMs - outage.fromMs)) : null;
}

function silenceAlert(run: LiveRun): Alert | null {
  const { recent } = run.progress;
  if (recent !== undefined && recent.silentMs > 0) {
    const waiting = `${formatCounted(recent.waiting, 'request')} ${recent.waiting === 1 ? 'is' : 'are'} waiting`;
    const detail = `No response for ${seconds(recent.silentMs)}; ${waiting}.`;
    return { title: 'The target is not responding', detail };
  }
  const [worst, ...others] = silentSteps(run);
  if (worst === undefined) return null;
  const title = `${others.length === 0 ? 'A step gets' : `${others.length + 1} steps get`} no ${awaitedBy([worst, ...others])}`;
  return { title, detail: `${worst.name}: ${worst.text}.${others.length === 0 ? '' : ' See the table of steps.'}` };
}

function lostAlert(view: LiveView | null, { forMs, why, hasTriedOthers }: NonNullable<Connection['lost']>): Alert {
  if (view === null) return { title: 'No connection to the node', detail: `The page keeps trying, but ${why}.` };
  const age = `The data below is ${seconds(forMs)} old.`;
  if (view.isStandalone) {
    return { title: 'Lost the connection to tutti run', detail: `It may have ended: see its terminal. ${age}` };
  }
  const search = hasTriedOthers
    ? 'No other node responds; the page keeps trying all nodes.'
    : 'Looking for another node.';
  return {
    title: `Lost the connection to node ${view.nodeId}`,
    detail: `${capitalized(why)}. ${search} ${age}`,
  };
}
