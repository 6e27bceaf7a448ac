import type { Effects, RaftCore, RaftOptions } from '../../../node/src/consensus/raft/core.ts';
import { RaftLog } from '../../../node/src/consensus/raft/state/log.ts';
import type { AppendRequest, Message } from '../../../node/src/consensus/raft/messages.ts';
import { createRaft } from '../../../node/src/consensus/raft/raft.ts';
import type { Mutant } from './mutant.ts';
import { around, wrap } from './mutant.ts';
import { cutOffLeaders } from './mutant-focus.ts';

/**
 * Scenario R4: the last entry of an append is written again, which truncates everything after it, even without a
 * conflict.
 */
function cutsOffWhatFollows(options: RaftOptions): RaftCore {
  const core = createRaft(options);
  const isBehind = ({ entries }: AppendRequest): boolean => {
    const { commitIndex, lastIndex } = core.status();
    const index = entries.at(-1)?.index ?? 0;
    return index > commitIndex && index < lastIndex;
  };
  return around(core, (input, nowMs) => {
    const step = (): Effects => core.step(input, nowMs);
    const isOld = input.kind === 'message' && input.message.kind === 'appendRequest' && isBehind(input.message);
    return isOld ? withoutEntry(input.message.entries.at(-1)!.index, step) : step();
  });
}

/** Runs a step as if no log had this entry. */
function withoutEntry(index: number, step: () => Effects): Effects {
  const { prototype } = RaftLog;
  const termAt = Object.getOwnPropertyDescriptor(prototype, 'termAt')!;
  const real = termAt.value as RaftLog['termAt'];
  const hiding = function (this: RaftLog, at: number): number | null {
    return at === index ? null : real.call(this, at);
  };
  Object.defineProperty(prototype, 'termAt', { ...termAt, value: hiding });
  try {
    return step();
  } finally {
    Object.defineProperty(prototype, 'termAt', termAt);
  }
}

/**
 * Scenario R12: a leader with a full window waits for an acknowledgement and never asks whether the messages were lost.
 */
function neverAsksAgain(options: RaftOptions): RaftCore {
  return wrap(createRaft(options), {
    after: (effects, _core, input) => {
      if (input.kind !== 'message' || input.message.kind !== 'heartbeatResponse') return effects;
      const isQuestion = (message: Message): boolean =>
        message.kind === 'appendRequest' && message.entries.length === 0;
      return { ...effects, sendNow: effects.sendNow.filter((message) => !isQuestion(message)) };
    },
  });
}

/** Scenario S6: a leader keeps waiting for the acknowledgement of a snapshot after the transfer has ended. */
function waitsForTheSnapshot(options: RaftOptions): RaftCore {
  return wrap(createRaft(options), {
    before: (input) => (input.kind === 'snapshotEnded' ? { kind: 'tick' } : input),
  });
}

/** Bugs in handling old or lost messages. */
export const messageMutants: readonly Mutant[] = [
  {
    name: 'truncates the log after an old append (R4)',
    withinSeeds: 10,
    foundAs: 'committed is durable',
    create: cutsOffWhatFollows,
    focus: cutOffLeaders,
  },
  {
    name: 'never asks whether a window was lost (R12)',
    withinSeeds: 20,
    foundAs: 'liveness',
    create: neverAsksAgain,
  },
  {
    name: 'waits for the acknowledgement of a snapshot (S6)',
    withinSeeds: 40,
    foundAs: 'liveness',
    create: waitsForTheSnapshot,
    focus: {
      size: 3,
      crashLeader: 0.2,
      downMeanMs: 30,
      snapshotMeanMs: 10,
      crashAtElection: 0,
      network: { minDelayMs: 2, maxDelayMs: 60, straggle: 0.03, drop: 0.05, duplicate: 0.1 },
    },
  },
];
