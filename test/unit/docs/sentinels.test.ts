import { describe, expect, it } from 'vitest';
import { errorCodes } from '../../../node/src/lib/errors.ts';
import { codesIn, tableUnder } from './consensus-tables.ts';

/** The errors that other consensus services export, and those that they keep to themselves. */
const sentinels = [
  'NotLeader',
  'NoLeader',
  'NotStarted',
  'AlreadyStarted',
  'NodeNotFound',
  'ClusterNotFound',
  'StorageUnavailable',
  'TransportUnavailable',
  'DiscoveryUnavailable',
  'NoQuorum',
  'InvalidTerm',
  'StaleTerm',
  'LogInconsistent',
  'SnapshotFailed',
  'CompactionFailed',
  'ElectionTimeout',
  'InvalidPeer',
  'PeerExists',
  'PeerNotFound',
  'InsufficientPeers',
  'InvalidConfig',
  'NoAvailablePeers',
  'FailoverFailed',
  'OperationFailed',
  'ReplicationFailed',
  'Timeout',
  'ConnectionFailed',
  'StaleRead',
  'RateLimitExceeded',
  'AuthenticationFailed',
  'PoolExhausted',
  'ConnectionTimeout',
];

/** What is told, or shown, in other ways than by an error. */
const otherAnswers = ['cannot arise: ', 'an event, not an error', 'a `problem` '];

describe('the errors in docs/consensus-reference.md', () => {
  it.each(['result', 'refused with', 'error elsewhere'])(
    'are codes that there are, in the table under "%s"',
    (header) => {
      const codes = tableUnder(header).flatMap(([first, second]) =>
        codesIn(header === 'error elsewhere' ? second! : first!),
      );
      expect(codes.length).toBeGreaterThan(4);
      expect(codes.filter((code) => !(code in errorCodes))).toEqual([]);
    },
  );

  it.each(sentinels)('say once what %s is here: a code, or why it cannot arise', (sentinel) => {
    const rows = tableUnder('error elsewhere').filter(([names]) => names!.split(/[,;]\s*/).includes(sentinel));
    expect(rows).toHaveLength(1);
    const here = rows[0]![1]!;
    expect(/^`[A-Z_]+`/.test(here) || otherAnswers.some((answer) => here.startsWith(answer)), here).toBe(true);
  });

  it('name no other sentinels', () => {
    const named = tableUnder('error elsewhere').flatMap(([names]) => names!.split(/[,;]\s*/));
    expect(named.toSorted()).toEqual(sentinels.toSorted());
  });
});
