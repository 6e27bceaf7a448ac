import { describe, expect, it } from 'vitest';
import { initialMembership } from '../../../../../node/src/consensus/raft/state/membership.ts';
import { TuttiError } from '../../../../../node/src/lib/errors.ts';
import { maxInboxInputs } from '../../../../../node/src/consensus/member/driver/raft-driver.ts';
import { InvariantViolation } from '../../../../../node/src/lib/invariant.ts';
import { emptyHardState } from '../../../../../node/src/consensus/raft/types.ts';
import type { Entry } from '../../../../../node/src/consensus/raft/types.ts';
import { turn } from '../manual-time.ts';
import { openRig } from '../scripted-rig.ts';
import {
  ManualStore,
  ScriptedCore,
  ack,
  batch,
  entry,
  heartbeat,
  ledCore,
  peer,
  roleChanged,
} from '../test-doubles.ts';

describe('messages and the disk', () => {
  it('holds a promise until its own batch is durable (E3)', async () => {
    const { step, store, transport } = await openRig();
    step({ persist: batch(1), sendAfterPersist: [ack(1)] });
    step({ persist: batch(2), sendAfterPersist: [ack(2)] });
    await store.finish(1);
    expect(transport.messages()).toEqual(['ack 1']);
    await store.finish(2);
    expect(transport.messages()).toEqual(['ack 1', 'ack 2']);
  });

  it('holds the promise of a step that wrote nothing until all earlier batches are durable', async () => {
    const { step, store, transport } = await openRig();
    step({ persist: batch(1) });
    step({ persist: batch(2) });
    step({ sendAfterPersist: [ack(7)] });
    await store.finish(1);
    expect(transport.messages()).toEqual([]);
    await store.finish(2);
    expect(transport.messages()).toEqual(['ack 7']);
  });

  it('sends a promise at once if nothing is being written', async () => {
    const { step, transport } = await openRig();
    step({ sendAfterPersist: [ack(3)] });
    expect(transport.messages()).toEqual(['ack 3']);
  });

  it('tells the core what is durable, after sending the promises that depended on it (R10)', async () => {
    const { step, store, core, transport } = await openRig();
    step({ persist: batch(4), sendAfterPersist: [ack(4)] });
    let sentBefore: string[] = [];
    core.respond = (input) => {
      if (input.kind === 'persisted') sentBefore = transport.messages();
      return {};
    };
    expect(core.fedKinds()).not.toContain('persisted');
    await store.finish(4);
    expect(core.inputs.at(-1)).toEqual({ kind: 'persisted', ticket: 4 });
    expect(sentBefore).toEqual(['ack 4']);
  });

  it('keeps the order of effects if a transport answers from within send: no step begins inside another (R11)', async () => {
    const { step, core, transport } = await openRig();
    transport.onSend = () => {
      transport.onSend = () => undefined;
      core.respond = () => ({ sendNow: [heartbeat(9)] });
      transport.handlers.onFrame(peer('b'), { kind: 'raft', message: { ...heartbeat(5), from: 'b', to: 'a' } });
    };
    step({ sendNow: [heartbeat(1), heartbeat(2)] });
    expect(transport.messages()).toEqual(['heartbeat 1', 'heartbeat 2', 'heartbeat 9']);
  });

  it("tells the core that a long frame is arriving, since its sender's heartbeats wait behind it", async () => {
    const { core, transport } = await openRig();
    transport.handlers.onArriving(peer('b'));
    expect(core.inputs.at(-1)).toEqual({ kind: 'arriving', from: 'b' });
  });

  it('limits the messages that a transport delivers from within send', async () => {
    const { step, core, transport } = await openRig();
    transport.onSend = () => {
      transport.onSend = () => undefined;
      for (let round = 0; round < maxInboxInputs + 50; round++) {
        transport.handlers.onFrame(peer('b'), { kind: 'raft', message: { ...heartbeat(round), from: 'b', to: 'a' } });
      }
    };
    const before = core.inputs.length;
    step({ sendNow: [heartbeat(1)] });
    expect(core.inputs.length - before).toBe(1 + maxInboxInputs);
  });
});

describe('errors that end the node', () => {
  it('a failed write: nothing more is sent, and everything closes (W5, L11)', async () => {
    const { step, store, transport, events, consensus, time } = await openRig();
    step({ persist: batch(1), sendAfterPersist: [ack(1)] });
    await store.fail(1, new TuttiError('DISK_FAILED', 'no space left'));
    expect(events.at(-1)).toMatchObject({ kind: 'fatal', error: { code: 'DISK_FAILED' } });
    step({ sendNow: [heartbeat(2)] });
    expect(transport.messages()).toEqual([]);
    await turn();
    expect([transport.closed, store.closed]).toEqual([true, true]);
    await expect(time.settled(consensus.propose(Buffer.from('x')))).rejects.toMatchObject({ code: 'SHUTTING_DOWN' });
  });

  it('a broken invariant of the core, which even a late subscriber learns of', async () => {
    const { core, transport, consensus } = await openRig();
    core.respond = () => {
      throw new InvariantViolation('two leaders');
    };
    transport.handlers.onPeerUp(peer('b'));
    const late: unknown[] = [];
    const unsubscribe = consensus.subscribe((event) => {
      unsubscribe();
      late.push(event);
    });
    consensus.subscribe(
      (event) => late.push(event),
      ({ kind }) => kind === 'fatal',
    );
    await turn();
    const message = 'invariant violated: two leaders';
    expect(late).toMatchObject([
      { kind: 'stopped', reason: message },
      { kind: 'fatal', error: { message } },
    ]);
  });

  it('an observer that throws, after the other observers were told', async () => {
    const { consensus, step, events } = await openRig();
    consensus.subscribe(() => {
      throw new Error('bug');
    });
    step({ events: [{ kind: 'leaderChanged', leaderId: 'b', term: 2 }] });
    expect(events.map(({ kind }) => kind)).toEqual(['raft', 'fatal']);
  });

  it('a commit that skips an entry', async () => {
    const { step, events } = await openRig();
    step({ committed: [entry(2, 'x')] });
    expect(events).toMatchObject([{ kind: 'fatal', error: { name: 'InvariantViolation' } }]);
  });
});

