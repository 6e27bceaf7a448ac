import { beforeEach, describe, expect, it, vi } from 'vitest';
import { initialState } from '../../../../node/src/cluster/state/reducer/reducer.ts';
import type { SourceDecision } from '../../../../node/src/cluster/state/state.ts';
import type { ConsensusStatus, ObservedEvent } from '../../../../node/src/consensus/member/consensus.ts';
import { TuttiError } from '../../../../node/src/lib/errors.ts';
import { silentLog } from '../../../../node/src/lib/log.ts';
import { FileDelivery } from '../../../../node/src/server/plan-source/file-delivery.ts';
import type { PlanDelivery } from '../../../../node/src/server/plan-source/source.ts';
import type { PlanSource } from '../../../../node/src/server/plan-source/source.ts';
import type { PeerStatus } from '../../../../node/src/consensus/transport/transport.ts';
import { observed } from '../../../support/observed.ts';
import { checkPlanHere } from '../../../../node/src/load/validate/check-plan.ts';
import { peer as identityOf } from '../../consensus/member/test-doubles.ts';
import { members } from '../../consensus/discovery/membership/situation.ts';

const path = '/etc/plan.yaml';
const plan = { text: 'version: "1.0"\n', submissionId: 'file:1' };
const validPlan = `
version: "1.0"
config: { baseUrl: "http://127.0.0.1:1", duration: 1s }
load: { model: rps, target: 1 }
scenarios: [{ name: s, steps: [{ request: { method: GET, path: "/" } }] }]
`;
/** Stands for a pipe that no program writes to. */
const nothingYet = 'nothing yet';
const patience = { timeout: 10_000, interval: 5 };

const peer = identityOf('b');

const status = { nodeId: 'a', listedSize: 3, membership: members(['a', 'b']) } as ConsensusStatus;

