import type { RaftLimits } from '../../../node/src/consensus/raft/core.ts';
import type { Message } from '../../../node/src/consensus/raft/messages.ts';
import { createRaft } from '../../../node/src/consensus/raft/raft.ts';
import type { FaultPlan } from '../faults/faults.ts';
import { wrap } from './mutant.ts';
import type { Mutant } from './mutant.ts';
import type { CreateCore } from '../world/node.ts';

/** Returns a core without some of its limits. */
const without =
  (limit: keyof RaftLimits): CreateCore =>
  (options) =>
    createRaft({ ...options, limits: { ...options.limits, [limit]: Infinity } });

/** Appends in flight are limited only in bytes: there is one for each entry, however many there are. */
const oneForEachEntry: CreateCore = (options) =>
  wrap(createRaft({ ...options, limits: { ...options.limits, maxAppendBytes: Infinity } }), {
    after: (effects) => ({ ...effects, sendNow: effects.sendNow.flatMap(splitAppend) }),
  });

function splitAppend(message: Message): Message[] {
  if (message.kind !== 'appendRequest' || message.entries.length < 2) return [message];
  return message.entries.map((entry, at) => {
    const before = message.entries[at - 1] ?? { index: message.prevLogIndex, term: message.prevLogTerm };
    return { ...message, prevLogIndex: before.index, prevLogTerm: before.term, entries: [entry] };
  });
}

/** Limits that are reached within a few proposals. */
const focus: Partial<FaultPlan> = {
  proposalMeanMs: 5,
  limits: { maxAppendBytes: 200, maxInflightBytes: 300, maxUncommittedBytes: 500, maxProposalBytes: 1_000 },
};

/** The limit on the number of appends in flight is reached first. */
const wide = { maxAppendBytes: 1, maxInflightBytes: 1e6, maxUncommittedBytes: 1e6, maxProposalBytes: 1_000 };

export const boundMutants: readonly Mutant[] = [
  {
    name: 'sends everything a peer lacks in one append',
    withinSeeds: 5,
    foundAs: 'appends are bounded',
    create: without('maxAppendBytes'),
    focus,
  },
  {
    name: 'keeps sending without acknowledgements',
    withinSeeds: 5,
    foundAs: 'windows are bounded',
    create: without('maxInflightBytes'),
    focus,
  },
  {
    name: 'sends an append for each entry, however many are in flight',
    withinSeeds: 5,
    foundAs: 'appends under way are bounded',
    create: oneForEachEntry,
    focus: { size: 3, chaosMs: 1_500, proposalMeanMs: 2, limits: wide },
  },
  {
    name: 'keeps all of the log that a snapshot covers',
    withinSeeds: 5,
    foundAs: 'logs are bounded',
    create: without('maxTrailingBytes'),
    focus: { snapshotMeanMs: 100, maxTrailingBytes: 300 },
  },
  {
    name: 'accepts proposals without limit while it has no quorum (R16)',
    withinSeeds: 5,
    foundAs: 'proposals are bounded',
    create: without('maxUncommittedBytes'),
    focus,
  },
];
