import type { Effects, RaftCore, RaftInput, RaftOptions } from '../../../node/src/consensus/raft/core.ts';
import { createRaft } from '../../../node/src/consensus/raft/raft.ts';
import type { SnapshotMetadata } from '../../../node/src/consensus/raft/types.ts';
import type { FaultPlan } from '../faults/faults.ts';
import { anyCheck, around, join } from './mutant.ts';
import type { Mutant } from './mutant.ts';

/** Constant compactions, down to the last entry, and members that are away for a long time. */
const manySnapshots: Partial<FaultPlan> = {
  priorities: [0, 0, 0, 0, 0],
  leaseDriftPpm: null,
  snapshotMeanMs: 15,
  maxTrailingBytes: 0,
  maxTransferMs: 30,
  crashMeanMs: 400,
  downMeanMs: 400,
  cutMeanMs: 500,
  cutForMeanMs: 400,
  proposalMeanMs: 10,
};

function withSnapshot(input: RaftInput, change: (snapshot: SnapshotMetadata) => SnapshotMetadata): RaftInput {
  return input.kind === 'snapshotInstalled' ? { ...input, snapshot: change(input.snapshot) } : input;
}

/** Scenario S8: the log is removed while the snapshot is still being written. */
function compactsBeforeTheSnapshotIsDurable(options: RaftOptions): RaftCore {
  const core = createRaft(options);
  let begun: SnapshotMetadata | null = null;
  const step = (input: RaftInput, nowMs: number): Effects => {
    if (begun === null) return core.step(input, nowMs);
    const effects = core.step({ kind: 'snapshotSaved', snapshot: begun }, nowMs);
    begun = null;
    return join(effects, core.step(input, nowMs));
  };
  return around(core, step, (index) => (begun = core.snapshotAt(index)));
}

/** Scenario S3: any snapshot that arrives replaces the log, even if more is committed here (camunda/zeebe#14367). */
function installsOlderSnapshots(options: RaftOptions): RaftCore {
  let core = createRaft(options);
  let tickets = 0;
  let lastTicket = 0;
  const step = (input: RaftInput, nowMs: number): Effects => {
    const { term, votedFor, commitIndex } = core.status();
    if (input.kind !== 'snapshotInstalled' || input.snapshot.index > commitIndex) {
      const mapped = input.kind === 'persisted' ? { ...input, ticket: input.ticket - tickets } : input;
      const effects = core.step(mapped, nowMs);
      if (effects.persist === null) return effects;
      lastTicket = effects.persist.ticket + tickets;
      return { ...effects, persist: { ...effects.persist, ticket: lastTicket } };
    }
    const { snapshot } = input;
    const hardState = { ...options.hardState, term, votedFor };
    tickets = lastTicket;
    core = createRaft({ ...options, hardState, snapshot, base: snapshot, entries: [] });
    return core.step({ kind: 'tick' }, nowMs);
  };
  return {
    step,
    snapshotAt: (index) => core.snapshotAt(index),
    deadlineMs: () => core.deadlineMs(),
    status: () => core.status(),
  };
}

/**
 * Scenario S10: a snapshot does not include the members, so those of the earlier log count, or only the node itself.
 */
function forgetsWhoCounts(options: RaftOptions): RaftCore {
  const alone = (snapshot: SnapshotMetadata): SnapshotMetadata => ({
    ...snapshot,
    membership: { ...snapshot.membership, voters: [options.self], unmet: 0 },
  });
  const core = createRaft(options.snapshot === null ? options : { ...options, snapshot: alone(options.snapshot) });
  return around(core, (input, nowMs) => core.step(withSnapshot(input, alone), nowMs));
}

/** The last entry of an installed snapshot is remembered with the wrong term. */
function remembersAnotherTerm(options: RaftOptions): RaftCore {
  const core = createRaft(options);
  const change = (snapshot: SnapshotMetadata): SnapshotMetadata => ({ ...snapshot, term: core.status().term });
  return around(core, (input, nowMs) => core.step(withSnapshot(input, change), nowMs));
}

/** Scenario S2: a node that receives a snapshot discards its log, including later entries that it has acknowledged. */
function throwsAwayWhatFollows(options: RaftOptions): RaftCore {
  const core = createRaft(options);
  const step = (input: RaftInput, nowMs: number): Effects => {
    const effects = core.step(input, nowMs);
    if (input.kind !== 'snapshotInstalled' || effects.committed.length === 0 || effects.persist === null)
      return effects;
    return { ...effects, persist: { ...effects.persist, truncateFrom: input.snapshot.index + 1 } };
  };
  return around(core, step);
}

/** A snapshot is acknowledged when it has arrived, before the new beginning of the log is written. */
function acknowledgesBeforeTheLogBegins(options: RaftOptions): RaftCore {
  const core = createRaft(options);
  const step = (input: RaftInput, nowMs: number): Effects => {
    const effects = core.step(input, nowMs);
    if (input.kind !== 'snapshotInstalled') return effects;
    return { ...effects, sendNow: [...effects.sendNow, ...effects.sendAfterPersist], sendAfterPersist: [] };
  };
  return around(core, step);
}

const focus = manySnapshots;
/**
 * A leader keeps the log after a snapshot that it is sending, so little follows a snapshot unless the next one is taken
 * at once.
 */
const smallAndQuick: Partial<FaultPlan> = {
  ...focus,
  size: 3,
  chaosMs: 6_000,
  cutMeanMs: Infinity,
  proposalMeanMs: 20,
  downMeanMs: 30,
  transferMeanMs: Infinity,
  snapshotMeanMs: 10,
  crashAtElection: 0,
  maxTransferMs: 2,
  maxSyncMs: 1,
};

export const snapshotMutants: readonly Mutant[] = [
  {
    name: 'compacts before the snapshot is durable (S8)',
    withinSeeds: 3,
    foundAs: 'what is compacted is durable',
    create: compactsBeforeTheSnapshotIsDurable,
    focus,
  },
  {
    name: 'installs an older snapshot over a newer log (S3)',
    withinSeeds: 10,
    foundAs: /EntriesLost|monotonic commit/,
    create: installsOlderSnapshots,
    focus,
  },
  {
    name: 'forgets who counts (S10)',
    withinSeeds: 5,
    foundAs: 'leader completeness',
    create: forgetsWhoCounts,
    focus,
  },
  {
    name: 'remembers another term (S1)',
    withinSeeds: 5,
    foundAs: anyCheck,
    create: remembersAnotherTerm,
    focus,
  },
  {
    name: 'discards entries after a snapshot (S2)',
    withinSeeds: 40,
    foundAs: /promise is durable|log matching/,
    create: throwsAwayWhatFollows,
    focus: smallAndQuick,
  },
  {
    name: 'acknowledges before the log begins',
    withinSeeds: 25,
    foundAs: 'promise is durable',
    create: acknowledgesBeforeTheLogBegins,
    focus,
  },
];
