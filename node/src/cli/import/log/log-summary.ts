import { basename } from 'node:path';
import type { AccessLog, Window } from '../../../import/log/access-log.ts';
import type { DataFile } from '../../../import/log/data-file.ts';
import { reasons } from '../../../import/log/fates.ts';
import { listHosts, type Selection } from '../../../import/log/selection.ts';
import { formatTime } from '../../../lib/text/times.ts';
import { busiestSeconds } from '../../../import/log/traffic.ts';
import { describeWindow } from '../../../import/log/window.ts';
import { groupBy } from '../../../lib/collections.ts';
import { asArgument } from '../../../lib/text/shell-argument.ts';
import { sumBy } from '../../../lib/sum.ts';
import { formatBytes, formatCount, formatCounted, formatNumber, formatShare } from '../../../lib/text/format-number.ts';
import { planLimits } from '../../../load/plan/limits.ts';
import { wrappedRemedy } from '../../../import/log/other-logs.ts';
import { section } from '../summary.ts';
import { aligned } from './aligned.ts';
import { doubts, formatLines, repeatLines, sourceLines } from './reading-summary.ts';

const barWidth = 30;
/** The default limit of one value in Consul. */
const consulValueBytes = 512 * 1024;

interface Paths {
  readonly out: string;
  readonly data: string;
}

/** Returns the lines that say what the import of a log did, and what to do next. */
export function logSummary(log: AccessLog, selection: Selection, file: DataFile, paths: Paths): readonly string[] {
  const { taken, window, site } = selection;
  const host = log.hidesHosts && log.wantedHost === undefined ? '' : log.sites[site]!.host;
  const total = totalOf(selection);
  const routes = file.routes.map(({ name, requests }) => [formatCount(requests), formatShare(requests, taken), name]);
  return [
    `Access log: the plan has ${formatCount(taken)} of ${formatCounted(total, 'request')}, at ${rateOf(taken, window)} a second${host && `, all to ${host} in the log`}.`,
    `It takes ${nameOfWindow(log, selection)} ${describeWindow(window, log.zoneMinutes)}.`,
    ...section('Check this, because the import is not sure:', doubts(log, selection)),
    ...section('The lines were read as:', formatLines(log)),
    ...section('Sources (--source NAME takes one, and may be repeated):', sourceLines(log, selection)),
    ...section(
      'Requests a second that a plan can send, and the mean of all others (> is taken; --from and --to choose another time):',
      chart(log, selection),
    ),
    ...section('Routes:', aligned(routes)),
    ...section(
      `Left out: ${formatShare(total - taken, total)} of the requests, at ${rateOf(total - taken, window)} a second:`,
      leftOutLines(selection),
    ),
    ...section('Not counted:', [...skippedLines(log), ...repeatedLines(log, selection), ...repeatLines(selection)]),
    ...section('Keep in mind:', cautions(log, selection, paths)),
    ...travelAdvice(file.bytes, paths),
    ...section('Run the plan at the pace of the log, then three times as fast:', [
      `tutti run ${asArgument(paths.out)}`,
      `tutti run ${asArgument(paths.out)} --var speed=3`,
    ]),
  ];
}

const totalOf = ({ taken, leftOut }: Selection): number => taken + sumBy([...leftOut], ([, count]) => count);
const rateOf = (requests: number, { from, to }: Window): string => formatNumber(requests / (to - from));

function nameOfWindow({ span }: AccessLog, { window, traffic }: Selection): string {
  if (window.from === span.from && window.to === span.to) return 'the whole log,';
  return window === traffic.busiest ? `the busiest ${busiestSeconds / 60} minutes,` : 'the time';
}

function chart({ zoneMinutes }: AccessLog, { traffic: { periods }, window }: Selection): readonly string[] {
  const rates = periods.map(({ requests, from, to }) => requests / (to - from));
  const rows = periods.map(({ from, to, peak, others }, at) => [
    `${from < window.to && to > window.from ? '>' : ' '} ${formatTime(from, zoneMinutes)}`,
    rates[at]!.toFixed(2),
    formatCount(peak),
    (others / (to - from)).toFixed(2),
    '█'.repeat(Math.ceil((rates[at]! / Math.max(...rates)) * barWidth)),
  ]);
  return aligned([['from', 'mean', 'peak', 'others', ''], ...rows]);
}

