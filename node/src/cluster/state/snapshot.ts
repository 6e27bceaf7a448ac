import { invariant } from '../../lib/invariant.ts';
import { emptySeries } from '../../load/aggregate/counting.ts';
import { decodeRegion, type EncodedRegion } from '../../load/aggregate/regions.ts';
import { encodeSample } from '../../load/live-thresholds.ts';
import { encodeScenario, encodeStep } from '../../load/measure/encoding/encoding.ts';
import { baseFormat, checkReadable, firstFormat } from './formats.ts';
import { jsonPieces } from './json-pieces.ts';
import type { ClusterState, Run } from './state.ts';
import {
  fromBaselineTags,
  fromLiteralFields,
  fromStoredPlan,
  type StoredPlan,
  toStoredPlan,
} from '../../load/plan/stored.ts';

type EncodedRun = Omit<Run, 'plan' | 'regions' | 'secondsPerStep' | 'timeline' | 'elections'> &
  Partial<Pick<Run, 'timeline' | 'elections'>> & {
    /** Omitted if it is 1. */
    readonly secondsPerStep?: number;
    /** Only earlier releases wrote these two. */
    readonly hasLiteralFields?: true;
    readonly allowsForPauses?: true;
    readonly plan: StoredPlan;
    readonly regions: readonly EncodedRegion[];
  };

interface Snapshot {
  /** The format of the state (formats.ts). */
  readonly version: number;
  readonly submissions: ClusterState['submissions'];
  readonly sources: ClusterState['sources'];
  readonly sourceProblem: ClusterState['sourceProblem'];
  readonly run: EncodedRun | null;
  /** Omitted if there are none. */
  readonly hosts?: ClusterState['hosts'];
  readonly journal?: ClusterState['journal'];
  readonly sleeping?: ClusterState['sleeping'];
}

/** Encodes the state in one piece; see `snapshotPieces`. */
export function encodeSnapshot(state: ClusterState): Uint8Array {
  return Buffer.concat([...snapshotPieces(state)]);
}

/**
 * Encodes the state as JSON, the same for equal states. The state may change before the last piece is read, because a
 * new state leaves the objects of the old one as they are.
 */
export function snapshotPieces(state: ClusterState): Iterable<Uint8Array> {
  const { format: version, run, submissions, sources, sourceProblem, hosts, journal, sleeping } = state;
  return jsonPieces({
    version,
    submissions,
    sources,
    sourceProblem,
    run: run === null ? null : encodeRun(run),
    ...(hosts !== null && { hosts }),
    ...(journal && { journal }),
    ...(sleeping && { sleeping }),
  });
}

/** The measurements are encoded one step at a time, since those of a large plan take tens of milliseconds. */
function encodeRun({ secondsPerStep, regions, timeline, elections, ...run }: Run): object {
  return {
    ...run,
    plan: toStoredPlan(run.plan),
    ...(timeline.run.length > 0 && { timeline }),
    ...(elections.length > 0 && { elections }),
    ...(secondsPerStep === 1 ? {} : { secondsPerStep }),
    regions: regions.map(({ region, measurements, windows }) => ({
      region,
      measurements: measurements.scenarios.map((scenario) => () => ({
        ...encodeScenario({ ...scenario, steps: [] }),
        steps: scenario.steps.map((step) => () => encodeStep(step)),
      })),
      ...(windows && { windows: windows.map((sample) => () => encodeSample(sample)) }),
    })),
  };
}

/**
 * Decodes a snapshot. Throws DATA_TOO_NEW if a newer version wrote it. The storage has already verified the bytes, so
 * any other unreadable content is a bug. The snapshot of an earlier release is converted here, and gets the values of
 * the fields that it lacks.
 */
export function decodeSnapshot(bytes: Uint8Array): ClusterState {
  const snapshot = JSON.parse(new TextDecoder('utf-8', { fatal: true }).decode(bytes)) as Snapshot;
  const { version: format, submissions, sources, sourceProblem, run, hosts = null, journal, sleeping } = snapshot;
  checkReadable(format, 'the snapshot');
  invariant(format >= firstFormat, `a snapshot of version ${format} is older than any release`);
  const common = {
    format: Math.max(format, baseFormat),
    submissions,
    sources,
    sourceProblem,
    hosts,
    ...(journal && { journal }),
    ...(sleeping && { sleeping }),
  };
  if (run === null) return { ...common, run };
  const { hasLiteralFields: _converted, allowsForPauses: _pauses, ...kept } = run;
  return {
    ...common,
    run: {
      ...emptySeries,
      elections: [],
      ...kept,
      plan: fromBaselineTags(fromLiteralFields(fromStoredPlan(run.plan), format), format),
      regions: run.regions.map(decodeRegion),
    },
  };
}
