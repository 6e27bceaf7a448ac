import type { RunReport } from '../../result/schema/report.ts';
import { formatCounted, formatRate } from '../../../lib/text/format-number.ts';

/** Says a rate of iterations, and that of their requests if it is clearly another. */
export function ratesText(ratePerSecond: number, requestsPerSecond = ratePerSecond): string {
  const differs = Math.abs(requestsPerSecond / ratePerSecond - 1) > 0.1;
  return `${shortRate(ratePerSecond)} iterations/s${differs ? ` (${shortRate(requestsPerSecond)} requests/s)` : ''}`;
}

/** Formats a rate with three digits, and without a fraction of zero. */
export const shortRate = (perSecond: number): string =>
  perSecond >= 100 ? formatRate(perSecond) : String(Number(perSecond.toPrecision(3)));

/** Tells of the highest rate that held under a growing load, as a sentence without a full stop. */
export function heldText({ held, verdict }: RunReport): string | null {
  if (held === undefined) return null;
  const { ratePerSecond, requestsPerSecond, users, limit } = held;
  const isDoubtful = verdict.kind === 'generator-limited' && verdict.limitedBy === undefined;
  const doubt = isDoubtful ? '; the generators could not keep up, so the target may hold more' : '';
  if (ratePerSecond === null) return `no rate held${limit ? `: ${limit.text}` : ''}${doubt}`;
  const withUsers = users === undefined ? '' : `, with ${formatCounted(users, 'user')}`;
  const noHigherLoad = users === undefined ? '; the load went no higher for long' : '';
  const beyond = limit ? `; beyond that, ${limit.text}` : noHigherLoad;
  return `the highest rate that held was ${ratesText(ratePerSecond, requestsPerSecond)}${withUsers}${beyond}${doubt}`;
}
