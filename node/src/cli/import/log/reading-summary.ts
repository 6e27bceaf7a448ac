import type { AccessLog } from '../../../import/log/access-log.ts';
import { filterCommand } from '../../../import/log/named-file.ts';
import { familyOf, isName } from '../../../import/log/names.ts';
import type { Party } from '../../../import/log/repeats.ts';
import type { Selection } from '../../../import/log/selection.ts';
import { type Division, isShown, noHost, type Source } from '../../../import/log/sources.ts';
import { describeWindow } from '../../../import/log/window.ts';
import { getOrAdd, groupBy, shortList } from '../../../lib/collections.ts';
import { sumBy } from '../../../lib/sum.ts';
import { clip } from '../../../lib/text/clip.ts';
import { formatCount, formatCounted } from '../../../lib/text/format-number.ts';
import { formatTime } from '../../../lib/text/times.ts';
import { aligned } from './aligned.ts';

const maxFormats = 5;
const maxFormatLength = 400;
const maxSources = 10;

const listOf = (names: readonly string[]): string => shortList(names, maxSources).join(', ');
const asOptions = (names: readonly string[]): string => [...new Set(names)].map((name) => `--source ${name}`).join(' ');

/** Says how the lines of servers were read, by the names of their fields. */
export function formatLines({ formats }: AccessLog): readonly string[] {
  const rows = [...groupBy(formats.all, ({ text }) => text)]
    .map(([text, same]) => ({ text, lines: sumBy(same, ({ lines }) => lines) }))
    .sort((a, b) => b.lines - a.lines);
  const rest = rows.splice(maxFormats);
  if (rest.length > 0)
    rows.push({ text: `in ${formatCounted(rest.length, 'other format')}`, lines: sumBy(rest, ({ lines }) => lines) });
  return aligned(rows.map(({ text, lines }) => [formatCount(lines), clip(text, maxFormatLength)]));
}

/** Returns how many of the plan's requests each source has. */
function plannedOf({ sources: { origins } }: AccessLog, { byOrigin }: Selection): (source: Source) => number {
  const planned = new Map<Source, number>();
  for (const { number, sources } of origins)
    for (const source of sources) planned.set(source, (planned.get(source) ?? 0) + byOrigin[number]!);
  return (source) => planned.get(source) ?? 0;
}

/** Lists the sources of each field that divides the lines. Where there are many, replicas share a row. */
export function sourceLines(log: AccessLog, selection: Selection): readonly string[] {
  const planned = plannedOf(log, selection);
  const row = (sources: readonly Source[], name: string): readonly string[] => [
    formatCount(sumBy(sources, ({ lines }) => lines)),
    formatCount(sumBy(sources, planned)),
    name,
  ];
  const rows = log.sources.divisions.flatMap(({ field, sources }) => {
    const shown = sources.filter(isShown);
    if (shown.length === 0) return [];
    const groups = [...groupBy(shown, ({ name, family }) => (shown.length > maxSources ? family : name))];
    const rest = [
      ...groups.splice(maxSources).flatMap(([, same]) => same),
      ...sources.filter((each) => !isShown(each)),
    ];
    return [
      ...groups.map(([name, same]) =>
        row(same, `${field}: ${same.length > 1 ? `${name} (${formatCount(same.length)} replicas)` : same[0]!.name}`),
      ),
      ...(rest.length > 0 ? [row(rest, `${field}: ${formatCount(rest.length)} more`)] : []),
    ];
  });
  return rows.length === 0 ? [] : aligned([['lines', 'in the plan', ''], ...rows]);
}

