import { TuttiError } from '../../../lib/errors.ts';
import { formatOfMeasurements } from '../../../load/measure/encoding/newer-fields.ts';
import { secretsIn } from '../../../load/plan/secrets.ts';
import { templateExpressions, variablesIn } from '../../../load/plan/steps.ts';
import { hasTemplatesInLenientFields } from '../../../load/plan/stored.ts';
import type { CommandBody } from '../commands.ts';
import { formatOfPlan, hasNewerExpressions } from './plan-formats.ts';

/** A version of what the log and snapshots may contain. */
export interface LogFormat {
  readonly number: number;
  /** The feature that the format added, in words that fit after "not every member can read". */
  readonly feature: string;
  /**
   * Returns whether a command needs this format for another reason than a key of a plan (plan-formats.ts) or a field
   * of the measurements (load/measure). This is called for every proposed command, so it must be quick.
   */
  readonly isUsedBy?: (command: CommandBody) => boolean;
}

/** The format that every version can read. Commands in this format have no `format` field. */
export const firstFormat = 6;

/** A leader of this format also reads `untilMs` in the messages of agents. */
export const handOverFormat = 19;

/** A node of this format also takes the values of `--pass-env`. */
export const passedValuesFormat = 24;

/** A node of this format also takes a brake from its peers, and as the leader it records when each agent braked. */
export const brakeFormat = 24;

/** The first log format whose nodes understand notices of progress. */
export const noticesFormat = 24;

/** A node of this format also knows the label, the expected regions and the skipped thresholds of a run. */
export const labelsFormat = 26;

/**
 * Every later format, oldest first. Add a row for a new command or a new field: the leader then proposes it only once
 * every member can read it. Never remove a row, because old logs still contain its commands.
 */
