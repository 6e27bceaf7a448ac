import { invariant } from '../../lib/invariant.ts';
import { emptySeries } from '../../load/aggregate/counting.ts';
import { decodeRegion, type EncodedRegion } from '../../load/aggregate/regions.ts';
import { encodeSample } from '../../load/live-thresholds.ts';
import { encodeScenario, encodeStep } from '../../load/measure/encoding/encoding.ts';
import { checkReadable, firstFormat } from './compat/formats.ts';
import { jsonPieces } from './json-pieces.ts';
import { readPlan, writePlan } from './compat/literal-fields.ts';
import type { ClusterState, Run } from './state.ts';
import { fromStoredPlan, type StoredPlan, toStoredPlan } from '../../load/plan/stored.ts';

type EncodedRun = Omit<Run, 'plan' | 'regions' | 'secondsPerStep' | 'timeline' | 'elections'> &
  Partial<Pick<Run, 'timeline' | 'elections'>> & {
    /** Omitted if it is 1, as in the first release, so that all members write the same bytes. */
    readonly secondsPerStep?: number;
    readonly plan: StoredPlan;
    readonly regions: readonly EncodedRegion[];
  };

interface Snapshot {
  /** The format of the state (formats.ts). Older versions can read the snapshot until a newer format has been used. */
  readonly version: number;
  readonly submissions: ClusterState['submissions'];
  readonly sources: ClusterState['sources'];
  readonly sourceProblem: ClusterState['sourceProblem'];
  readonly run: EncodedRun | null;
  /** Omitted if there are none, as in the first release. */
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
    run: run === null ? null : encodeRun(run, version),
    ...(hosts !== null && { hosts }),
    ...(journal && { journal }),
    ...(sleeping && { sleeping }),
  });
}

/** The measurements are encoded one step at a time, since those of a large plan take tens of milliseconds. */
function encodeRun({ secondsPerStep, regions, timeline, elections, ...run }: Run, format: number): object {
  return {
    ...run,
    plan: toStoredPlan(writePlan(run, format)),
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
 * any other unreadable content is a bug. Older snapshots lack the fields of later formats: give those their values
 * here.
 */
export function decodeSnapshot(bytes: Uint8Array): ClusterState {
  const snapshot = JSON.parse(new TextDecoder('utf-8', { fatal: true }).decode(bytes)) as Snapshot;
  const { version: format, submissions, sources, sourceProblem, run, hosts = null, journal, sleeping } = snapshot;
  checkReadable(format, 'the snapshot');
  invariant(format >= firstFormat, `a snapshot of version ${format} is older than any release`);
  const common = {
    format,
    submissions,
    sources,
    sourceProblem,
    hosts,
    ...(journal && { journal }),
    ...(sleeping && { sleeping }),
  };
  if (run === null) return { ...common, run };
  return {
    ...common,
    run: {
      ...emptySeries,
      elections: [],
      ...run,
      ...readPlan(fromStoredPlan(run.plan), format),
      regions: run.regions.map(decodeRegion),
    },
  };
}