/** Describes the lines that do not count because another source has their requests too. */
export function repeatLines({ repeats: { found }, repeated }: Selection): readonly string[] {
  if (found.length === 0) return [];
  const lines = formatCounted(repeated, 'line');
  if (!found.every(({ repeating, followed }) => isShown(repeating) && isShown(followed)))
    return [
      `${lines} whose requests are also in lines with another value of ${found[0]!.repeating.field}, as with a proxy and its backend; --source NAME chooses a value`,
    ];
  const [repeating, followed] = [found.map((each) => each.repeating.family), found.map((each) => each.followed.family)];
  return [
    `${lines} of ${listOf(repeating)}, because the same requests are in the lines of ${listOf(followed)}, as with a proxy and its backend; ${asOptions(repeating)} takes those instead`,
  ];
}

/** Says where another reading of the log would give another plan, and how to get it. */
export function doubts(log: AccessLog, selection: Selection): readonly string[] {
  const { traffic, window } = selection;
  const { scanned, busiest } = traffic;
  const divisions = plannedDivisions(log, selection);
  const lines = [
    ...log.formats.all.map(({ statuses, files }) => statuses.doubt(files)),
    doubleDoubt(selection, divisions),
    ...divisions.map(mergeDoubt),
    ...(log.hidesHosts ? [userDoubt(log, selection)] : [replicaDoubt(log, selection), noHostDoubt(log, selection)]),
    scanned !== null &&
      window === busiest &&
      `More requests came ${describeWindow(scanned, log.zoneMinutes)}, but only with their 404s, which are often a scanner's. To take them, add --from ${formatTime(scanned.from, log.zoneMinutes)} --to ${formatTime(scanned.to, log.zoneMinutes)}`,
  ];
  return [...new Set(lines.filter((line) => typeof line === 'string'))];
}

/** Returns the fields that divide the plan's requests. Of those that divide them alike, it keeps the one that tells most. */
function plannedDivisions(log: AccessLog, selection: Selection): readonly Division[] {
  const planned = plannedOf(log, selection);
  const origins = log.sources.origins.filter(({ number }) => selection.byOrigin[number]! > 0);
  function patternOf({ field }: Division): string {
    const numbers = new Map<string | undefined, number>();
    const families = origins.map(({ sources }) => sources.find((each) => each.field === field)?.family);
    return String(families.map((family) => getOrAdd(numbers, family, () => numbers.size)));
  }
  const rankOf = ({ sources }: Division): number =>
    sources.every(({ isWanted }) => isWanted) ? 0 : sources.some(isShown) ? 1 : sources[0]!.kind === 'quoted' ? 3 : 2;
  const divisions = log.sources.divisions
    .map(({ field, sources }) => ({ field, sources: sources.filter((each) => planned(each) > 0) }))
    .filter(({ sources }) => sources.length > 1);
  return [...groupBy(divisions, patternOf).values()].map((alike) => alike.sort((a, b) => rankOf(a) - rankOf(b))[0]!);
}

/** Says that the plan sends requests twice, with the most exact remedy that the lines allow. */
function doubleDoubt(
  { repeats: { suspects, others, isDoubled } }: Selection,
  divisions: readonly Division[],
): string | null {
  if (suspects.length === 0 && !isDoubled) return null;
  const doubt = (which: string, remedy: string): string =>
    `${which} are in the log twice, and the plan sends both. If a proxy and its backend have logged them, ${remedy}`;
  const [repeating, kept] = [ownNames(suspects, others), ownNames(others, suspects)];
  if (repeating !== null && kept !== null)
    return doubt(`The requests of ${listOf(repeating)}`, `choose one, as with ${asOptions(kept)}`);
  const files = suspects.map(({ file }) => file);
  if (files.length > 0 && !files.includes('') && others.every(({ file }) => !files.includes(file)))
    return doubt(`The requests of ${listOf(files)}`, `import the log without ${listOf(files)}`);
  const canChoose = divisions.some(({ sources }) => sources[0]!.kind !== 'quoted');
  return doubt(
    isDoubled ? 'Most requests' : 'Some requests',
    canChoose
      ? 'choose one with --source, or export the log of only one.'
      : 'export the log of only one, because the lines do not say which wrote them.',
  );
}

