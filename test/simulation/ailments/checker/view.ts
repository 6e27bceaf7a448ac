import type { RunReport } from '../../../../node/src/load/result/schema/report.ts';
import { describeClaim } from './check.ts';
import { Evidence } from './evidence.ts';
import { begunIn, endedIn, isOk, type Log, openAt, quantiles } from './log.ts';

const maxRows = 45;

/** Returns the claims of a report, and a table of the log with a block of columns for each subject. */
export function viewOf(report: RunReport, log: Log, subjects: readonly string[] = []): readonly string[] {
  const evidence = new Evidence(report, log);
  const shown = [...new Set(['run', ...subjects, ...evidence.claims.map(({ subject }) => subject)])].slice(0, 3);
  const widthMs = Math.ceil(evidence.endMs / maxRows / 1_000) * 1_000;
  const cells = (values: readonly (number | string)[]): string =>
    values.map((value) => String(value).padStart(6)).join('');
  const rows = Array.from({ length: Math.ceil(evidence.endMs / widthMs) }, (_, at) => {
    const window = { fromMs: at * widthMs, toMs: (at + 1) * widthMs };
    const blocks = shown.map((subject) => {
      const own = evidence.of(subject);
      const [begun, ended] = [begunIn(own, window), endedIn(own, window)];
      return [
        begun.length,
        ...quantiles(begun, [0.5, 0.95]).map((ms) => Math.round(ms) || '-'),
        ended.filter(isOk).length,
        ended.filter(evidence.hasFailed).length,
        openAt(own, window.toMs).length,
      ];
    });
    return [[window.fromMs / 1_000], ...blocks].map(cells).join(' |');
  });
  return [
    ...evidence.claims.map((claim) => `${describeClaim(claim)} ${JSON.stringify(claim.figures)} ${claim.text}`),
    `held: ${JSON.stringify(report.held ?? null)}`,
    [
      cells(['']),
      ...shown.map((subject) => ` ${subject}, period ${evidence.periodMs(subject) / 1_000} s`.padEnd(36)),
    ].join(' |'),
    [['second'], ...shown.map(() => ['begun', 'p50', 'p95', 'ok', 'fail', 'open'])].map(cells).join(' |'),
    ...rows,
  ];
}
