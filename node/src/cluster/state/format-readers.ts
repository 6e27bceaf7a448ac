import { TuttiError } from '../../lib/errors.ts';
import type { LogFormat } from './formats.ts';
import type { ClusterState } from './state.ts';

export interface FormatReader {
  readonly node: string;
  /** The newest log format that the node can read, or null if this node has no record of it. */
  readonly readableFormat: number | null;
}

/**
 * Throws UPGRADE_NEEDED if one of the nodes could not read the format that a command needs. Once the log contains a
 * command of that format, there is nothing to check: from then on, the handshake refuses nodes that cannot read it.
 */
export function checkAllCanRead(
  needed: LogFormat | null,
  { format }: Pick<ClusterState, 'format'>,
  allReaders: () => readonly FormatReader[],
): void {
  if (needed === null || needed.number <= format) return;
  const readers = allReaders();
  const tooOld = readers.filter(({ readableFormat }) => readableFormat !== null && readableFormat < needed.number);
  const unknown = readers.filter(({ readableFormat }) => readableFormat === null);
  const remedies = [
    ...(tooOld.length > 0 ? [`upgrade ${namesOf(tooOld)}`] : []),
    ...(unknown.length > 0
      ? [`start ${namesOf(unknown)}, whose version the leader does not know, or remove nodes that are gone for good`]
      : []),
  ];
  if (remedies.length === 0) return;
  const problem =
    tooOld.length > 0
      ? `not every member can read ${needed.feature}, which needs a newer version of tutti`
      : `it is unknown whether every member can read ${needed.feature}`;
  throw new TuttiError('UPGRADE_NEEDED', `${problem}: ${remedies.join('; ')}`);
}

function namesOf(readers: readonly FormatReader[]): string {
  const names = readers.map(({ node }) => node).sort();
  return `${names.length === 1 ? 'node' : 'nodes'} ${names.join(', ')}`;
}

/** This node has already accepted the plan, so a leader that rejects it must run another version. */
export function asVersionMismatch(error: TuttiError, leader: string): TuttiError {
  if (error.code !== 'PLAN_INVALID') return error;
  // A check that ran out of time or memory says nothing about the version. Only the message shows that to another node.
  if (error.message.startsWith('the plan could not be checked')) return error;
  return new TuttiError(
    'UPGRADE_NEEDED',
    `the leader, node ${leader}, runs a version of tutti that cannot read this plan: upgrade it. Its error: ${error.message}`,
  );
}
