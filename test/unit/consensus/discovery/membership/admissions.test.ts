import { describe, expect, it } from 'vitest';
import type { ConsensusStatus } from '../../../../../node/src/consensus/member/consensus.ts';
import {
  Admissions,
  learnerGoneAfterMs,
  wantedAdmissions,
  certainAfterMs,
  type Situation,
  voteDueAfterMs,
} from '../../../../../node/src/consensus/discovery/membership/admissions.ts';
import { TuttiError, type ErrorCode } from '../../../../../node/src/lib/errors.ts';
import { silentLog } from '../../../../../node/src/lib/log.ts';
import { nextMembership } from '../../../../../node/src/consensus/raft/membership/next-membership.ts';
import type { MemberChange } from '../../../../../node/src/consensus/raft/core.ts';
import type { Membership } from '../../../../../node/src/consensus/raft/types.ts';
import type { PeerStatus } from '../../../../../node/src/consensus/transport/transport.ts';
import { ManualTime } from '../../member/manual-time.ts';
import { connected, members, newcomer, situation } from './situation.ts';

const founded = (more: Partial<Membership> = {}): Membership => ({ ...members(['a', 'b', 'c']), ...more });

describe('a leader', () => {
  it('promotes a learner once it is connected, and only then', () => {
    const membership = founded({ learners: ['d'] });
    expect(wantedAdmissions(situation(membership, { located: [newcomer('d')] }))).toEqual([]);
    expect(wantedAdmissions(situation(membership, { peers: [connected('d')] }))).toEqual([
      { kind: 'promote', id: 'd' },
    ]);
  });

  const wantsNoVote = (id: string): PeerStatus => {
    const peer = connected(id);
    return { ...peer, identity: { ...peer.identity!, isLearner: true } };
  };

  it('never promotes a node that wants no vote, and demotes one that no longer wants its vote, itself included', () => {
    const learning = situation(founded({ learners: ['d'] }), { peers: [wantsNoVote('d')] });
    expect(wantedAdmissions(learning)).toEqual([]);
    const peers = [connected('b'), wantsNoVote('c')];
    expect(wantedAdmissions(situation(founded(), { peers }))).toEqual([{ kind: 'demote', id: 'c' }]);
    expect(wantedAdmissions(situation(founded(), { isLearner: true }))).toEqual([{ kind: 'demote', id: 'a' }]);
  });

  it('demotes no voter while another node is about to get a vote, because the cluster would tolerate fewer failures', () => {
    const peers = [connected('b'), wantsNoVote('c'), connected('d')];
    const membership = founded({ learners: ['d'] });
    const waitingMs = new Map([['d', 0]]);
    expect(wantedAdmissions(situation(membership, { peers, waitingMs }))).toEqual([{ kind: 'promote', id: 'd' }]);
    // It was only just admitted and is not connected yet.
    expect(wantedAdmissions(situation(membership, { peers: peers.slice(0, 2), waitingMs }))).toEqual([]);
  });

  it('waits a minute for a node that is about to get a vote, and not for one that wants none', async () => {
    const time = new ManualTime();
    const [made, warnings]: [MemberChange[], string[]] = [[], []];
    const admissions = new Admissions({
      consensus: {
        status: () => situation(founded({ learners: ['full', 'x'] })).status as ConsensusStatus,
        peers: () => [connected('b'), wantsNoVote('c'), connected('full'), wantsNoVote('x')],
        changeMembers: async ([change]) => {
          if (change!.kind === 'promote') throw new TuttiError('NOT_CAUGHT_UP', 'it lacks the log');
          made.push(change!);
          await new Promise(() => undefined);
        },
      },
      isLearner: false,
      decide: wantedAdmissions,
      clock: time.clock,
      log: { ...silentLog, warn: (_fields, line) => void warnings.push(line) },
    });
    for (let ms = 0; ms < voteDueAfterMs; ms += 1_000) {
      admissions.act();
      await new Promise((turn) => setImmediate(turn));
      expect(made).toEqual([]);
      time.advance(1_000);
    }
    admissions.act();
    await new Promise((turn) => setImmediate(turn));
    expect(made).toEqual([{ kind: 'demote', id: 'c' }]);
    expect(warnings).toEqual([expect.stringMatching(/"full".*: it lacks the log$/)]);
  });

  it('admits no node of another cluster, and no former member that may still be stopping', () => {
    const former = newcomer('d', { clusterId: 'x' });
    const forMs = (ms: number): Partial<Situation> => ({ located: [former], answeringMs: new Map([['s', ms]]) });
    expect(wantedAdmissions(situation(founded(), forMs(certainAfterMs - 1)))).toEqual([]);
    expect(wantedAdmissions(situation(founded(), forMs(certainAfterMs)))).toMatchObject([
      { kind: 'addLearner', id: 'd' },
    ]);
    const stranger = { ...forMs(certainAfterMs), located: [newcomer('d', { clusterId: 'y' })] };
    expect(wantedAdmissions(situation(founded(), stranger))).toEqual([]);
  });

  it('removes a voter that has a new disk and admits it again, but not one that is away for a moment', () => {
    const located = [newcomer('c', { incarnation: 'c2' })];
    const away = (ms: number): Partial<Situation> => ({
      located,
      peers: [connected('b')],
      awayMs: new Map([['c', ms]]),
    });
    expect(wantedAdmissions(situation(founded(), away(certainAfterMs - 1)))).toEqual([]);
    expect(wantedAdmissions(situation(founded(), away(certainAfterMs)))).toEqual([{ kind: 'remove', id: 'c' }]);
    const without = founded({ voters: founded().voters.filter(({ id }) => id !== 'c') });
    expect(wantedAdmissions(situation(without, { located }))).toMatchObject([{ kind: 'addLearner', id: 'c' }]);
  });

  it('does not count a node with another disk as connected, although it connects and is refused again and again', () => {
    const time = new ManualTime();
    const replaced = connected('c');
    const identity = { ...replaced.identity!, incarnation: 'c2' };
    let knocks: readonly PeerStatus[] = [];
    const made: MemberChange[] = [];
    const admissions = new Admissions({
      consensus: {
        status: () => situation(founded()).status as ConsensusStatus,
        peers: () => [connected('b'), ...knocks],
        changeMembers: (changes) => Promise.resolve(void made.push(...changes)),
      },
      isLearner: false,
      decide: (seen) => (made.length > 0 ? [] : wantedAdmissions(seen)),
      clock: time.clock,
      log: silentLog,
    });
    admissions.found([newcomer('c', { incarnation: 'c2' })]);
    for (let ms = 0; ms < certainAfterMs; ms += 1_000) {
      expect(made).toEqual([]);
      time.advance(1_000);
      knocks = [{ ...replaced, identity }];
      admissions.act();
      knocks = [];
      admissions.act();
    }
    expect(made).toEqual([{ kind: 'remove', id: 'c' }]);
  });

  it('removes a learner that stays away', () => {
    const membership = founded({ learners: ['d'] });
    const away = (ms: number): Partial<Situation> => ({ awayMs: new Map([['d', ms]]) });
    expect(wantedAdmissions(situation(membership, away(learnerGoneAfterMs - 1)))).toEqual([]);
    expect(wantedAdmissions(situation(membership, away(learnerGoneAfterMs)))).toEqual([{ kind: 'remove', id: 'd' }]);
  });

  it('admits others while a founder with a known id has never connected, and leaves that one to the Raft core', () => {
    const membership = founded({ unmet: 1, awaited: ['e'] });
    expect(wantedAdmissions(situation(membership, { located: [newcomer('e')] }))).toEqual([]);
    const located = [newcomer('e'), newcomer('d')];
    expect(wantedAdmissions(situation(membership, { located }))).toMatchObject([{ kind: 'addLearner', id: 'd' }]);
  });

  it('changes nothing while a founder without a known id has never connected, or while another change is half done', () => {
    const located = [newcomer('d')];
    expect(wantedAdmissions(situation(founded({ unmet: 1 }), { located }))).toEqual([]);
    expect(wantedAdmissions(situation(founded({ outgoing: { voters: [], unmet: 0 } }), { located }))).toEqual([]);
    expect(wantedAdmissions(situation(null, { located }))).toEqual([]);
  });

  it('is the only one that changes the membership', () => {
    const follower = { status: { leading: false, membership: founded(), nodeId: 'a' }, located: [newcomer('d')] };
    expect(wantedAdmissions({ ...situation(founded()), ...follower })).toEqual([]);
  });
});

