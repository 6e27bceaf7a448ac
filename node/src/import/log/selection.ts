import { shortList } from '../../lib/collections.ts';
import { clip } from '../../lib/text/clip.ts';
import { detach } from '../../lib/text/detach.ts';
import { formatCount } from '../../lib/text/format-number.ts';
import { type ImportOptions, refuse } from '../reader.ts';
import type { AccessLog, Window } from './access-log.ts';
import { cloudLayers } from './cloud-entry.ts';
import { isTaken, type Reason } from './fates.ts';
import { type RoutedRequest, segmentsOf } from './routes.ts';
import { measureTraffic, type Traffic } from './traffic.ts';
import { givenWindow } from './window.ts';

/** Enough to find a route that has a thousandth of the requests. */
const sampleSize = 20_000;
/** The multiples of this number spread evenly, and follow no rhythm that a log could have. */
const goldenRatio = (Math.sqrt(5) - 1) / 2;
const maxListedHosts = 5;

/** The requests of a window. */
interface Counts {
  taken: number;
  /** Those of the taken requests that had a status of 3xx or 4xx. */
  unserved: number;
  copies: number;
  readonly leftOut: Map<Reason, number>;
  /** The entries of each other site, by its number. */
  readonly elsewhere: Map<number, number>;
  readonly sample: RoutedRequest[];
}

/** The part of a log that a plan sends. */
export interface Selection extends Readonly<Counts> {
  readonly site: number;
  readonly window: Window;
  readonly traffic: Traffic;
}

/** Chooses the site and the window. The log must have a request. Throws if the options match nothing. */
export function select(log: AccessLog, options: ImportOptions): Selection {
  const given = givenWindow(log, options);
  const site = chooseSite(log, given ?? log.span);
  const traffic = measureTraffic(log, site);
  const window = given ?? traffic.busiest;
  return { site, window, traffic, ...countWindow(log, site, window) };
}

export const listHosts = (hosts: readonly string[]): string =>
  shortList(hosts.filter(Boolean), maxListedHosts).join(', ');

/**
 * Takes one host in one layer, so no request counts twice, even if a load balancer has changed its host or its path. The
 * site with the most requests wins, because the others may be sampled. In a tie, the outer layer wins.
 */
function chooseSite(log: AccessLog, window: Window): number {
  const { wantedHost } = log;
  const layers = [...cloudLayers.values()];
  const sites = log.sites.map(({ host, layer }, number) => ({ host, number, depth: layers.indexOf(layer), taken: 0 }));
  const candidates = sites.filter(({ host }) => host === (wantedHost ?? host));
  if (candidates.length === 0) {
    const hosts = listHosts(sites.map(({ host }) => host));
    if (hosts === '')
      throw refuse('the log names no hosts; remove --host, because --base-url says where the load goes');
    throw refuse(
      `none of its ${formatCount(log.counts.lines)} lines has the host ${clip(wantedHost!)}; choose one of ${hosts}`,
    );
  }
  if (candidates.length > 1)
    for (const { site, fate } of log.requests('Comparing the hosts', window)) if (isTaken(fate)) sites[site]!.taken++;
  return candidates.sort((a, b) => b.taken - a.taken || a.depth - b.depth)[0]!.number;
}

function countWindow(log: AccessLog, site: number, window: Window): Counts {
  const counts: Counts = { taken: 0, unserved: 0, copies: 0, leftOut: new Map(), elsewhere: new Map(), sample: [] };
  for (const request of log.requests('Finding the routes', window, () => counts.copies++)) {
    const { fate, status } = request;
    if (request.site !== site) {
      countUp(counts.elsewhere, request.site);
      if (log.sites[request.site]!.layer === log.sites[site]!.layer) countUp(counts.leftOut, 'host');
    } else if (isTaken(fate)) {
      if (status >= 300 && status < 499) counts.unserved++;
      // Reservoir sampling, with the same result each time.
      const seen = counts.taken++;
      const place = seen < sampleSize ? seen : Math.floor(((seen * goldenRatio) % 1) * seen);
      if (place < sampleSize) counts.sample[place] = { method: fate, segments: segmentsOf(request.path).map(detach) };
    } else countUp(counts.leftOut, fate);
  }
  return counts;
}

export function countUp<Key>(counts: Map<Key, number>, key: Key): void {
  counts.set(key, (counts.get(key) ?? 0) + 1);
}