export const laterFormats: readonly LogFormat[] = [
  {
    number: 7,
    feature: 'the variable ${newUuid}',
    isUsedBy: (command) => command.kind === 'submitRun' && variablesIn(command.plan).has('newUuid'),
  },
  {
    number: 8,
    feature: 'a time series with wider steps',
    isUsedBy: (command) => command.kind === 'widenSteps',
  },
  {
    number: 9,
    feature: 'the desired number of nodes',
    isUsedBy: (command) => command.kind === 'setHosts',
  },
  {
    number: 10,
    feature: 'the requests, extractions or assertions of this plan',
    isUsedBy: (command) => command.kind === 'submitRun' && hasTemplatesInLenientFields(command.plan),
  },
  {
    number: 11,
    feature: 'a load that changes over time (ramp, dailytraffic or stages)',
    isUsedBy: (command) => command.kind === 'changeLoad' && command.terms.curve !== undefined,
  },
  {
    number: 12,
    feature: 'standby load',
    isUsedBy: (command) => command.kind === 'endStandby',
  },
  { number: 13, feature: 'redirects, failed assertions or reasons of errors in the measurements' },
  {
    number: 14,
    feature: 'test data, files or secrets in plans',
    isUsedBy: (command) => command.kind === 'submitRun' && secretsIn(command.plan).length > 0,
  },
  {
    number: 15,
    feature: 'thresholds',
    isUsedBy: (command) =>
      (command.kind === 'countIntervals' && command.regions.some(({ windows }) => windows !== undefined)) ||
      (command.kind === 'beginDraining' && command.stop.threshold !== undefined),
  },
  {
    number: 16,
    feature: 'config.connections, or more than 10,000 workers',
    isUsedBy: (command) =>
      (command.kind === 'submitRun' && hasManyWorkers(command.plan)) ||
      (command.kind === 'changeLoad' && hasManyWorkers(command.terms)),
  },
  { number: 17, feature: 'large files that each node reads itself' },
  {
    number: 18,
    feature: 'times by outcome and by phase, examples of requests, or the keys of a plan for them',
    isUsedBy: (command) => command.kind === 'submitRun' && command.rules !== undefined,
  },
  {
    number: handOverFormat,
    feature: 'the hand-over of the load of a node that shuts down',
    isUsedBy: (command) => command.kind === 'handOver',
  },
  {
    number: 20,
    feature: 'the expressions, flow, retries or authentication of this plan',
    isUsedBy: (command) => command.kind === 'submitRun' && templateExpressions(command.plan).length > 0,
  },
  {
    number: 21,
    feature: 'setup, teardown or a fixed number of iterations',
    isUsedBy: ({ kind }) => kind === 'beginOnce' || kind === 'endOnce' || kind === 'dealIterations',
  },
  { number: 22, feature: 'HTTP/2, proxies, streams, WebSocket or gRPC' },
  {
    number: 23,
    feature:
      'rates that leave out the time after the load, config.cookies, config.gracefulStop, base64Url, parseJson, ' +
      'message.bytes, auth.form, the newer keys of sockets, streams and gRPC calls, or the path, url or cookies of a response',
    isUsedBy: (command) =>
      (command.kind === 'submitRun' && (command.rules === 3 || hasNewerExpressions(command.plan))) ||
      (command.kind === 'beginDraining' && command.stop.abortReason !== undefined),
  },
  {
    number: 24,
    feature:
      'dealt weights, several loads, regions, pacing, data sets, onStart, onStop, finally, profiles, metrics, code, or the other keys and functions of version 0.5',
    isUsedBy: (command) =>
      (command.kind === 'submitRun' && (command.rules === 4 || command.hasPassedValues === true)) ||
      (command.kind === 'changeLoad' && command.otherTerms !== undefined) ||
      (command.kind === 'countIntervals' && command.intervals[0]?.loads !== undefined) ||
      (command.kind === 'dealIterations' && (command.pool ?? command.request.claimed) !== undefined) ||
      command.kind === 'reportVisits' ||
      command.kind === 'giveUpVisits',
  },
  {
    number: 25,
    feature:
      'a feature of 0.6.0 (status records, afterScenario, gRPC reflection, "each" in queries and forms, thresholds with "only", "jsonPath" or "xpath" in place of "path" in assertions, JSONPaths with match, search or over eight parentheses, the new order of rows, nextRow, request.resources, clearCookies, data with "from", large files with "columns", a weight or load of 0, ${scenarioIteration} or cache.session)',
    isUsedBy: (command) =>
      command.kind === 'changeJournal' ||
      command.kind === 'endLoad' ||
      (command.kind === 'submitRun' && command.rules === 5),
  },
  {
    number: labelsFormat,
    feature: 'idleMinutes, or the label, the expected regions, the skipped thresholds or the warning codes of a run',
    isUsedBy: (command) =>
      (command.kind === 'submitRun' &&
        (command.label ?? command.expectedRegions ?? command.skippedThresholds ?? command.allowsForPauses) !==
          undefined) ||
      command.kind === 'sleep' ||
      (command.kind === 'changeJournal' &&
        command.records.some(({ label, state }) => label !== undefined || state === 'asleep')),
  },
  {
    number: 27,
    feature:
      'random arrivals, a load that follows timestamps, rawPath, allowLost, whole rows of data, a large file of JSON Lines, a variable in :nth-child, or a logged status',
    isUsedBy: (command) =>
      command.kind === 'changeLoad' &&
      [command.terms, ...(command.otherTerms ?? [])].some(({ curve }) => curve?.model === 'timestamps'),
  },
  {
    number: 28,
    feature:
      'monitoring, auth.selfSigned, auth.header, response.bodyBytes, a method with variables, or the sizes and addresses of responses',
    isUsedBy: (command) => command.kind === 'finishRun' && command.readings !== undefined,
  },
];

/** With more than 10,000 workers, older nodes would give several iterations the same number. */
const hasManyWorkers = ({ workers }: { readonly workers: number | null }): boolean => (workers ?? 0) > 10_000;

/** The newest format that this version can read. */
export const newestFormat = laterFormats.at(-1)?.number ?? firstFormat;

/** Returns the format that a reader of the command needs, or null if every version can read it. */
export function formatOf(command: CommandBody): LogFormat | null {
  const declared = declaredFormat(command);
  return laterFormats.findLast(({ number, isUsedBy }) => number === declared || isUsedBy?.(command)) ?? null;
}

function declaredFormat(command: CommandBody): number {
  if (command.kind === 'submitRun') return formatOfPlan(command.plan);
  if (command.kind !== 'countIntervals') return 0;
  return formatOfMeasurements(command.regions.flatMap(({ measurements }) => measurements));
}

/** Throws DATA_TOO_NEW if this version cannot read the format. `what` names the log entry or the snapshot. */
export function checkReadable(format: number, what: string): void {
  if (format <= newestFormat) return;
  throw new TuttiError(
    'DATA_TOO_NEW',
    `${what} was written by a newer version of tutti: ` + 'start the newer version again with this data directory',
  );
}

export interface AnnouncedPeer {
  readonly identity: { readonly nodeId: string; readonly readableFormat?: number | null } | null;
}

/** Returns whether a peer has announced that it reads the log format. */
export const peerReadsFormat = (peers: readonly AnnouncedPeer[], node: string, format: number): boolean =>
  peers.some(({ identity }) => identity?.nodeId === node && (identity.readableFormat ?? 0) >= format);