/** Returns names with which `--source` takes all the parties and none of the others, or null. */
function ownNames(parties: readonly Party[], others: readonly Party[]): readonly string[] | null {
  const taken = new Set(others.flatMap(({ sources }) => sources.flatMap(({ name, family }) => [name, family])));
  const names = parties.flatMap(
    ({ sources }) => sources.findLast((each) => isShown(each) && !taken.has(each.name))?.name ?? [],
  );
  return names.length > 0 && names.length === parties.length ? names : null;
}

/** Replicas belong together, and so does what the user has named. */
function mergeDoubt({ field, sources }: Division): string | null {
  if (new Set(sources.map(({ family }) => family)).size < 2 || sources.every(({ isWanted }) => isWanted)) return null;
  if (sources[0]!.kind === 'quoted')
    return `The plan adds up ${formatCount(sources.length)} values of ${field}, which are not shown because they could be headers. If they are hosts or services, keep only the lines of one with grep, or log the field with a key, as in host=$host, and choose one.`;
  const names = sources.filter(isShown).map(({ family }) => family);
  if (names.length === 0)
    return `The plan adds up ${formatCount(sources.length)} values of ${field}, which are not shown because they could be users. If they are services, choose one with --source NAME.`;
  const all = names.length < sources.length ? `${listOf(names)} and others` : listOf(names);
  return `The plan adds up ${all} (${field}), and sends all to --base-url. If they are different services, or a proxy and its backend, choose one, as with --source ${names[0]!}`;
}

/** The name before the client is taken as a host, but ann.smith is more likely a user. */
function userDoubt({ formats, wantedHost }: AccessLog, { leftOut, elsewhere }: Selection): string | null {
  if (wantedHost !== undefined || !leftOut.has('host')) return null;
  const files = new Set(formats.all.flatMap((each) => (each.head.startsWith('host ') ? each.files : [])));
  return `The plan takes the name before the client as a host, and leaves out the lines of ${formatCounted(elsewhere.size, 'other name')}. The names are not shown because they could be users. If they are hosts, choose one with --host NAME. Otherwise remove them: ${filterCommand("sed -E 's/^ *[^ ]+ //'", [...files])}`;
}

/** The name before the client is taken as a host, but web-1 and web-2 are more likely machines. */
function replicaDoubt({ sites, wantedHost }: AccessLog, { site, elsewhere }: Selection): string | null {
  const familyAt = (number: number): string => familyOf({ name: sites[number]!.host, kind: 'writer' });
  const { host, layer } = sites[site]!;
  const replicas = [...elsewhere.keys()].filter(
    (other) => sites[other]!.layer === layer && familyAt(other) === familyAt(site),
  );
  if (replicas.length === 0 || wantedHost !== undefined || !isName(host)) return null;
  return `The plan takes ${host} as a host, and leaves out ${listOf(replicas.map((other) => sites[other]!.host))}. If they are replicas, add them up with --source ${familyAt(site)}`;
}

/** A server whose format has changed names its host in only some lines. But so does a proxy, beside its backend. */
function noHostDoubt({ sites, wantedHost }: AccessLog, { site, elsewhere, taken }: Selection): string | null {
  // Nearly every public server gets a few whole URLs, from those who look for an open proxy.
  const others = [...elsewhere].flatMap(([other, count]) => (count * 100 > taken ? other : []));
  const hosts = [site, ...others].flatMap((each) =>
    sites[each]!.layer === sites[site]!.layer ? sites[each]!.host : [],
  );
  const named = hosts.find(isName);
  if (named === undefined || !hosts.includes('') || wantedHost !== undefined) return null;
  return `Only some lines name a host, and the plan takes those ${hosts[0] === '' ? 'without one' : `of ${clip(hosts[0]!)}`}. If they belong together, add --source ${named} --source ${noHost}`;
}
