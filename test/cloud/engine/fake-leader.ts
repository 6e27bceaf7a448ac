import { newestFormat } from '../../../node/src/cluster/state/formats.ts';
import { newestRules } from '../../../node/src/load/result/compat/counting-rules.ts';
import { buildReport } from '../../../node/src/load/aggregate/build-report.ts';
import { withComparison } from '../../../node/src/load/baselines.ts';
import type { Baseline } from '../../../node/src/load/plan/plan.ts';
import { notesIn } from '../../../node/src/server/plan-source/stack.ts';
import { input, node } from '../../unit/load/result/sample.ts';
import { regions } from '../proof/stacks.ts';
import type { PulumiSandbox } from './sandbox.ts';

type Verdict = 'valid' | 'degraded';

/** Answers each upload of plan.yaml in a sandbox with a run, once no machine is stopped. The runs count from run-1. */
export class FakeLeader {
  /** The verdict with which new runs end at once. With null, they go on until `end`. */
  verdict: Verdict | null = 'valid';
  /** The region under which the results list their measurements. A baseline needs one of the stack. */
  measuredRegion = regions[0]!;
  readonly #submissions: string[] = [];
  /** The baseline that came with the last plan. */
  #baseline: Baseline | null = null;
  /** The results bucket may not exist yet when a plan arrives. */
  readonly #unwritten: [name: string, text: string][] = [];

  /** `stack` is the beginning of the stack's name. */
  constructor({ google, project }: PulumiSandbox, stack = 'dev') {
    let waiting: string | null = null;
    const answer = (): void => {
      if (waiting === null || google.machines.some(({ status }) => status === 'TERMINATED')) return;
      this.#submissions.push(waiting);
      waiting = null;
      this.#record(1, 'started');
      if (this.verdict !== null) this.end(this.verdict);
    };
    google.storage.onUpload = (bucket, { name, generation, metadata }) => {
      if (name === 'plan.yaml' && bucket.includes(`tutti-${stack}`)) {
        waiting = `gs://${bucket}/${name}#${generation}`;
        const { baselineObject } = notesIn(metadata ?? {});
        const stored = baselineObject === undefined ? undefined : google.objects.get(`${bucket}/${baselineObject}`)!;
        this.#baseline = stored ? (JSON.parse(stored.text) as Baseline) : null;
      }
      if (name === 'plan.yaml.stop') this.#record(3, 'stopping', `gs://${bucket}/${name}#${generation}`);
      answer();
    };
    const bucketOf = (kind: string): string | undefined =>
      project.resources.find(
        ({ type, id }) => type.endsWith(':Bucket') && new RegExp(`tutti-${stack}.*-${kind}`).test(id),
      )?.id;
    google.onRequest = () => {
      answer();
      const [results, live] = [bucketOf('results'), bucketOf('live')];
      if (results !== undefined) for (const [name, text] of this.#unwritten.splice(0)) google.put(results, name, text);
      const figures = ['12,000/s', 'p95 85.0 ms', '1,003 failed'];
      const run = { id: `run-${this.runs}`, unixMs: Date.now(), stage: '14 min 10 s left', figures };
      if (live !== undefined)
        google.put(
          live,
          'progress.json',
          JSON.stringify({ format: newestFormat, run: this.verdict === null ? run : null }),
        );
    };
  }

  get runs(): number {
    return this.#submissions.length;
  }

  /** Ends the last run, with load from all regions that the tests use. */
  end(kind: Verdict): void {
    const nodes = [...regions, 'us-east1', 'us-west1'].map((region) =>
      node(`${region}-1`, { fired: 400, answered: 400 }, { region }),
    );
    const run = { ...input().run, id: `run-${this.runs}`, submission: this.#submissions.at(-1)! };
    const measured = input().regions.map((each) => ({ ...each, region: this.measuredRegion }));
    const judged = { ...buildReport(input({ run, nodes, regions: measured })), verdict: { kind, reasons: [] } };
    const report = this.#baseline === null ? judged : withComparison(judged, this.#baseline);
    this.#unwritten.push([
      `${this.#time}-${run.id}.json`,
      JSON.stringify({ ...report, run: { ...report.run, rules: newestRules } }),
    ]);
    this.#record(2, 'ended', undefined, kind === 'valid' ? 0 : 121);
  }

  get #time(): string {
    return `2026-11-22T${String(this.runs).padStart(6, '0')}Z`;
  }

  #record(position: number, state: string, request?: string, exitCode?: number): void {
    const record = {
      time: this.#time,
      state,
      request,
      plan: this.#submissions.at(-1),
      run: `run-${this.runs}`,
      exitCode,
      message: `run-${this.runs}`,
    };
    this.#unwritten.push([`status/${this.#time}-${position}-${state}.yaml`, JSON.stringify([record])]);
  }
}
