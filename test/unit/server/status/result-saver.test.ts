import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { reportInput } from '../../../../node/src/cluster/state/views.ts';
import { buildReportInSlices } from '../../../../node/src/load/aggregate/build-report.ts';
import { History } from '../../../../node/src/load/history/history.ts';
import { startSaving } from '../../../../node/src/server/status/start-saving.ts';
import type { WriteResult } from '../../../../node/src/server/status/writers.ts';
import type { RunReport } from '../../../../node/src/load/result/schema/report.ts';
import { Script } from '../../cluster/state/reducer/script.ts';
import { ManualClock } from '../../../support/manual-clock.ts';

const patient = { timeout: 60_000, interval: 5 };

/** A node with a replicated value, which may lead, and a bucket. */
class Keeper {
  readonly script = new Script();
  readonly clock = new ManualClock();
  readonly bucket = new Map<string, { readonly text: string; readonly contentType: string }>();
  readonly logged: string[] = [];
  readonly saving;
  leads = true;
  /** The number of attempts to write the JSON of a result. */
  attempts = 0;
  failsWith: string | null = null;
  /** Called as soon as the node knows that a report is in the bucket. */
  onWritten = (): void => undefined;
  readonly #events = new Set<() => void>();
  readonly history = new History(mkdtempSync(join(tmpdir(), 'tutti-runs-')), { historyMaxRuns: 9, historyMaxMib: 9 });

