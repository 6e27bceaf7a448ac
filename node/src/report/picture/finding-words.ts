import { formatBytes, formatCounted, formatMs, formatShare } from '../../lib/text/format-number.ts';
import { roundRate } from '../../load/figures/run.ts';
import { subjectWords } from '../../load/figures/names.ts';
import type { Finding, RunReport } from '../../load/result/schema/report.ts';

/**
 * Shortens a finding to a label, because its sentence stands right above the picture. A code of a later release
 * keeps its sentence.
 */
export function briefText(finding: Finding, report: RunReport): string {
  const words = wordsOf(finding);
  if (words === null) return finding.text;
  const part = subjectWords(finding.subject, report);
  return part === null ? words : `${words} (${part})`;
}

function wordsOf({ code, figures }: Finding): string | null {
  const { servedPerSecond = 0, failedShare = 0, usualMs = 0, slowMs = 0, users = 0, status } = figures;
  const { bytes = 0, usualBytes = 0 } = figures;
  const rate = roundRate(servedPerSecond);
  const failed = status === undefined ? 'failed' : `failed with status ${status}`;
  switch (code) {
    case 'target_overloaded':
      return `overloaded: served ${rate} a second`;
    case 'target_saturated':
      return `levelled off at ${rate} a second with ${formatCounted(users, 'user')}`;
    case 'target_capped':
      return `served ${rate} a second, the rest ${failed}`;
    case 'target_failing':
      return `${formatShare(failedShare, 1)} ${failed}`;
    case 'target_slowing':
      return `steadily slower: from ${formatMs(usualMs)} to ${formatMs(slowMs)}`;
    case 'target_slow':
      return `slow: ${formatMs(slowMs)} instead of ${formatMs(usualMs)}`;
    case 'target_slow_tail':
      return `slow tail: p${figures['percentile']} ${formatMs(slowMs)} instead of ${formatMs(usualMs)}`;
    case 'target_slow_start':
      return `slow start: ${formatMs(slowMs)}`;
    case 'response_size_changed':
      return `other responses: ${formatBytes(bytes)} instead of ${formatBytes(usualBytes)}`;
    case 'response_address_changed':
      return 'ended at another address';
    case 'steps_end_at_one_page':
      return 'steps ended at one page';
    default:
      return null;
  }
}
