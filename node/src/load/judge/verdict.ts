import { rulesOf } from '../result/compat/counting-rules.ts';
import type { Finding, Verdict } from '../result/schema/report.ts';
import { limitOf } from './blame.ts';
import { shortenedNotes } from './chained-loads.ts';
import { regionsBehindStall } from './delays.ts';
import { regionsBehindDrops } from './drops.ts';
import { generatorLimits } from './generator-limits.ts';
import { found } from './measurement-codes.ts';
import { missingLoad } from './missing-load.ts';
import { ofEachLoad, type JudgedLoad, type VerdictInput } from './verdict-input.ts';
import { clockTime } from '../../lib/text/format-number.ts';

/**
 * Judges whether the measurements describe the load that the plan asks for. Missing data takes precedence over late
 * data, but the verdict lists all reasons. Each load is held to its own counts, so that a large one hides no small one.
 */
export function judgeMeasurement(
  judged: VerdictInput,
  loads: readonly JudgedLoad[] = [judged],
): { readonly verdict: Verdict; readonly findings: readonly Finding[] } {
  const missing = missingLoad(judged, loads);
  if (judged.neverBegan) return { verdict: { kind: 'aborted', reasons: textsOf(missing) }, findings: missing };
  const others = [
    ...generatorLimits(judged, loads),
    ...overlapNotes(judged),
    ...lateStopNotes(judged),
    ...ofEachLoad(loads, shortenedNotes),
  ];
  const limiting = others.filter(({ effect }) => effect === 'limited');
  const notes = others.filter(({ effect }) => effect === 'note');
  const flawless = judged.run.ended === null ? 'running' : 'valid';
  const kind = missing.length > 0 ? 'degraded' : limiting.length > 0 ? 'generator-limited' : flawless;
  return {
    verdict: {
      kind,
      reasons: textsOf([...missing, ...limiting]),
      ...(kind === 'generator-limited' && causeOf(limiting, judged, loads)),
      ...(notes.length > 0 && { notes: textsOf(notes) }),
    },
    findings: [...missing, ...limiting, ...notes],
  };
}

const textsOf = (findings: readonly Finding[]): readonly string[] => findings.map(({ text }) => text);

function causeOf(
  limiting: readonly Finding[],
  judged: VerdictInput,
  loads: readonly JudgedLoad[],
): Pick<Verdict, 'limitedBy' | 'regions'> {
  const limitedBy = limitOf(limiting);
  if (limitedBy === undefined || !rulesOf(judged.run).hasDetails) return {};
  const regions = limitedBy === 'stall' ? regionsBehindStall(judged) : regionsBehindDrops(judged, loads);
  return { limitedBy, ...(regions.length > 0 && { regions }) };
}

const overlapNotes = ({ possibleOverlaps = [] }: VerdictInput): readonly Finding[] =>
  possibleOverlaps.map(({ node, atMs }) =>
    found(
      'users_may_overlap',
      `node ${node} could not be reached when its users moved at ${clockTime(atMs)}, so their last iterations there may ` +
        'have overlapped with their first ones on other nodes',
      { atMs },
      { subject: `node:${node}` },
    ),
  );

function lateStopNotes({ lateStops = [] }: VerdictInput): readonly Finding[] {
  if (lateStops.length === 0) return [];
  const nodes = `${lateStops.length === 1 ? 'node' : 'nodes'} ${lateStops.map(({ node }) => node).join(', ')}`;
  const untilMs = Math.max(...lateStops.map((each) => each.untilMs));
  return [
    found(
      'stop_late',
      `the stop did not reach ${nodes} in time, so load may have been sent until ${clockTime(untilMs)}`,
      { nodes: lateStops.length, untilMs },
    ),
  ];
}
