import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import type { CommandBody, CommandResult } from '../../../../node/src/cluster/state/commands.ts';
import type { Consensus, ObservedEvent } from '../../../../node/src/consensus/member/consensus.ts';
import type { LeaderContext } from '../../../../node/src/cluster/coordinator/context.ts';
import { differInLoadAlone } from '../../../../node/src/cluster/state/reducer/load-change.ts';
import { minimal, planOf } from '../../load/plan/a-plan.ts';
import { stopAsLeader, submitAsLeader } from '../../../../node/src/cluster/coordinator/leader-runs.ts';
import { createLeaderCalls } from '../../../../node/src/cluster/coordinator/leader-calls.ts';
import { createRunService } from '../../../../node/src/cluster/coordinator/create-run-service.ts';
import { stopRun } from '../../../../node/src/cluster/coordinator/controllers/finish.ts';
import { systemClock } from '../../../../node/src/lib/clock.ts';
import { observed } from '../../../support/observed.ts';
import { TuttiError, type ErrorCode } from '../../../../node/src/lib/errors.ts';
import { checkPlanHere } from '../../../../node/src/load/validate/check-plan.ts';

/** Creates a node that knows no leader until it becomes the leader itself. */
function nodeWithoutLeader(): { readonly service: ReturnType<typeof createRunService>; readonly lead: () => number } {
  const listeners = new Set<(event: ObservedEvent) => void>();
  let asked = 0;
  let isLeading = false;
  const state = (): never => {
    asked += 1;
    throw new Error('state was read');
  };
  const consensus = {
    status: () => ({ nodeId: 'a', leaderId: null }),
    subscribe: (listener: (event: ObservedEvent) => void) => {
      listeners.add(listener);
      return () => listeners.delete(listener);
    },
    handle: () => undefined,
  } as unknown as Consensus<CommandResult>;
  const service = createRunService({
    live: () => null,
    checkPlan: checkPlanHere,
    calls: createLeaderCalls({
      consensus,
      clock: systemClock,
      leading: () => (isLeading ? ({ state } as unknown as LeaderContext) : null),
    }),
    runMs: () => null,
    newRunId: () => 'run-1',
  });
  const lead = (): number => {
    isLeading = true;
    for (const listener of [...listeners]) listener(observed({ kind: 'leadershipGained', term: 2 }));
    return asked;
  };
  return { service, lead };
}

describe('a change that waits for a leader', () => {
  it('is made as soon as there is one', async () => {
    const { service, lead } = nodeWithoutLeader();
    const outcome = service.stop({ tenant: null, runId: null }).catch((error: unknown) => String(error));
    lead();
    expect(await outcome).toContain('state was read');
  });

  it('is cancelled if the client disconnects first', async () => {
    const { service, lead } = nodeWithoutLeader();
    const client = new AbortController();
    const outcome = service.stop({ tenant: null, runId: null }, client.signal).catch((error: unknown) => error);
    client.abort();
    lead();
    expect(await outcome).toMatchObject({ code: 'TIMEOUT', message: expect.stringContaining('cancelled') as string });
    expect(lead()).toBe(0);
  });
});

