import { describe, expect, it } from 'vitest';
import { TuttiError } from '../../../../node/src/lib/errors.ts';
import { silentLog } from '../../../../node/src/lib/log.ts';
import { startedPlansIn } from '../../../../node/src/server/discovery/bucket/bucket-discovery.ts';
import { PlanSubmitter } from '../../../../node/src/server/plan-source/plan-submitter.ts';
import { PlanVersions } from '../../../../node/src/server/plan-source/plan-versions.ts';
import type { PlanSource } from '../../../../node/src/server/plan-source/source.ts';
import { errorWith } from '../../../support/error-with.ts';
import { MemoryStore } from '../discovery/registry/memory-store.ts';
import { newLeader } from './new-leader.ts';

/** Resolves with whether a leader whose log has no plan proposes a run for this one. */
async function starts(store: MemoryStore, clusterId: string, submissionId: string, isAsked = false): Promise<boolean> {
  const { context, journal, proposed } = newLeader();
  const options = {
    source: { kind: 'gcs', name: 'gs://plans/plan.yaml' } as PlanSource,
    context,
    journal,
    stops: null,
    isRefusalFinal: true,
    started: startedPlansIn(store),
    clusterId: () => clusterId,
    newRunId: () => 'run-1',
    onReload: 'next',
    log: silentLog,
  } as const;
  const submitter = new PlanSubmitter({ ...options, versions: new PlanVersions(options) });
  const submitting = submitter.submit({ text: '', submissionId }, isAsked, () => Promise.resolve());
  return Promise.race([proposed.then(() => true), submitting.then(() => false)]);
}

describe('a plan whose start the bucket records', () => {
  it('is started by the next leader of its cluster, but by another cluster only on request', async () => {
    const store = new MemoryStore();
    expect(await starts(store, 'first', 'plan#1')).toBe(true);
    expect(await starts(store, 'first', 'plan#1')).toBe(true);
    expect(await starts(store, 'second', 'plan#1')).toBe(false);
    expect(await starts(store, 'second', 'plan#1+files:other')).toBe(false);
    expect(await starts(store, 'second', 'plan#1', true)).toBe(true);
    expect(await starts(store, 'second', 'plan#2')).toBe(true);
  });

  it('is started by only one of two clusters that find it at once', async () => {
    const store = new MemoryStore();
    const both = await Promise.all(['old', 'new'].map((cluster) => starts(store, cluster, 'plan#1')));
    expect(both.sort()).toEqual([false, true]);
  });

  it('does not start while its start cannot be recorded', async () => {
    const store = new MemoryStore();
    store.writeIf = () => Promise.reject(new TuttiError('GCS_FAILED', 'access denied'));
    await expect(starts(store, 'first', 'plan#1')).rejects.toMatchObject(errorWith('OUTCOME_UNKNOWN', 'access denied'));
  });
});