describe('a plan file', () => {
  let listeners: Set<(event: ObservedEvent) => void>;
  let leaderId: string | null;
  let states: PeerStatus['state'][];
  let expire: () => void;
  let submitted: { planText: string; submissionId: string; source?: string; fileName?: string }[];
  let refusal: TuttiError | null;
  let sources: readonly SourceDecision[];
  let filePlan: PlanDelivery;
  let onDisk: string;

  const source: PlanSource = {
    kind: 'file',
    sharedBy: 'node',
    name: path,
    fetch: (signal) =>
      onDisk === nothingYet
        ? new Promise((_resolve, reject) => signal.addEventListener('abort', () => reject(new Error('given up'))))
        : Promise.resolve({ text: onDisk, submissionId: `file:${onDisk}` }),
    watch: null,
  };

  const open = (): void => {
    filePlan = new FileDelivery({
      checkPlan: checkPlanHere,
      source,
      plan,
      consensus: {
        subscribe: (listener) => {
          listeners.add(listener);
          return () => void listeners.delete(listener);
        },
        status: () => ({ ...status, leaderId }),
        peers: () =>
          states.map((state, index) => ({
            address: `h:${index}`,
            expectedId: null,
            identity: peer,
            state,
            problem: null,
            lastHeardMs: null,
          })),
      },
      runs: {
        submit: (submission) => {
          submitted.push(submission);
          return refusal === null
            ? Promise.resolve({ runId: 'run-1', created: true, missing: [] })
            : Promise.reject(refusal);
        },
      },
      state: () => ({ ...initialState, sources }),
      clock: {
        nowMs: () => 0,
        at: (_atMs, callback) => {
          expire = callback;
          return () => (expire = () => undefined);
        },
      },
      waitForMembersMs: 1000,
      log: silentLog,
    });
  };

  beforeEach(() => {
    leaderId = 'b';
    states = ['connected', 'connected'];
    onDisk = validPlan;
    submitted = [];
    refusal = null;
    sources = [];
    expire = () => undefined;
    listeners = new Set();
  });

  const peerUp = (): void => {
    for (const listener of [...listeners]) listener(observed({ kind: 'peerUp', peer }));
  };
  const refuse = (code: 'RUN_IN_PROGRESS' | 'NO_LEADER', message: string): void => {
    refusal = new TuttiError(code, message);
  };

  it('is submitted once a leader is known and all listed members are connected, with an id from its content', async () => {
    leaderId = null;
    open();
    leaderId = 'b';
    states = ['connected', 'connecting'];
    peerUp();
    expect(submitted).toEqual([]);
    states = ['connected', 'connected'];
    peerUp();
    await vi.waitFor(() => expect(submitted).toHaveLength(1), patience);
    expect(submitted[0]).toEqual({
      fileName: path,
      planText: plan.text,
      submissionId: plan.submissionId,
      source: 'file of a',
    });
    expect(filePlan.problem()).toBe(null);
  });

  it('is submitted once, whatever elections, members or timers do later', async () => {
    open();
    await vi.waitFor(() => expect(submitted).toHaveLength(1), patience);
    expire();
    for (const kind of ['leadershipGained', 'leadershipLost'] as const) {
      for (const listener of [...listeners]) listener(observed({ kind, term: 2, reason: 'test' }));
    }
    peerUp();
    expect(listeners.size).toBe(0);
    expect(submitted).toHaveLength(1);
  });

  it('is submitted without the missing members when the wait is over', async () => {
    states = ['connecting', 'connected'];
    open();
    expire();
    await vi.waitFor(() => expect(submitted).toHaveLength(1), patience);
  });

  it('is not submitted again if another run was in progress, and the health says so until the plan has run', async () => {
    refuse('RUN_IN_PROGRESS', 'run r was on');
    open();
    await vi.waitFor(() => expect(submitted).toHaveLength(1), patience);
    const decision = {
      source: 'file of a',
      submissionId: 'file:1',
      planHash: 'h',
      runId: null,
      refusal: 'run r was on',
    };
    sources = [{ ...decision, source: 'file of b', submissionId: 'file:2' }, decision];
    expect(filePlan.problem()).toMatchObject({
      address: path,
      reason: expect.stringMatching(/not run.*: run r was on\. .*POST \/config.*tutti reload/) as string,
    });
    expire();
    peerUp();
    expect(submitted).toHaveLength(1);
    sources = [{ ...decision, runId: 'run-7', refusal: null }];
    expect(filePlan.problem()).toBe(null);
  });

  it('is submitted again if no leader answered, and the health says so meanwhile', async () => {
    refuse('NO_LEADER', 'no leader answered');
    open();
    await vi.waitFor(() => expect(filePlan.problem()?.reason).toContain('yet: no leader answered'), patience);
    refusal = null;
    expire();
    await vi.waitFor(() => expect(filePlan.problem()).toBe(null), patience);
    expect(submitted).toHaveLength(2);
  });

  it('is read again on request, and submitted even if it was refused before', async () => {
    refuse('RUN_IN_PROGRESS', 'run r was on');
    open();
    await vi.waitFor(() => expect(submitted).toHaveLength(1), patience);
    refusal = null;
    await filePlan.reload();
    expect(submitted[1]).toMatchObject({ submissionId: `file:${validPlan}`, source: 'file of a' });
    const refused = { source: 'file of a', planHash: 'h', runId: null, refusal: 'run r was on' };
    sources = [{ ...refused, submissionId: `file:${validPlan}` }];
    await filePlan.reload();
    expect(submitted[2]?.submissionId).toMatch(/^file:[^]*\+/);
    expect(submitted[2]?.source).toBe(undefined);
    onDisk = 'load: 7';
    await expect(filePlan.reload()).rejects.toMatchObject({ code: 'PLAN_INVALID' });
    expect(submitted).toHaveLength(3);
  });

  it('is given up on request if it does not arrive in time, or if the client disconnects', async () => {
    open();
    onDisk = nothingYet;
    const late = filePlan.reload();
    expire();
    await expect(late).rejects.toThrow('given up');
    const client = new AbortController();
    const abandoned = filePlan.reload(client.signal);
    client.abort();
    await expect(abandoned).rejects.toThrow('given up');
  });

  it('is not submitted after the node has closed', () => {
    states = ['connecting', 'connected'];
    open();
    filePlan.close();
    states = ['connected', 'connected'];
    peerUp();
    expire();
    expect(submitted).toEqual([]);
  });
});
