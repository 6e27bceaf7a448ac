import { shortList } from '../../lib/collections.ts';
import { clip } from '../../lib/text/clip.ts';
import { detach } from '../../lib/text/detach.ts';
import { formatCount } from '../../lib/text/format-number.ts';
import { type ImportOptions, refuse } from '../reader.ts';
import type { AccessLog, Window } from './access-log.ts';
import { cloudLayers } from './cloud-entry.ts';
import { isPiece, isTaken, type Reason } from './fates.ts';
import { type RoutedRequest, segmentsOf } from './routes.ts';
import { findRepeats, type Repeats } from './repeats.ts';
import type { LoggedRequest } from './sorter.ts';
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
  /** Those of the taken requests that ask for a piece of a file. */
  pieces: number;
  copies: number;
  /** The lines of sources that repeat others. */
  repeated: number;
  /** The taken requests of each origin, by its number. */
  readonly byOrigin: Uint32Array;
  readonly leftOut: Map<Reason, number>;
  /** The entries of each other site, by its number. */
  readonly elsewhere: Map<number, number>;
  readonly sample: RoutedRequest[];
}

/** The part of a log that a plan sends. */
export interface Selection extends Readonly<Counts> {
  readonly site: number;
  readonly repeats: Repeats;
  /** Returns whether a request is to the site, and from a source that counts. */
  readonly covers: (request: LoggedRequest) => boolean;
  readonly window: Window;
  readonly traffic: Traffic;
}

/** Chooses the site and the window. The log must have a request. Throws if its statuses make no sense, or the options match nothing. */
export function select(log: AccessLog, options: ImportOptions): Selection {
  for (const { statuses, files } of log.formats.all) {
    const refusal = statuses.refusal(files);
    if (refusal !== null) throw refuse(refusal);
  }
  log.sources.checkWanted();
  const given = givenWindow(log, options);
  const site = chooseSite(log, given ?? log.span);
  const repeats = findRepeats(log.sample.of(site), log.sources, log.span.to - log.span.from);
  const covers = (request: LoggedRequest): boolean =>
    request.site === site && (repeats.origins.size === 0 || !repeats.origins.has(request.origin));
  const traffic = measureTraffic(log, covers);
  const window = given ?? traffic.busiest;
  return { site, repeats, covers, window, traffic, ...countWindow(log, site, covers, window) };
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
    const remedy = log.hidesHosts
      ? 'the names before the client are not shown because they could be users'
      : `choose one of ${hosts}`;
    throw refuse(`none of its ${formatCount(log.counts.lines)} lines has the host ${clip(wantedHost!)}; ${remedy}`);
  }
  if (candidates.length > 1)
    for (const { site, fate } of log.requests('Comparing the hosts', window)) if (isTaken(fate)) sites[site]!.taken++;
  return candidates.sort((a, b) => b.taken - a.taken || a.depth - b.depth)[0]!.number;
}

function countWindow(log: AccessLog, site: number, covers: Selection['covers'], window: Window): Counts {
  const counts: Counts = {
    taken: 0,
    unserved: 0,
    pieces: 0,
    copies: 0,
    repeated: 0,
    byOrigin: new Uint32Array(log.sources.origins.length),
    leftOut: new Map(),
    elsewhere: new Map(),
    sample: [],
  };
  for (const request of log.requests('Finding the routes', window, () => counts.copies++)) {
    const { fate, status } = request;
    if (request.site !== site) {
      countUp(counts.elsewhere, request.site);
      if (log.sites[request.site]!.layer === log.sites[site]!.layer)
        countUp(counts.leftOut, fate === 'source' ? fate : 'host');
    } else if (!covers(request)) counts.repeated++;
    else if (isTaken(fate)) {
      counts.taken++;
      counts.byOrigin[request.origin]!++;
      if (isPiece(fate, status)) {
        counts.pieces++;
        continue;
      }
      if (status >= 300 && status < 499) counts.unserved++;
      // Reservoir sampling, with the same result each time.
      const seen = counts.taken - counts.pieces - 1;
      const place = seen < sampleSize ? seen : Math.floor(((seen * goldenRatio) % 1) * seen);
      if (place < sampleSize) counts.sample[place] = { method: fate, segments: segmentsOf(request.path).map(detach) };
    } else countUp(counts.leftOut, fate);
  }
  return counts;
}

export function countUp<Key>(counts: Map<Key, number>, key: Key): void {
  counts.set(key, (counts.get(key) ?? 0) + 1);
}