export const leftOutLines = (selection: Selection): readonly string[] =>
  aligned(
    [...selection.leftOut]
      .sort((a, b) => b[1] - a[1])
      .map(([reason, count]) => [
        formatCount(count),
        formatShare(count, totalOf(selection)),
        `${rateOf(count, selection.window)}/s`,
        reasons[reason],
      ]),
  );

/** Describes the lines of the whole log that yield no request. */
export const skippedLines = ({
  counts: { lines, unreadable, unrelated, wrapped },
  firstUnreadable,
}: AccessLog): readonly string[] =>
  [
    unreadable > 0 &&
      `${formatCount(unreadable)} of ${formatCounted(lines, 'line')} cannot be read; the first is ${firstUnreadable}`,
    unrelated > 0 &&
      `${formatCounted(unrelated, 'line')} from other logs than the requests of a load balancer or Cloud Run, which docs/guides/real-traffic.md shows how to export`,
    wrapped > 0 &&
      `${formatCounted(wrapped, 'line')} of a server's own access log in textPayload; to import those instead, ${wrappedRemedy}`,
  ].filter((line) => line !== false);

/** Lists the other sites that have entries in the window, the busiest first. */
const otherSites = (
  { sites }: AccessLog,
  { elsewhere }: Selection,
): readonly { host: string; layer: string; count: number }[] =>
  [...elsewhere].map(([site, count]) => ({ ...sites[site]!, count })).sort((a, b) => b.count - a.count);

function repeatedLines(log: AccessLog, selection: Selection): readonly string[] {
  const { site, copies } = selection;
  const own = log.sites[site]!.layer;
  const layers = [...groupBy(otherSites(log, selection), ({ layer }) => layer)].filter(([layer]) => layer !== own);
  return [
    ...(copies > 0 ? [`${formatCounted(copies, 'duplicate')} with the same timestamp and insertId`] : []),
    ...layers.map(
      ([layer, sites]) =>
        `${formatCounted(
          sumBy(sites, ({ count }) => count),
          'line',
        )} of ${layer}, because the plan follows ${own}, and one request can be in both logs`,
    ),
  ];
}

function cautions(log: AccessLog, selection: Selection, { data }: Paths): readonly string[] {
  const { taken, unserved, pieces, site } = selection;
  const hosts = listHosts(
    otherSites(log, selection).flatMap(({ host }) => (host === log.sites[site]!.host ? [] : host)),
  );
  return [
    hosts !== '' && !log.hidesHosts && `The log also has requests to ${hosts}.`,
    log.mayHaveEnds &&
      'nginx logs when requests end, so a burst that queued is sent too gently. Add rt=$request_time msec=$msec to its log_format.',
    'A log has no bodies or logins. For that part of the load, add a recorded journey at its own rate.',
    'A sampled log is too light. If it has a tenth of the requests, speed=10 gives the real rate.',
    unserved > 0 &&
      `${formatShare(unserved, taken)} of the plan's requests were logged with 3xx or 4xx, and pass with that status too.`,
    pieces > 0 &&
      `${formatCount(pieces)} of the plan's requests got a piece of a file (status 206). Each asks for a range of that size, from the start of the file.`,
    `${data} has no client addresses, but its paths can still be personal. Read it before you share it.`,
    'A GET can have effects, as /unsubscribe?id=7 has. Test a copy of the service.',
  ].filter((line) => line !== false);
}

function travelAdvice(bytes: number, { data }: Paths): readonly string[] {
  if (bytes <= consulValueBytes) return [];
  const isLarge = bytes > planLimits.filesBytes;
  const limit = isLarge
    ? `to travel with the plan (${planLimits.filesBytes / 1024 ** 2} MiB) or through Consul`
    : `for Consul (${consulValueBytes / 1024} KiB)`;
  return section(`${data} has ${formatBytes(bytes)}, which is too large ${limit}. These ways work:`, [
    'tutti run, tutti cloud run and pulumi up need nothing more.',
    `Bucket: upload ${basename(data)} into the plan's folder first, and then the plan.`,
    "Compose: set PLAN_DIR to the plan's folder before docker compose up, and put only the plan into Consul.",
    `Other clusters: copy ${basename(data)} into CLUSTER_FILES_DIR on each node.`,
    `Remove any older ${basename(data)} from Consul, because the nodes would prefer it.`,
  ]);
}
