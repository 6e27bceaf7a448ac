import { type Region, regionOf } from './regions.ts';

const earthRadiusKm = 6371;
/**
 * Round trip time per kilometre of the great circle. Light in fibre takes 0.01 ms, and cables are longer than the
 * circle, by a factor of up to two and a half (Belgium to Tokyo).
 */
const msPerKm = 0.025;
/** The round trip time between zones of one region. */
const localMs = 2;

/** Estimates the round trip time between two regions from their distance. The estimate errs on the long side. */
export function estimateRoundTripMs(from: string, to: string): number {
  return localMs + Math.round(distanceKm(regionOf(from), regionOf(to)) * msPerKm);
}

export interface Timings {
  /** The longest round trip time between two of the regions. */
  readonly longestRoundTripMs: number;
  /** The shortest election timeout that `CLUSTER_TIMINGS=auto` is expected to choose. */
  readonly electionTimeoutMs: number;
  /** The regions closest to a majority of the voters, where a leader commits fastest. */
  readonly central: readonly string[];
}

/**
 * Estimates the timings of a cluster from the distances between its regions. `regions` holds the region of each voter.
 * The nodes do not use this estimate: they are set to `auto`, which measures (ADR 49). Nodes read their settings only
 * when they start, so after a change of the regions, old and new nodes would have different timings and depose each
 * other's leaders. `auto` sets the election timeout to ten times the smallest of the steps 5, 10, 20, ... 640 ms that
 * covers the round trip time, and to five times the last two steps.
 */
export function estimateTimings(regions: readonly string[]): Timings {
  const names = [...new Set(regions)];
  const longestRoundTripMs = Math.max(...names.flatMap((a) => names.map((b) => estimateRoundTripMs(a, b))));
  let stepMs = 5;
  while (stepMs < longestRoundTripMs && stepMs < 640) stepMs *= 2;
  const waits = names.map((name) => quorumRoundTripMs(name, regions));
  const best = Math.min(...waits);
  return {
    longestRoundTripMs,
    electionTimeoutMs: Math.max(150, Math.min(10 * stepMs, 1_600), 5 * stepMs),
    central: names.filter((_, index) => waits[index] === best),
  };
}

/** Returns how long a leader in this region waits for the nearest majority. */
function quorumRoundTripMs(leader: string, regions: readonly string[]): number {
  const sorted = regions.map((region) => estimateRoundTripMs(leader, region)).sort((a, b) => a - b);
  return sorted[Math.floor(regions.length / 2)] ?? 0;
}

/** The great-circle distance, by the haversine formula. */
function distanceKm(from: Region, to: Region): number {
  const rad = Math.PI / 180;
  const half = (a: number, b: number): number => Math.sin(((b - a) * rad) / 2) ** 2;
  const chord =
    half(from.latitude, to.latitude) +
    Math.cos(from.latitude * rad) * Math.cos(to.latitude * rad) * half(from.longitude, to.longitude);
  return 2 * earthRadiusKm * Math.asin(Math.min(1, Math.sqrt(chord)));
}
