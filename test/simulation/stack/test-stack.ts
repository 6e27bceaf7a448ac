import { onTestFinished } from 'vitest';
import { result } from '../../../infra/src/cloud/commands/result.ts';
import type { TestOutcome } from '../../../infra/src/describe-stack.ts';
import { settled } from '../cluster-run/simulated-client.ts';
import { buckets } from './buckets.ts';
import { type Checkout, planText, SimulatedStack, type Update, type UpOptions } from './stack.ts';

type Ended = Update & TestOutcome & { readonly printed: string };

/** A simulated stack for one test, whose updates can be awaited. */
export class Stack extends SimulatedStack {
  constructor(changes: Partial<Checkout> = {}) {
    super(1);
    this.checkout = { ...this.checkout, seconds: 4, ...changes };
    onTestFinished(() => this.close());
  }

  async end(update: Update): Promise<Ended> {
    const outcome = (await settled(this.sim, update.outcome, 7_200_000)) as TestOutcome;
    return { ...update, ...outcome, printed: [...update.lines, ...update.failures].join('\n') };
  }

  deploy(changes: Partial<Checkout> = {}, options: UpOptions = {}): Promise<Ended> {
    return this.end(this.up(changes, options));
  }

  /** Starts an update, and waits for the first request of its test. */
  async begin(changes: Partial<Checkout> = {}): Promise<Update> {
    const { length } = this.hits;
    const update = this.up(changes);
    await this.sim.until(() => this.hits.length > length);
    return update;
  }

  upload(changes: Partial<Checkout> = {}): Promise<void> {
    this.storage.put(buckets.config, 'plan.yaml', planText({ ...this.checkout, ...changes }));
    return this.pass(25_000);
  }

  /** Does what an update has printed to accept its run. */
  accept({ printed }: Pick<Ended, 'printed'>): void {
    this.storage.put(buckets.config, /^to accept this run: .* gs:\/\/[^/]+\/(\S+)$/m.exec(printed)![1]!, '');
  }

  /** Resolves with the exit code of `tutti cloud result --wait --test`. */
  follow(): Promise<unknown> {
    const { context } = this.command();
    const engine = { ...context.engine, outputs: () => Promise.resolve(this.outputs()) };
    return settled(this.sim, result.run({ ...context, engine }, [], { wait: true, test: true, timeout: '60' }));
  }

  get runs(): number {
    return new Set(this.hits.map(({ run }) => run)).size;
  }
}
