import { getOrAdd, groupBy } from '../../lib/collections.ts';
import { sumBy } from '../../lib/sum.ts';
import { hashOfText } from '../../lib/text/hash.ts';
import type { Origin, Source, Sources } from './sources.ts';

/** How often the lines of one site and origin have one request. */
interface Sighting {
  readonly site: number;
  readonly origin: number;
  count: number;
  firstMs: number;
  secondMs: number;
}

const maxSightings = 5_000;
/** Two servers log one request so close together, although one may log its start and the other its end. */
const closeMs = 3_000;
/** Replicas also get a frequent request at the same time, so only those that come less often than this are evidence. */
const rareSeconds = 60;
const leastEvidence = 3;
const certainShare = 0.9;
const suspectShare = 2 / 3;

/** A sample of the different requests of a log. It is chosen by their hashes, so it has all lines of each. */
export class RequestSample {
  readonly #requests = new Map<number, Map<number, Sighting>>();
  #hashLimit = 2 ** 32;
  #size = 0;

  add(path: string, status: number, timeMs: number, site: number, origin: number): void {
    // With the status, a redirect to HTTPS differs from the request that follows it.
    const hash = Math.imul(hashOfText(path) ^ status, 0x9e3779b1) >>> 0;
    if (hash >= this.#hashLimit) return;
    const sightings = getOrAdd(this.#requests, hash, () => new Map<number, Sighting>());
    const known = sightings.get(site * 2 ** 16 + origin);
    if (known !== undefined) {
      known.count++;
      known.secondMs = Math.min(known.secondMs, Math.max(known.firstMs, timeMs));
      known.firstMs = Math.min(known.firstMs, timeMs);
      return;
    }
    sightings.set(site * 2 ** 16 + origin, { site, origin, count: 1, firstMs: timeMs, secondMs: Infinity });
    if (++this.#size > maxSightings) this.#halve();
  }

  /** Returns the sightings of each request to a site. */
  of(site: number): readonly (readonly Sighting[])[] {
    return [...this.#requests.values()].map((all) => [...all.values()].filter((each) => each.site === site));
  }

  #halve(): void {
    this.#hashLimit /= 2;
    for (const [hash, { size }] of this.#requests)
      if (hash >= this.#hashLimit && this.#requests.delete(hash)) this.#size -= size;
  }
}

/** Sources whose requests other sources have logged too. Each has the name that tells it from the others. */
export interface Repeat {
  readonly repeating: Source;
  readonly followed: Source;
}

export interface Repeats {
  readonly found: readonly Repeat[];
  /** The numbers of the origins that do not count. */
  readonly origins: ReadonlySet<number>;
  /** Whether most of the remaining requests are still there twice. */
  readonly isDoubled: boolean;
  /** What seems to repeat the `others` but still counts: it looks like their replica, or differs only by its file or port. */
  readonly suspects: readonly Party[];
  readonly others: readonly Party[];
}

/** The lines that one server may have written. */
export type Party = Pick<Origin, 'file' | 'sources'>;

/** Origins that are compared as one, with the file and the sources of the first. */
interface Group extends Party {
  readonly origins: readonly Origin[];
  /** By the place of each request in the sample. */
  readonly requests: Map<number, { count: number; firstMs: number }>;
}

/** Each is compared with all busier ones. */
const maxGroups = 50;

/**
 * Finds the sources that only repeat busier ones, as a backend repeats its proxy. What `--source` has chosen always
 * counts. `seconds` is the length of the log.
 */
export function findRepeats(sample: ReturnType<RequestSample['of']>, sources: Sources, seconds: number): Repeats {
  const rareCount = 1 + seconds / rareSeconds;
  const kept: Group[] = [];
  const [found, origins] = [[] as Repeat[], new Set<number>()];
  const dividing = new Set(
    sources.divisions.flatMap((each) => each.sources.filter(({ kind }) => kind !== 'word' && kind !== 'quoted')),
  );
  const families = groupsOf(
    sample,
    sources.wanted.length > 0 ? [] : sources.origins,
    (source) => dividing.has(source),
    (party) => String(party.sources.map(({ family }) => family)),
  );
  for (const group of families.filter((each) => each.sources.length > 0)) {
    const other = repeatedBy(group, kept, rareCount);
    const [repeating, followed] = other ? [ownSource(group, other), ownSource(other, group)] : [];
    if (repeating && followed) {
      found.push({ repeating, followed });
      for (const { number } of group.origins) origins.add(number);
    } else kept.push(group);
  }
  const gaps = sample.flatMap((all) => {
    const sightings = all.filter(({ origin }) => !origins.has(origin));
    const count = sumBy(sightings, (each) => each.count);
    const [first, second] = sightings.flatMap((each) => [each.firstMs, each.secondMs]).sort((a, b) => a - b);
    return count > 0 && count <= 3 * rareCount ? second! - first! : [];
  });
  const doubled = gaps.filter((gap) => gap <= closeMs).length;
  const parties = groupsOf(
    sample,
    sources.origins.filter(({ number }) => !origins.has(number)),
    (source) => dividing.has(source) || source.kind === 'port',
    (party) => String([party.file, party.sources.map(({ name }) => name)]),
  );
  const [suspects, others] = [[] as Group[], [] as Group[]];
  for (const party of parties) (repeatedBy(party, others, rareCount) ? suspects : others).push(party);
  return {
    found,
    origins,
    suspects,
    others,
    isDoubled: doubled >= Math.max(leastEvidence, suspectShare * gaps.length),
  };
}

/** Groups origins by a key of the sources that count, from the busiest group on. */
function groupsOf(
  sample: ReturnType<RequestSample['of']>,
  origins: readonly Origin[],
  counts: (source: Source) => boolean,
  keyOf: (party: Party) => string,
): readonly Group[] {
  const partyOf = ({ file, sources }: Origin): Party => ({ file, sources: sources.filter(counts) });
  const groups = [...groupBy(origins, (origin) => keyOf(partyOf(origin))).values()].map((members): Group => ({
    ...partyOf(members[0]!),
    origins: members,
    requests: new Map(),
  }));
  const groupOf = new Map(groups.flatMap((group) => group.origins.map(({ number }) => [number, group])));
  for (const [at, sightings] of sample.entries())
    for (const { origin, count, firstMs } of sightings) {
      const group = groupOf.get(origin);
      if (group === undefined) continue;
      const request = getOrAdd(group.requests, at, () => ({ count: 0, firstMs }));
      request.count += count;
      request.firstMs = Math.min(request.firstMs, firstMs);
    }
  return groups
    .map((group) => ({ group, total: sumBy(group.origins, ({ requests }) => requests) }))
    .filter(({ total }) => total > 0)
    .sort((a, b) => b.total - a.total)
    .slice(0, maxGroups)
    .map(({ group }) => group);
}

const totalOf = ({ requests }: Group): number => sumBy([...requests.values()], ({ count }) => count);

/** If the other groups have nearly all requests of this one, at the same times, returns the one that has most. */
function repeatedBy(group: Group, others: readonly Group[], rareCount: number): Group | undefined {
  const matches = new Map<Group, number>();
  let [covered, rare] = [0, 0];
  for (const [at, { count, firstMs }] of group.requests) {
    covered += Math.min(
      count,
      sumBy(others, ({ requests }) => requests.get(at)?.count ?? 0),
    );
    if (count > rareCount) continue;
    rare++;
    const other = others.find(({ requests }) => Math.abs((requests.get(at)?.firstMs ?? NaN) - firstMs) <= closeMs);
    if (other) matches.set(other, (matches.get(other) ?? 0) + 1);
  }
  const matched = sumBy([...matches.values()], (count) => count);
  if (matched < Math.max(leastEvidence, certainShare * rare) || covered < certainShare * totalOf(group))
    return undefined;
  return [...matches].sort((a, b) => b[1] - a[1])[0]![0];
}

/** The last field is the most exact, as a container is within its pod. */
const ownSource = (group: Group, other: Group): Source | undefined =>
  group.sources.findLast(({ family }) => other.sources.every((each) => each.family !== family));
