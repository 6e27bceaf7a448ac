import { describe, expect, it } from 'vitest';
import { applySliceMs } from '../../../../../node/src/consensus/member/driver/applier.ts';
import { TuttiError } from '../../../../../node/src/lib/errors.ts';
import { bytes, openLeader, outcomeOf } from '../leading-rig.ts';
import { openRig } from '../scripted-rig.ts';
import { batch, entry } from '../test-doubles.ts';

describe('applying entries', () => {
  it('gives the state machine a copy, so that it cannot change the log', async () => {
    const { step, machine } = await openRig();
    const kept: Uint8Array[] = [];
    machine.apply = (command) => String(kept.push(command.fill(0)));
    const logged = entry(1, 'x');
    step({ committed: [logged] });
    expect(kept).toHaveLength(1);
    expect(logged.data).toEqual(bytes('x'));
  });

  it('gives the event loop turns during a long replay, so that heartbeats are handled', async () => {
    const rig = await openRig();
    const { step, machine, time, core } = rig;
    const apply = machine.apply.bind(machine);
    machine.apply = (command) => {
      time.nowMs += 1;
      return apply(command);
    };
    const count = 3 * applySliceMs;
    step({ committed: Array.from({ length: count }, (_, at) => entry(at + 1, `${at}`)) });
    expect(machine.applied).toHaveLength(applySliceMs);
    const before = core.inputs.length;
    step({});
    expect(core.inputs.length).toBe(before + 1);
    expect(machine.applied).toHaveLength(applySliceMs);
    time.runDeferred();
    time.runDeferred();
    expect(machine.applied).toEqual(Array.from({ length: count }, (_, at) => `${at}`));
    expect(rig.events.map((event) => event.kind === 'applied' && event.index)).toEqual(
      [1, 2, 3].map((slice) => slice * applySliceMs),
    );
  });

  it('applies while the disk writes, if no caller awaits a result', async () => {
    const { step, machine, store, time } = await openRig();
    step({ persist: batch(1), committed: [entry(1, 'x')] });
    expect([store.appended, machine.applied]).toEqual([[batch(1)], []]);
    time.runDeferred();
    expect(machine.applied).toEqual(['x']);
  });

  it('applies at once what a caller awaits, whatever the disk is writing', async () => {
    const { step, machine, consensus, time } = await openLeader();
    const proposed = consensus.propose(bytes('x'));
    time.runDeferred();
    step({ persist: batch(2), committed: [entry(1, 'x', 3)] });
    expect(machine.applied).toEqual(['x']);
    await proposed;
  });

  it('applies in a later turn, in order, what an observer causes to be committed', async () => {
    const { step, machine, consensus, time } = await openRig();
    let nested = false;
    consensus.subscribe(
      () => {
        if (nested) return;
        nested = true;
        step({ committed: [entry(2, 'second')] });
      },
      ({ kind }) => kind === 'applied',
    );
    step({ committed: [entry(1, 'first')] });
    expect(machine.applied).toEqual(['first']);
    time.runDeferred();
    expect(machine.applied).toEqual(['first', 'second']);
  });

  it('applies and reports nothing after close, not even the rest of a slice', async () => {
    const { step, machine, time, consensus, events } = await openRig();
    const apply = machine.apply.bind(machine);
    machine.apply = (command) => {
      time.nowMs += applySliceMs;
      return apply(command);
    };
    step({ committed: [entry(1, 'x'), entry(2, 'y')] });
    await consensus.close();
    time.runDeferred();
    expect(machine.applied).toEqual(['x']);
    expect(events).toEqual([{ kind: 'applied', index: 1 }]);
    expect(time.deferredCount).toBe(0);

    const leader = await openLeader();
    leader.consensus.subscribe((event) => {
      if (event.kind === 'leadershipGained') void leader.consensus.close();
    });
    leader.step({ committed: [entry(1, 'x', 3), entry(2, 'y', 3)] });
    expect(leader.machine.applied).toEqual(['x']);
    expect(leader.events.filter(({ kind }) => kind === 'applied')).toEqual([]);
  });

  it('ends the member if the state machine throws, and names the entry, the reason and the remedy, also to the caller', async () => {
    const { step, machine, events, consensus, time } = await openLeader();
    const thrown = new Error('cannot apply');
    machine.apply = (command) => {
      if (Buffer.from(command).toString() === 'poison') throw thrown;
      return '';
    };
    const [first, second] = ['x', 'poison'].map((text) => outcomeOf(consensus.propose(bytes(text))));
    time.runDeferred();
    step({ committed: [entry(1, 'x', 3), entry(2, 'poison', 3)] });
    expect(await first).toMatchObject({ index: 1 });
    const why = 'the state machine threw at entry 2: cannot apply';
    const saysWhy = expect.stringContaining(why) as string;
    const error = {
      code: 'APPLY_FAILED',
      cause: thrown,
      message: expect.stringMatching(`^${why}; .* a build`) as string,
    };
    expect(events.filter(({ kind }) => kind === 'fatal')).toMatchObject([{ error }]);
    expect(await time.settled(second!)).toMatchObject({ code: 'OUTCOME_UNKNOWN', message: saysWhy });
    expect(await time.settled(outcomeOf(consensus.propose(bytes('y'))))).toMatchObject({
      code: 'SHUTTING_DOWN',
      message: saysWhy,
    });
  });

  it("ends the member with the state machine's own error for data of a newer version", async () => {
    const { step, machine, events } = await openLeader();
    const error = new TuttiError('DATA_TOO_NEW', 'start the newer version again');
    machine.apply = () => {
      throw error;
    };
    step({ committed: [entry(1, 'x', 3)] });
    expect(events.filter(({ kind }) => kind === 'fatal')).toMatchObject([{ error }]);
  });
});