it('a disk that fails while nobody writes, without waiting for the next write', async () => {
  const { store, events } = await openRig();
  store.failIdle(new TuttiError('DISK_FAILED', 'EIO'));
  expect(events.map(({ kind }) => kind)).toEqual(['fatal']);
});

describe('the timer', () => {
  it("ticks at the core's deadline, not before", async () => {
    const { core, time, step } = await openRig();
    core.deadline = time.nowMs + 50;
    step({});
    const before = core.inputs.length;
    time.advance(49);
    time.runDeferred();
    expect(core.inputs.length).toBe(before);
    time.advance(1);
    time.runDeferred();
    expect(core.inputs.at(-1)).toEqual({ kind: 'tick' });
  });

  it('waits again instead of ticking if the deadline has moved, and leaves one timer', async () => {
    const { core, time, step } = await openRig({ core: ledCore() });
    core.deadline = time.nowMs + 50;
    step({});
    core.deadline = time.nowMs + 100;
    step({});
    const before = core.inputs.length;
    time.advance(50);
    time.runDeferred();
    expect(core.inputs.length).toBe(before);
    expect(time.timersMs).toEqual([time.nowMs + 50]);
  });

  it('reads what arrived during a stall of the process before it ticks (H5)', async () => {
    const { core, time, step } = await openRig({ core: ledCore() });
    core.deadline = time.nowMs + 50;
    step({});
    time.advance(5_000);
    // The heartbeat waiting in the socket is read in the same turn, and moves the deadline.
    core.deadline = time.nowMs + 150;
    step({});
    time.runDeferred();
    expect(core.fedKinds().filter((kind) => kind === 'tick')).toHaveLength(1);
    expect(time.timersMs).toEqual([time.nowMs + 150]);
  });

  it('is cancelled by close', async () => {
    const { time, consensus } = await openRig();
    await consensus.close();
    await turn();
    expect(time.timersMs).toEqual([]);
    expect(time.deferredCount).toBe(0);
  });
});

describe('the cluster id that a node announces (ADR 40)', () => {
  const membership = initialMembership({ clusterId: 'c9', voters: [], unmet: 0 });

  it('is empty while the founding entry is only appended, and known once it is committed', async () => {
    const { step, core, identity } = await openRig();
    core.state = { ...core.state, membership };
    step({ events: [{ kind: 'membershipChanged', membership, index: 1, term: 1, reason: '' }] });
    expect(identity().clusterId).toBeNull();
    step({ committed: [{ index: 1, term: 1, kind: 'membership', data: new Uint8Array() }] });
    expect(identity().clusterId).toBe('c9');
  });

  const founding: Entry = { index: 1, term: 1, kind: 'membership', data: new Uint8Array() };

  it.each([
    ['unknown if only the first entries of terms follow the founding, which may never have been committed', null, []],
    ['known if a command follows', 'c9', [entry(3, 'x')]],
    ['known if a membership change follows', 'c9', [{ ...founding, index: 3 }]],
  ])('after a restart is %s', async (_, clusterId, entries) => {
    const core = new ScriptedCore();
    core.state = { ...core.state, membership };
    const store = new ManualStore();
    store.recovered = {
      hardState: { ...emptyHardState, term: 1 },
      base: { index: 0, term: 0 },
      entries: [founding, entry(2), ...entries],
    };
    const { identity } = await openRig({ core, store });
    expect(identity()).toMatchObject({ clusterId, nodeId: 'a', listedSize: 3 });
  });

  it('comes with a hash that tells whether two lists have the same names, if both name all members', async () => {
    const hashOf = async (...listedIds: string[]): Promise<unknown> =>
      (await openRig({ listedIds })).identity().listedHash;
    const hash = await hashOf('a', 'b', 'c');
    expect(hash).toEqual(expect.any(String));
    expect(await hashOf('c', 'a', 'b')).toBe(hash);
    expect(await hashOf('d', 'b', 'c')).not.toBe(hash);
    expect(await hashOf('a', 'b')).toBeNull();
  });
});

describe('leadership', () => {
  it('counts once an entry of its own term is applied, and ends with its reason', async () => {
    const { step, events, consensus } = await openRig();
    step({ events: [roleChanged('leader', 3)] });
    step({ committed: [entry(1, 'of an earlier leader', 2)] });
    expect(consensus.status().leading).toBe(false);
    step({ committed: [entry(2, null, 3)] });
    expect(consensus.status().leading).toBe(true);
    step({ events: [roleChanged('follower', 4, 'b is in term 4')] });
    expect(consensus.status().leading).toBe(false);
    expect(events.filter(({ kind }) => kind.startsWith('leadership'))).toEqual([
      { kind: 'leadershipGained', term: 3 },
      { kind: 'leadershipLost', term: 3, reason: 'b is in term 4' },
    ]);
  });

  it('is not reported as lost if it was never reported as gained', async () => {
    const { step, events } = await openRig();
    step({ events: [roleChanged('leader', 3)] });
    step({ events: [roleChanged('follower', 4)] });
    step({ committed: [entry(1, null, 3)] });
    expect(events.filter(({ kind }) => kind.startsWith('leadership'))).toEqual([]);
  });
});