  constructor({ commits = true } = {}) {
    const say = (fields: { readonly where?: unknown }, message: string): void => {
      if (typeof fields.where !== 'string' || fields.where.endsWith('.json')) this.logged.push(message);
      if (fields.where !== undefined) this.onWritten();
    };
    const writeResult: WriteResult = ({ object: name, content, contentType }) => {
      if (name.endsWith('.json')) this.attempts += 1;
      if (this.failsWith !== null) return Promise.reject(new Error(this.failsWith));
      const isNew = !this.bucket.has(name);
      if (isNew) this.bucket.set(name, { text: content.toString(), contentType });
      return Promise.resolve({ isNew, where: `gs://results/${name}` });
    };
    const context = {
      state: () => this.script.state,
      clock: this.clock,
      unixMs: () => 0,
      log: { debug: say, info: say, warn: say, error: say },
      propose: (command: never) =>
        commits ? Promise.resolve(this.script.do(command)) : Promise.reject(new Error('no majority')),
    };
    this.saving = startSaving({
      ...context,
      consensus: { subscribe: (tell: () => void) => this.#events.add(tell), handle: () => undefined },
      runtime: { leading: () => (this.leads ? context : null) },
      source: null,
      history: this.history,
      writeResult,
      nextTurn,
      random: () => 0,
    } as never);
    onTestFinished(() => {
      this.end();
      rmSync(this.history.folder, { recursive: true });
    });
  }

  end(): void {
    this.leads = false;
    this.changed();
  }

  changed(): void {
    for (const tell of this.#events) tell();
  }

  ended(runId: string): void {
    this.script.submit(`key of ${runId}`, runId);
    this.changed();
    this.script.do({ kind: 'abortRun', runId, reason: 'enough' });
    this.changed();
  }
}

const runsIn = ({ bucket }: Keeper): readonly string[] =>
  [...bucket].filter(([name]) => name.endsWith('.json')).map(([, { text }]) => (JSON.parse(text) as RunReport).run.id);

describe('the result of a run', () => {
  it('is written once when the run has ended, under a name of its own', async () => {
    const keeper = new Keeper();
    keeper.script.submit('key', 'run-1');
    keeper.changed();
    expect(keeper.attempts).toBe(0);
    keeper.script.do({ kind: 'abortRun', runId: 'run-1', reason: 'enough' });
    keeper.changed();
    keeper.changed();
    await vi.waitFor(() => expect(keeper.logged).toEqual(['wrote the result']), patient);
    await vi.waitFor(() => expect(keeper.bucket.size).toBe(5), patient);
    keeper.ended('run-2');
    await vi.waitFor(() => expect(runsIn(keeper)).toEqual(['run-1', 'run-2']), patient);
    expect(keeper.attempts).toBe(2);
    for (const name of keeper.bucket.keys()) expect(name).toMatch(/^\d{4}-\d\d-\d\dT\d{6}Z-run-\d\.\w+$/);
  });

  it(
    'is written in every format, under one name, and the next leader writes those that are missing',
    { tags: 'long' },
    async () => {
      const keeper = new Keeper({ commits: false });
      keeper.ended('run-1');
      await vi.waitFor(() => expect(keeper.bucket.size).toBe(5), patient);
      expect(new Set([...keeper.bucket.keys()].map((name) => name.split('.')[0])).size).toBe(1);
      expect(
        [...keeper.bucket].map(([name, { text, contentType }]) => [name.split('.')[1], contentType, text]),
      ).toEqual([
        ['json', 'application/json', expect.stringContaining('"id": "run-1"')],
        ['html', 'text/html; charset=utf-8', expect.stringMatching(/^<!doctype html>.*run-1.*<pre>/s)],
        ['csv', 'text/csv; charset=utf-8', expect.stringContaining('\nrun-1,run,')],
        ['xml', 'application/xml; charset=utf-8', expect.stringContaining('<testsuites ')],
        ['md', 'text/markdown; charset=utf-8', expect.stringContaining('Run: run-1')],
      ]);
      keeper.leads = false;
      keeper.changed();
      for (const name of keeper.bucket.keys()) if (!name.endsWith('.json')) keeper.bucket.delete(name);
      keeper.leads = true;
      keeper.changed();
      await vi.waitFor(() => expect(keeper.bucket.size).toBe(5), patient);
    },
  );

  it('is written by the leader, and the next leader checks that it is there', async () => {
    const keeper = new Keeper();
    keeper.leads = false;
    keeper.ended('run-1');
    expect(keeper.attempts).toBe(0);
    keeper.onWritten = () => keeper.end();
    const interrupted = 'could not write the result in every format: this node no longer leads, or is shutting down';
    for (const first of ['wrote the result', 'the result already exists']) {
      keeper.leads = true;
      keeper.changed();
      await vi.waitFor(() => expect(keeper.logged).toHaveLength(2), patient);
      expect(keeper.logged.splice(0)).toEqual([first, interrupted]);
    }
    expect(keeper.attempts).toBe(2);
    expect(runsIn(keeper)).toEqual(['run-1']);
  });

  it('is written again after a pause if that fails, and the reason is logged once', async () => {
    const keeper = new Keeper();
    keeper.failsWith = 'forbidden';
    keeper.ended('run-1');
    const attempt = (count: number): Promise<void> =>
      vi.waitFor(() => {
        if (keeper.attempts < count) keeper.clock.advance(30_000);
        expect(keeper.attempts).toBe(count);
      }, patient);
    await attempt(3);
    keeper.failsWith = null;
    // Another run starts meanwhile, which does not change the text that is to be written.
    keeper.script.submit('other', 'run-2');
    keeper.changed();
    await attempt(4);
    await vi.waitFor(() => expect(runsIn(keeper)).toEqual(['run-1']), patient);
    expect(keeper.logged).toEqual([expect.stringMatching(/: forbidden$/), 'wrote the result']);
  });

  it(
    'comes from the history, under the same name, if another run and another leader came first',
    { tags: 'long' },
    async () => {
      const keeper = new Keeper();
      keeper.ended('run-1');
      await vi.waitFor(() => expect(keeper.script.state.journal?.marks.savedRun).toBe('run-1'), patient);
      keeper.end();
      keeper.ended('run-2');
      const run = keeper.script.state.run!;
      await keeper.history.keep(run.id, run.submittedAtUnixMs, () => buildReportInSlices(reportInput(run), nextTurn));
      keeper.ended('run-3');
      keeper.leads = true;
      keeper.changed();
      await vi.waitFor(() => expect(keeper.bucket.size).toBe(15), patient);
      expect(runsIn(keeper)).toEqual(['run-1', 'run-2', 'run-3']);
      expect(new Set([...keeper.bucket.keys()].map((name) => name.split('-run-')[0])).size).toBe(1);
    },
  );

  it('is not written after the term has ended', async () => {
    const keeper = new Keeper();
    keeper.failsWith = 'forbidden';
    keeper.ended('run-1');
    await vi.waitFor(() => expect(keeper.logged).toHaveLength(1), patient);
    keeper.end();
    keeper.clock.advance(600_000);
    keeper.changed();
    expect(keeper.attempts).toBe(1);
  });
});

it(
  'a bucket that was away from the start is a problem, until the next leader has saved every run',
  { tags: 'long' },
  async () => {
    const keeper = new Keeper();
    keeper.failsWith = 'the bucket is away';
    keeper.ended('first');
    await vi.waitFor(() => expect(keeper.saving.problem()?.reason).toContain('the bucket is away'), patient);
    const run = keeper.script.state.run!;
    await keeper.history.keep(run.id, run.submittedAtUnixMs, () => buildReportInSlices(reportInput(run), nextTurn));
    keeper.ended('second');
    keeper.end();
    [keeper.leads, keeper.failsWith] = [true, null];
    keeper.changed();
    await vi.waitFor(() => expect(runsIn(keeper)).toContain('second'), patient);
    expect([runsIn(keeper), keeper.saving.problem()]).toEqual([['first', 'second'], null]);
  },
);
