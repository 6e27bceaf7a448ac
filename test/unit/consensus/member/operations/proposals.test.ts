import { describe, expect, it } from 'vitest';
import type { StateMachine } from '../../../../../node/src/consensus/member/consensus.ts';
import { defaultRaftLimits } from '../../../../../node/src/consensus/member/options.ts';
import { commitTimeoutMs, maxPendingProposals } from '../../../../../node/src/consensus/member/operations/proposals.ts';
import type { RaftInput } from '../../../../../node/src/consensus/raft/core.ts';
import { initialMembership } from '../../../../../node/src/consensus/raft/state/membership.ts';
import { bytes, openLeader, outcomeOf } from '../leading-rig.ts';
import type { Rig } from '../scripted-rig.ts';
import { openRig } from '../scripted-rig.ts';
import { entry, roleChanged } from '../test-doubles.ts';
import { errorWith } from '../../../../support/error-with.ts';

const proposed = (inputs: readonly RaftInput[]): string[][] =>
  inputs.flatMap((input) => (input.kind === 'propose' ? [input.data.map((data) => Buffer.from(data).toString())] : []));

describe('a proposal', () => {
  it('times out only once its bytes have stopped advancing towards the voters', async () => {
    const { consensus, core, time, transport } = await openLeader();
    const membership = initialMembership({ clusterId: 'c', voters: [{ id: 'b', incarnation: '1' }], unmet: 0 });
    core.state = { ...core.state, membership };
    const movedAtMs = time.clock.nowMs() + commitTimeoutMs - 1;
    Object.assign(transport, { logTransfer: () => ({ movedAtMs }) });
    const late = outcomeOf(consensus.propose(bytes('x')));
    time.runDeferred();
    time.advance(commitTimeoutMs);
    expect(consensus.stats().proposals.unknown).toBe(0);
    time.advance(commitTimeoutMs);
    expect(await time.settled(late)).toMatchObject({ code: 'OUTCOME_UNKNOWN' });
  });

  it('is copied at once, so that the caller can reuse its memory', async () => {
    const { consensus, time, core } = await openLeader();
    const scratch = bytes('x');
    void outcomeOf(consensus.propose(scratch));
    scratch.write('y');
    time.runDeferred();
    scratch.write('z');
    expect(proposed(core.inputs)).toEqual([['x']]);
  });

  it('that no majority can write ends as unknown, and a later commit does no harm (W8)', async () => {
    const { consensus, time, step, machine } = await openLeader();
    const late = outcomeOf(consensus.propose(bytes('x')));
    time.runDeferred();
    time.advance(commitTimeoutMs);
    expect(await time.settled(late)).toMatchObject(errorWith('OUTCOME_UNKNOWN', 'it was not committed within 30 s'));
    step({ committed: [entry(1, 'x', 3)] });
    time.runDeferred();
    expect(machine.applied).toEqual(['x']);
    const next = consensus.propose(bytes('y'));
    time.runDeferred();
    step({ committed: [entry(2, 'y', 3)] });
    await expect(next).resolves.toEqual({ index: 2, result: 'Y' });
  });

  it('that is committed is answered when it is applied, however long that takes', async () => {
    const stateMachine: StateMachine<string> = {
      apply: (command) => {
        rig.time.nowMs += commitTimeoutMs;
        return Buffer.from(command).toString();
      },
    };
    const rig: Rig = await openLeader({ stateMachine });
    const all = ['x', 'y', 'z'].map((text) => outcomeOf(rig.consensus.propose(bytes(text))));
    rig.time.runDeferred();
    rig.step({ committed: [entry(1, 'x', 3), entry(2, 'y', 3)] });
    rig.time.advance(0);
    expect(await rig.time.settled(all[2]!)).toMatchObject({ code: 'OUTCOME_UNKNOWN' });
    rig.time.runDeferred();
    expect(await Promise.all(all.slice(0, 2))).toEqual([
      { index: 1, result: 'x' },
      { index: 2, result: 'y' },
    ]);
  });

  it('shares one input of the core with all others of the same turn', async () => {
    const { consensus, time, core, step } = await openLeader();
    const all = Promise.all(['x', 'y', 'z'].map((text) => consensus.propose(bytes(text))));
    expect(proposed(core.inputs)).toEqual([]);
    time.runDeferred();
    expect(proposed(core.inputs)).toEqual([['x', 'y', 'z']]);
    step({ committed: [entry(1, 'x', 3), entry(2, 'y', 3), entry(3, 'z', 3)] });
    await expect(all).resolves.toEqual([
      { index: 1, result: 'X' },
      { index: 2, result: 'Y' },
      { index: 3, result: 'Z' },
    ]);
  });

  describe('that arrives while another is neither durable here nor committed', () => {
    async function oneUnderWay(): Promise<Rig & { readonly next: Promise<unknown> }> {
      const rig = await openLeader();
      void outcomeOf(rig.consensus.propose(bytes('x')));
      rig.time.runDeferred();
      const next = outcomeOf(Promise.all(['y', 'z'].map((text) => rig.consensus.propose(bytes(text)))));
      rig.time.runDeferred();
      expect(proposed(rig.core.inputs)).toEqual([['x']]);
      return { ...rig, next };
    }

    it('waits with all others until the disk has it', async () => {
      const { core, store } = await oneUnderWay();
      await store.finish(1);
      expect(proposed(core.inputs)).toEqual([['x'], ['y', 'z']]);
    });

    it('waits until the other is committed without this disk', async () => {
      const { core, step } = await oneUnderWay();
      step({ committed: [entry(1, 'x', 3)] });
      expect(proposed(core.inputs)).toEqual([['x'], ['y', 'z']]);
    });

    it('waits until the leadership is lost, and is then not appended', async () => {
      const { core, step, time, next } = await oneUnderWay();
      core.respond = () => ({ proposal: { accepted: false, reason: 'notLeader', leaderId: 'b' } });
      step({ events: [roleChanged('follower', 4, 'b is in term 4')] });
      expect(await time.settled(next)).toMatchObject({ code: 'NOT_LEADER' });
    });

    it('waits until this member ends', async () => {
      const { consensus, time, next } = await oneUnderWay();
      void consensus.close();
      expect(await time.settled(next)).toMatchObject({ code: 'SHUTTING_DOWN' });
    });
  });

  it('is split into inputs of at most one append message; a larger one goes alone (H1)', async () => {
    const limits = { ...defaultRaftLimits, maxAppendBytes: 4 };
    const { consensus, time, core } = await openLeader({ limits });
    for (const text of ['ab', 'cd', 'e', 'too long', 'f']) void outcomeOf(consensus.propose(bytes(text)));
    time.runDeferred();
    expect(proposed(core.inputs)).toEqual([['ab', 'cd'], ['e'], ['too long'], ['f']]);
  });

  it('has an unknown outcome if another entry takes its place', async () => {
    const { consensus, time, step } = await openLeader();
    const promise = consensus.propose(bytes('x'));
    time.runDeferred();
    step({ committed: [entry(1, 'of another leader', 4)] });
    await expect(time.settled(promise)).rejects.toMatchObject({ code: 'OUTCOME_UNKNOWN' });
  });

  it('has an unknown outcome if the leadership is lost, unless it is already committed (H3)', async () => {
    const { consensus, time, step } = await openLeader();
    const committed = consensus.propose(bytes('x'));
    const appended = consensus.propose(bytes('y'));
    time.runDeferred();
    step({ committed: [entry(1, 'x', 3)], events: [roleChanged('follower', 4, 'b is in term 4')] });
    await expect(committed).resolves.toEqual({ index: 1, result: 'X' });
    await expect(time.settled(appended)).rejects.toMatchObject(errorWith('OUTCOME_UNKNOWN', 'b is in term 4'));
  });

  it.each([
    ['notLeader', 'NOT_LEADER', '"b"'],
    ['notReady', 'BUSY', ''],
    ['busy', 'BUSY', ''],
    ['tooLarge', 'TOO_LARGE', ''],
  ] as const)('that the core refuses as %s is %s', async (reason, code, named) => {
    const { consensus, time, core } = await openRig();
    core.respond = () => ({ proposal: { accepted: false, reason, leaderId: 'b' } });
    await expect(time.settled(consensus.propose(bytes('x')))).rejects.toMatchObject(errorWith(code, named));
  });

  it.each([['text'], [[1, 2]], [undefined]])(
    'that is not bytes is refused alone, with the remedy: %j',
    async (command) => {
      const { consensus, time, core } = await openLeader();
      void outcomeOf(consensus.propose(bytes('x')));
      expect(await time.settled(outcomeOf(consensus.propose(command as never)))).toMatchObject(
        errorWith('NOT_BYTES', 'Buffer.from(text)'),
      );
      time.runDeferred();
      expect(proposed(core.inputs)).toEqual([['x']]);
    },
  );

  it('that is too large is refused alone, without the others of its turn', async () => {
    const limits = { ...defaultRaftLimits, maxProposalBytes: 3 };
    const { consensus, time, core } = await openLeader({ limits });
    void outcomeOf(consensus.propose(bytes('abc')));
    expect(await time.settled(outcomeOf(consensus.propose(bytes('abcd'))))).toMatchObject({ code: 'TOO_LARGE' });
    time.runDeferred();
    expect(proposed(core.inputs)).toEqual([['abc']]);
  });

  it('beyond the limits on number and bytes is refused as busy', async () => {
    const { consensus, time } = await openLeader({ limits: { ...defaultRaftLimits, maxUncommittedBytes: 10 } });
    void outcomeOf(consensus.propose(Buffer.alloc(8)));
    expect(await time.settled(outcomeOf(consensus.propose(Buffer.alloc(3))))).toMatchObject({ code: 'BUSY' });
    const other = await openLeader();
    for (let count = 0; count < maxPendingProposals; count++) void outcomeOf(other.consensus.propose(bytes('x')));
    other.time.runDeferred();
    expect(await other.time.settled(outcomeOf(other.consensus.propose(bytes('x'))))).toMatchObject({ code: 'BUSY' });
  });

  it('is unknown at shutdown if it was appended, and refused if it was not (H3)', async () => {
    const { consensus, time } = await openLeader();
    const appended = outcomeOf(consensus.propose(bytes('x')));
    time.runDeferred();
    const waiting = outcomeOf(consensus.propose(bytes('y')));
    await consensus.close();
    expect(await time.settled(appended)).toMatchObject({ code: 'OUTCOME_UNKNOWN' });
    expect(await time.settled(waiting)).toMatchObject({ code: 'SHUTTING_DOWN' });
    expect(await time.settled(outcomeOf(consensus.propose(bytes('z'))))).toMatchObject({ code: 'SHUTTING_DOWN' });
  });
});
