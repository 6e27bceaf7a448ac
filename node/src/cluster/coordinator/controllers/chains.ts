import { thresholdToStopAfter } from '../../../load/live-thresholds.ts';
import { awaitedLoads } from '../../../load/schedule/chains.ts';
import { everAssigned } from '../../state/by-agent.ts';
import { mayEndLoad } from '../../state/reducer/chains.ts';
import { loadEndMs } from '../../state/reducer/pools.ts';
import type { Run } from '../../state/state.ts';
import type { Controller, LeaderContext } from '../context.ts';
import type { SilenceWatch } from '../silence-watch.ts';
import { stuckAfterMs } from '../timings.ts';
import { stopAtThreshold } from './finish.ts';
import type { WhyNotFiring } from './interval-collector.ts';

/** Starts the loads with `afterScenario`, by committing the end of the load that they wait for (ADR 150). */
export class ChainController implements Controller {
  readonly #context: LeaderContext;
  readonly #silence: SilenceWatch;
  readonly #whyNotFiring: (key: string) => WhyNotFiring | null;

  constructor(context: LeaderContext, silence: SilenceWatch, whyNotFiring: (key: string) => WhyNotFiring | null) {
    this.#context = context;
    this.#silence = silence;
    this.#whyNotFiring = whyNotFiring;
  }

  async reconcile(run: Run): Promise<void> {
    const { horizonLengthMs, log, propose } = this.#context;
    const awaited = awaitedLoads(run.plan, run.tables);
    const runMs = this.#context.runMs(run.id);
    if (awaited.length === 0 || runMs === null || this.#context.brakeOf(run.id) !== null) return;
    this.#silence.waitIn(run);
    // While the horizon is held for nodes that restart, nobody could send the next load.
    if (runMs > run.horizonMs) return;
    // A node without generators stays in contact, but reports no further interval.
    const isSilent = (key: string): boolean =>
      this.#whyNotFiring(key) === 'noGenerator' || this.#silence.isSilent(key, stuckAfterMs);
    const atMs = Math.ceil(runMs);
    const ended = awaited.find((each) => mayEndLoad(run, each, atMs, isSilent));
    if (ended === undefined) return;
    const failed = thresholdToStopAfter([ended], run, atMs, (each) => loadEndMs(run, each, isSilent));
    if (failed !== null) return stopAtThreshold(this.#context, run, failed);
    const end = { load: ended.index, atMs, nextFromMs: Math.ceil(atMs + horizonLengthMs) };
    const silent = [...everAssigned(run)].filter(isSilent);
    const { ok } = await propose({ kind: 'endLoad', runId: run.id, end, silent });
    if (ok)
      log.info({ run: run.id, load: ended.name, silent }, 'a load has ended; starting the loads that wait for it');
  }
}
