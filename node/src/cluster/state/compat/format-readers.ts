import { formatOf, type LogFormat } from './formats.ts';
import type { CommandBody } from '../commands.ts';
import type { ClusterState } from '../state.ts';
import { TuttiError } from '../../../lib/errors.ts';

/** The log format that a run needs in order to be counted by the newest rules. */
const newestRulesFormat = 25;

export interface FormatReader {
  readonly node: string;
  /** The newest log format that the node can read, or null if this node has no record of it. */
  readonly readableFormat: number | null;
}

/**
 * Throws UPGRADE_NEEDED if one of the nodes could not read the command. Once the log contains a command of the same
 * format, there is nothing to check: from then on, the handshake refuses nodes that cannot read it.
 */
export function checkAllCanRead(
  command: CommandBody,
  state: Pick<ClusterState, 'format'>,
  allReaders: () => readonly FormatReader[],
): void {
  const needed = formatOf(command);
  if (needed !== null) checkAllKnow(needed, state, allReaders);
}

/** Like `checkAllCanRead`, but for a feature that the caller names. */
export function checkAllKnow(
  needed: LogFormat,
  { format }: Pick<ClusterState, 'format'>,
  allReaders: () => readonly FormatReader[],
): void {
  if (needed.number <= format) return;
  const { tooOld, unknown, remedy } = nonReaders(needed.number, allReaders());
  if (tooOld.length + unknown.length === 0) return;
  const problem =
    tooOld.length > 0
      ? `not every member can read ${needed.feature}, which needs a newer version of tutti`
      : `it is unknown whether every member can read ${needed.feature}`;
  throw new TuttiError('UPGRADE_NEEDED', `${problem}: ${remedy}`);
}

/** Says what a run loses by being counted by earlier rules. */
export const lossBy = (rules: 2 | 3 | 4 | undefined): string => losses[rules ?? 1];

const losses = {
  1: 'its response times leave out requests that got no response',
  2: 'its rates include requests that begin after the end of the load',
  3: 'it draws scenarios at random, keeps all logins of a user in one session, and may run a user twice when the user moves',
  4:
    'it may repeat rows of test data while others stay unused, and gives equal cached logins one session; ' +
    'older nodes also drop some response headers and trailers, and give no gRPC status to a call that breaks off',
};

/** Warns that a run is counted by earlier rules, and says how to avoid that in the next run. */
export function earlierRulesWarning(rules: 2 | 3 | 4 | undefined, readers: readonly FormatReader[]): string {
  const effect = `the run is counted by the rules of an earlier release, so ${lossBy(rules)}`;
  const { remedy } = nonReaders(newestRulesFormat, readers);
  return remedy === '' ? effect : `${effect}. Before the next run, ${remedy}`;
}

/** Returns the nodes that cannot read the format, those whose format is unknown, and what to do about both. */
function nonReaders(
  format: number,
  readers: readonly FormatReader[],
): Record<'tooOld' | 'unknown', readonly FormatReader[]> & { readonly remedy: string } {
  const tooOld = readers.filter(({ readableFormat }) => readableFormat !== null && readableFormat < format);
  const unknown = readers.filter(({ readableFormat }) => readableFormat === null);
  const remedies = [
    ...(tooOld.length > 0 ? [`upgrade ${namesOf(tooOld)}`] : []),
    ...(unknown.length > 0
      ? [`start ${namesOf(unknown)}, whose version the leader does not know, or remove nodes that are gone for good`]
      : []),
  ];
  return { tooOld, unknown, remedy: remedies.join('; ') };
}

function namesOf(readers: readonly FormatReader[]): string {
  const names = readers.map(({ node }) => node).sort();
  return `${names.length === 1 ? 'node' : 'nodes'} ${names.join(', ')}`;
}

/** This node has already accepted the plan, so a leader that rejects it must run another version. */
export function asVersionMismatch(error: TuttiError, leader: string, hasValues: boolean): TuttiError {
  if (error.code === 'NOT_SET_UP' && hasValues)
    return new TuttiError('UPGRADE_NEEDED', `the leader, node ${leader}, is too old for --pass-env: upgrade all nodes`);
  if (error.code !== 'PLAN_INVALID') return error;
  // A check that ran out of time or memory says nothing about the version. Only the message shows that to another node.
  if (error.message.startsWith('the plan could not be checked')) return error;
  return new TuttiError(
    'UPGRADE_NEEDED',
    `the leader, node ${leader}, runs a version of tutti that cannot read this plan: upgrade it. Its error: ${error.message}`,
  );
}