describe('a change that is forwarded', () => {
  const forwarding = (
    failures: readonly ErrorCode[],
  ): {
    stop: (runId: string | null) => Promise<unknown>;
    submit: (planText: string) => Promise<unknown>;
    asked: () => number;
    bodies: string[];
  } => {
    let asked = 0;
    const bodies: string[] = [];
    const consensus = {
      status: () => ({ nodeId: 'a', leaderId: 'b' }),
      subscribe: () => () => undefined,
      handle: () => undefined,
      request: (_to: string, _method: string, body: Uint8Array) => {
        bodies.push(new TextDecoder().decode(body));
        const code = failures[asked++];
        if (code !== undefined) return Promise.reject(new TuttiError(code, 'no'));
        return Promise.resolve(new TextEncoder().encode('{"runId":"run-1"}'));
      },
    } as unknown as Consensus<CommandResult>;
    // Every timer fires at once.
    const clock = {
      nowMs: () => 0,
      at: (_atMs: number, due: () => void) => {
        queueMicrotask(due);
        return () => undefined;
      },
    };
    let runs = 0;
    const service = createRunService({
      live: () => null,
      checkPlan: checkPlanHere,
      calls: createLeaderCalls({ consensus, clock, leading: () => null }),
      runMs: () => null,
      newRunId: () => `run-${++runs}`,
    });
    const stop = (runId: string | null): Promise<unknown> =>
      service.stop({ tenant: null, runId }).catch((error: unknown) => error);
    const submit = (planText: string): Promise<unknown> => service.submit({ planText, submissionId: 'one' });
    return { stop, submit, asked: () => asked, bodies };
  };

  it('is retried if it could not be sent', async () => {
    const { stop, asked } = forwarding(['PEER_UNREACHABLE', 'PEER_UNREACHABLE']);
    expect(await stop('run-1')).toEqual({ runId: 'run-1' });
    expect(asked()).toBe(3);
  });

  it.each(['PEER_LOST', 'TIMEOUT', 'OUTCOME_UNKNOWN'] as const)(
    'is retried with the same run id if its outcome is unknown (%s)',
    async (code) => {
      const { stop, asked, bodies } = forwarding([code]);
      expect(await stop('run-1')).toEqual({ runId: 'run-1' });
      expect(asked()).toBe(2);
      expect(new Set(bodies)).toEqual(new Set(['{"tenant":null,"runId":"run-1"}']));
    },
  );

  it('uses the same run id for every attempt to submit a plan', async () => {
    const { submit, bodies } = forwarding(['OUTCOME_UNKNOWN']);
    await submit(readFileSync('examples/minimal.yaml', 'utf8'));
    expect(bodies.map((body) => (JSON.parse(body) as { readonly runId: string }).runId)).toEqual(['run-1', 'run-1']);
  });
});

describe.each(['b', 'c', null])('if node b refuses a request, and the leader is then %s', (nextLeader) => {
  const planText = readFileSync('examples/minimal.yaml', 'utf8');
  const refusedWith = (error: TuttiError): ReturnType<typeof createRunService> => {
    let leaderId: string | null = 'b';
    const consensus = {
      status: () => ({ nodeId: 'a', leaderId }),
      handle: () => undefined,
      request: () => {
        leaderId = nextLeader;
        return Promise.reject(error);
      },
    } as unknown as Consensus<CommandResult>;
    return createRunService({
      live: () => null,
      checkPlan: checkPlanHere,
      calls: createLeaderCalls({ consensus, clock: systemClock, leading: () => null }),
      runMs: () => null,
      newRunId: () => 'run-1',
    });
  };
  const upgrade = (message: RegExp): object => ({
    code: 'UPGRADE_NEEDED',
    message: expect.stringMatching(message) as string,
  });

  it('b is the one to upgrade for a plan that only it rejects', async () => {
    const service = refusedWith(new TuttiError('PLAN_INVALID', 'plan:9:40 ${newUuid} is set by no earlier step'));
    await expect(service.submit({ planText, submissionId: 'one' })).rejects.toMatchObject(
      upgrade(/node b,.* upgrade .*\$\{newUuid\}/),
    );
  });
});