describe('a membership change that is refused', () => {
  /** Makes three rounds with a core that refuses the changes in `refusals`, by kind and id. */
  async function looked(start: Membership, more: Partial<Situation>, refusals: Readonly<Record<string, ErrorCode>>) {
    let membership = start;
    const [tried, warnings]: [string[], string[]] = [[], []];
    const admissions = new Admissions({
      consensus: {
        status: () => situation(membership).status as ConsensusStatus,
        peers: () => situation(membership, more).peers,
        changeMembers: ([change]) => {
          const name = `${change!.kind} ${change!.id}`;
          tried.push(name);
          const code = refusals[name];
          if (code !== undefined) return Promise.reject(new TuttiError(code, `no ${name}`));
          membership = nextMembership(membership, [change!], (id) => `${id}1`) as Membership;
          return Promise.resolve();
        },
      },
      isLearner: false,
      decide: wantedAdmissions,
      clock: new ManualTime().clock,
      log: { ...silentLog, warn: (_fields, line) => void warnings.push(line) },
    });
    for (let look = 0; look < 3; look++) {
      admissions.found(more.located ?? []);
      await new Promise((turn) => setImmediate(turn));
    }
    return { membership, tried, warnings };
  }

  it('does not hold up the others, and is logged once', async () => {
    const more = {
      located: ['rack1/n4', 'e', 'f'].map((id) => newcomer(id)),
      peers: ['b', 'c', 'full', 'd'].map(connected),
    };
    const refusals = { 'addLearner rack1/n4': 'CHANGE_IMPOSSIBLE', 'promote full': 'NOT_CAUGHT_UP' } as const;
    const { membership, tried, warnings } = await looked(founded({ learners: ['full', 'd'] }), more, refusals);
    expect(membership.voters.map(({ id }) => id)).toEqual(['a', 'b', 'c', 'd']);
    expect(membership.learners).toEqual(['full', 'e', 'f']);
    expect(warnings).toHaveLength(1);
    // Changes are made one at a time, and each is followed by a new decision.
    expect(tried.slice(0, 3)).toEqual(['addLearner rack1/n4', 'addLearner e', 'addLearner rack1/n4']);
  });

  it('is not followed by another one if its outcome is unknown: that takes long, and an absent member may be back', async () => {
    const more = { located: [newcomer('d'), newcomer('e')] };
    const { tried } = await looked(founded(), more, { 'addLearner d': 'OUTCOME_UNKNOWN' });
    expect(tried).toEqual(['addLearner d', 'addLearner d', 'addLearner d']);
  });
});
