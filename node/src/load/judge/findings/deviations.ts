import { clip } from '../../../lib/text/clip.ts';
import { clockTime, formatCounted } from '../../../lib/text/format-number.ts';
import type { RunReport } from '../../result/schema/report.ts';

/** The JSON result lists them all. */
const maxRegionsNamed = 5;

/** Says how the run differs from the test that was asked for, in ways that its verdict ignores. Null if it does not. */
export function deviationText(report: RunReport): string | null {
  return [missingRegionsText(report), loadChangeText(report)].filter((text) => text !== null).join(', and ') || null;
}

function missingRegionsText({ run, missingRegions = [] }: RunReport): string | null {
  if (missingRegions.length === 0) return null;
  const named = missingRegions.slice(0, maxRegionsNamed).map((name) => clip(name));
  const more = missingRegions.length > named.length ? ` and ${missingRegions.length - named.length} more` : '';
  const regions = `${named.length === 1 ? 'region' : 'regions'} ${named.join(', ')}${more}`;
  return `no load ${run.ended === null ? 'has come' : 'came'} from ${regions}`;
}

function loadChangeText({ loadChanges }: RunReport): string | null {
  // One change has an element for each load that it affects.
  const [firstMs, ...later] = new Set(loadChanges.map(({ fromMs }) => fromMs));
  if (firstMs === undefined) return null;
  const times = later.length === 0 ? '' : ` ${formatCounted(later.length + 1, 'time')}, first`;
  return `the load was changed${times} at ${clockTime(firstMs)}`;
}
