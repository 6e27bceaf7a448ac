import { sumBy } from '../../../lib/sum.ts';
import { clip } from '../../../lib/text/clip.ts';
import { capitalized, clockSpan, formatCount, formatCounted } from '../../../lib/text/format-number.ts';
import type { Outage, RunReport } from '../../result/schema/report.ts';
import type { Blow } from '../course/order.ts';
import { type Note, noteOf } from './note.ts';

/** The JSON result lists them all. */
const maxRegionsNamed = 3;

/** Returns, for example, "eu and us", or "a, b, c and 17 more". */
function namesOf(regions: readonly string[]): string {
  const more = regions.length > maxRegionsNamed ? [`${regions.length - maxRegionsNamed} more`] : [];
  const names = [...regions.slice(0, maxRegionsNamed).map((region) => clip(region)), ...more];
  return names.length === 1 ? names[0]! : `${names.slice(0, -1).join(', ')} and ${names.at(-1)!}`;
}

/** Returns, for example, "region asia got no responses". */
export const unansweredText = (regions: readonly string[]): string =>
  `${regions.length === 1 ? 'region' : 'regions'} ${namesOf(regions)} got no responses`;

function outageTitle({ region, kind }: Outage): string {
  if (kind === 'unanswered') return unansweredText([region]);
  return kind === 'lost'
    ? `region ${clip(region)} was out of contact`
    : `the requests of region ${clip(region)} failed`;
}

const servedText = ({ served }: Outage): string => `the target served ${namesOf(served)}`;

export const outageText = (outage: Outage): string =>
  `${outageTitle(outage)} from ${clockSpan(outage.fromMs, outage.toMs)}, while ${servedText(outage)}`;

const outageAdvice = ({ kind }: Outage): string =>
  kind === 'lost'
    ? 'check the network and the machines of that region'
    : `check ${kind === 'unanswered' ? 'the network of that region, and ' : ''}whether the target blocks its addresses`;

/** Describes the longest outage of each region. */
export function outageNotes(outages: readonly Outage[] = []): readonly Note[] {
  const byLength = outages.toSorted((one, other) => other.toMs - other.fromMs - (one.toMs - one.fromMs));
  const regions = [...new Set(byLength.map(({ region }) => region))];
  const notes = regions.slice(0, maxRegionsNamed).flatMap((region) => {
    const own = byLength.filter((outage) => outage.region === region);
    const count = own.length > 1 ? ` (the longest of ${formatCount(own.length)} outages)` : '';
    return noteOf('outage', `${outageText(own[0]!)}${count}; ${outageAdvice(own[0]!)}`, region);
  });
  const more = regions.length - notes.length;
  return more > 0 ? [...notes, ...noteOf('outage', `${formatCounted(more, 'more region')} had outages`)] : notes;
}

/** Lists the times in which the target did not serve a region. Each has spoiled all requests that were due there. */
export function outagesOf(name: string | undefined, { outages = [], regions, run }: RunReport): readonly Blow[] {
  const periods = regions.find(({ region }) => region === name)?.timeline ?? [];
  const requests = sumBy(periods, (period) => period.requests);
  return outages
    .filter(({ region, kind }) => region === name && kind !== 'lost')
    .map(({ fromMs, toMs }) => ({ fromMs, toMs, spoiledRequests: (requests * (toMs - fromMs)) / run.durationMs }));
}

/** Describes an outage that has lasted until now, as the title and the text of an alert. */
export const outageAlert = (outage: Outage, duration: string): Readonly<Record<'title' | 'detail', string>> => ({
  title: `${capitalized(outageTitle(outage))} for ${duration}`,
  detail: `Meanwhile, ${servedText(outage)}. ${capitalized(outageAdvice(outage))}.`,
});