describe('a stop that names no run', () => {
  const service = (state: string, bodies: string[]): ReturnType<typeof createRunService> => {
    const consensus = {
      status: () => ({ nodeId: 'a', leaderId: 'b' }),
      handle: () => undefined,
      request: (_to: string, method: string, body: Uint8Array) => {
        bodies.push(`${method} ${new TextDecoder().decode(body)}`);
        return Promise.resolve(new TextEncoder().encode(JSON.stringify({ runId: 'run-7', state })));
      },
    } as unknown as Consensus<CommandResult>;
    const never = (): never => {
      throw new Error('no new run is expected');
    };
    return createRunService({
      live: () => null,
      checkPlan: checkPlanHere,
      calls: createLeaderCalls({ consensus, clock: systemClock, leading: () => null }),
      runMs: () => null,
      newRunId: never,
    });
  };

  it('is sent with the id of the current run, so that a retry cannot stop a later one', async () => {
    const bodies: string[] = [];
    await service('running', bodies).stop({ tenant: 'shop', runId: null });
    expect(bodies).toEqual(['run.progress {}', 'run.stop {"tenant":"shop","runId":"run-7"}']);
  });

  it.each(['finished', 'aborted'])('is refused if the last run is %s', async (state) => {
    const bodies: string[] = [];
    await expect(service(state, bodies).stop({ tenant: null, runId: null })).rejects.toMatchObject({
      code: 'RUN_NOT_FOUND',
    });
    expect(bodies).toEqual(['run.progress {}']);
  });
});

describe('a stop on the leader', () => {
  const stop = (id: string, phase: string, tenant: string | null = null): Promise<unknown> => {
    const run = { id, phase: { name: phase }, plan: { metadata: { tenant: 'shop' } } };
    const context = { state: () => ({ run }) } as unknown as LeaderContext;
    return stopAsLeader(context, { tenant, runId: 'run-1' });
  };

  it('succeeds if the run is already over', async () => {
    expect(await stop('run-1', 'aborted')).toEqual({ runId: 'run-1' });
  });

  it('does not stop another run, or one of another tenant', async () => {
    await expect(stop('run-2', 'running')).rejects.toMatchObject({ code: 'RUN_NOT_FOUND' });
    await expect(stop('run-1', 'running', 'bank')).rejects.toMatchObject({ code: 'RUN_NOT_FOUND' });
  });
});

describe('stopRun', () => {
  const order = async (nowRunMs: number, horizonMs: number): Promise<unknown> => {
    const run = { id: 'r', plan: { durationMs: 8_000 }, horizonMs, phase: { name: 'running' } };
    let proposed: unknown = null;
    const context = {
      exclusively: (work: () => Promise<boolean>) => work(),
      state: () => ({ run }),
      runMs: () => nowRunMs,
      brakeOf: () => null,
      log: { info: () => undefined },
      propose: (command: { readonly stop: unknown }) => {
        proposed = command.stop;
        return Promise.resolve({ ok: true });
      },
    } as unknown as LeaderContext;
    await stopRun(context, 'r');
    return proposed;
  };

  it('ends the run at its horizon', async () => {
    expect(await order(3_000, 4_500)).toMatchObject({ reason: 'stopped', atMs: 4_500 });
  });

  it('completes a run that has already reached its planned end', async () => {
    expect(await order(9_500, 8_000)).toMatchObject({ reason: 'completed', atMs: 8_000 });
  });
});

it('a run has the file of an unnamed plan, and its warnings', async () => {
  const committed: CommandBody[] = [];
  const context = {
    checkPlan: checkPlanHere,
    state: () => ({ run: null, submissions: [], sources: [] }),
    timingsAdvice: () => null,
    exclusively: (step: () => unknown) => step(),
    waitForMembers: () => [],
    shareDigestKey: () => Promise.resolve(),
    members: () => [],
    unixMs: () => 0,
    log: { warn: () => undefined },
    propose(command: CommandBody) {
      committed.push(command);
      return Promise.resolve({ ok: true, runId: 'run-1' });
    },
  } as unknown as LeaderContext;
  const planText = minimal.replace('method: GET', "method: POST, body: '[1]'");
  await submitAsLeader(context, { planText, submissionId: 'one', fileName: 'plans/journey.yaml' }, 'run-1');
  const [{ plan }] = committed as [Extract<CommandBody, { kind: 'submitRun' }>];
  expect(plan.fileName).toBe('journey.yaml');
  expect(plan.warnings).toHaveLength(1);
  // Otherwise a new load in the plan's source would start a new run.
  expect(differInLoadAlone(plan, planOf(planText))).toBe(true);
});
