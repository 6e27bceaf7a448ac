import type { LeaderContext } from '../../../../node/src/cluster/coordinator/context.ts';
import { createReplicatedState } from '../../../../node/src/cluster/replicated-state.ts';
import type { CommandBody } from '../../../../node/src/cluster/state/commands.ts';
import { deferred } from '../../../../node/src/lib/async/deferred.ts';
import { LeaderJournal } from '../../../../node/src/server/status/leader-journal.ts';
import { ManualClock } from '../../../support/manual-clock.ts';
import { aPlan } from '../../load/generator/fixtures.ts';

/** A leader with an empty log. `proposed` resolves when it proposes a run, which is never committed. */
export function newLeader(): {
  readonly context: LeaderContext;
  readonly journal: LeaderJournal;
  readonly proposed: Promise<unknown>;
} {
  const state = createReplicatedState().state();
  const { promise: proposed, resolve } = deferred<CommandBody>();
  const context = {
    state: () => state,
    checkPlan: () => Promise.resolve(aPlan({})),
    exclusively: (step: () => unknown) => step(),
    timingsAdvice: () => null,
    shareDigestKey: () => Promise.resolve(),
    waitForMembers: () => Promise.resolve([]),
    members: () => [],
    clock: new ManualClock(),
    unixMs: () => 0,
    propose: (command: CommandBody) =>
      command.kind !== 'submitRun' ? Promise.resolve({}) : new Promise(() => resolve(command)),
  } as unknown as LeaderContext;
  const journal = new LeaderJournal(context, { source: null, writeStatus: () => Promise.resolve(), random: () => 0 });
  return { context, journal, proposed };
}
