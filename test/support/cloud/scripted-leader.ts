import type { StatusRecord } from '../../../node/src/cluster/state/status-record.ts';
import { buildReport } from '../../../node/src/load/aggregate/build-report.ts';
import { newestRules } from '../../../node/src/load/result/compat/counting-rules.ts';
import { formatStatus, incompleteNameOf, statusObjectOf } from '../../../node/src/server/status/format.ts';
import { input } from '../../unit/load/result/sample.ts';
import { type FakeContext, fakeContext, FakeStorage, type Parts } from './fake-context.ts';

const epochMs = Date.parse('2026-11-22T00:00:00Z');
const sample = buildReport(input());

/** Writes to fake buckets what a leader would, at given times of a clock that advances when the command pauses. */
export class ScriptedLeader {
  readonly storage = new FakeStorage();
  nowMs = 0;
  #records = 0;
  readonly #steps = new Map<number, () => unknown>();

  /** `script` maps seconds to what happens then. */
  context(script: Readonly<Record<number, () => unknown>> = {}, parts: Parts = {}): FakeContext {
    for (const [secs, step] of Object.entries(script)) this.#steps.set(Number(secs) * 1000, step);
    const pause = (ms: number): Promise<void> => Promise.resolve(this.advance(ms));
    return fakeContext({ storage: this.storage, nowMs: () => this.nowMs, pause, ...parts });
  }

  advance(ms: number): void {
    this.nowMs += ms;
    this.storage.now = new Date(epochMs + this.nowMs).toISOString();
    for (const [atMs, step] of this.#steps) if (atMs <= this.nowMs && this.#steps.delete(atMs)) step();
  }

  /** Returns the current version of an object in the config bucket. */
  version(object = 'plan.yaml'): string {
    return `gs://my-plans/${object}#${this.storage.objects.get(`my-plans/${object}`)!.generation}`;
  }

  /** Uploads a plan, and returns its version. */
  upload(): string {
    this.storage.put('my-plans', 'plan.yaml', 'a plan');
    return this.version();
  }

  record(state: StatusRecord['state'], fields: Partial<StatusRecord> = {}): void {
    const time = new Date(epochMs + this.nowMs + this.#records++).toISOString();
    const record = { time, state, message: `it is ${state}`, ...fields };
    this.storage.put('my-results', statusObjectOf(record), formatStatus([record]));
  }

  /** Stores a valid result of a run that began at the start of the clock, and returns its URL. */
  result(id: string, submission: string, ofRun = {}, regions: readonly string[] = []): string {
    const startedAt = new Date(epochMs).toISOString();
    const run = { ...sample.run, id, submission, startedAt, rules: newestRules, ...ofRun };
    const nodes = [...sample.nodes, ...regions.map((region) => ({ ...sample.nodes[0]!, node: region, region }))];
    const name = `2026-11-22T000000Z-${id}.json`;
    this.storage.put('my-results', name, JSON.stringify({ ...sample, run, nodes }));
    return `gs://my-results/${name}`;
  }

  /** Stores what a survivor has of a run, and returns the URL. */
  interrupt(id: string, seconds: number): string {
    const run = {
      ...sample.run,
      id,
      state: 'aborted',
      ended: 'no leader',
      incomplete: true,
      durationMs: seconds * 1000,
    };
    const name = `${incompleteNameOf(`2026-11-22T000000Z-${id}`, run.durationMs)}.json`;
    this.storage.put('my-results', name, JSON.stringify({ ...sample, run }));
    this.record('interrupted', { run: id });
    return `gs://my-results/${name}`;
  }

  end(run: string, plan: string): void {
    this.record('ended', { run, plan, exitCode: 0, reports: [this.result(run, plan)] });
  }
}
