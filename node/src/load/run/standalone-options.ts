import type { Clock } from '../../lib/clock.ts';
import type { Log } from '../../lib/log.ts';
import type { LoadChange } from '../schedule/requested-change.ts';
import type { PlanFiles } from '../plan/plan-files.ts';
import type { Plan } from '../plan/plan.ts';
import type { LiveRun, RunProgress } from '../result/progress.ts';
import type { RunReport } from '../result/schema/report.ts';
import type { GeneratorLauncher } from './generators/generator-launcher.ts';
import type { CreateGenerators } from './generators/generators.ts';
import type { MonitorSettings } from './monitoring/monitor.ts';
import type { TokenSettings } from './node-tokens.ts';
import type { Output } from './output.ts';
import type { SavePartial } from './partial-saves.ts';
import type { ReadSecrets } from './read-secrets.ts';

export interface StandaloneOptions extends TokenSettings, MonitorSettings {
  readonly plan: Plan;
  readonly planText: string;
  /** The files that came with the plan. */
  readonly files?: PlanFiles;
  /** The maximum number of generator processes. A plan with fewer users gets fewer. */
  readonly generators: number;
  /** Provides the generator processes that were started in advance, if there are any. */
  readonly launcher?: GeneratorLauncher;
  readonly outputs?: readonly Output[];
  /** `live` builds a whole report, so call it only if you use the result. During the load, it lags one call behind. */
  readonly onProgress: (progress: RunProgress, live: () => LiveRun) => void;
  /** Called first, with the controls that the live page needs. */
  readonly onCreated?: (run: RunControls) => void;
  /** Called periodically, from the start of the load to the end of the teardown. */
  readonly savePartial?: SavePartial | undefined;
  /** Aborting this signal stops the run gracefully. The report shows that the run was stopped. */
  readonly signal: AbortSignal;
  readonly log: Log;
  /** Required only if the plan uses secrets or environment variables. */
  readonly readSecrets?: ReadSecrets;
  readonly allowCode?: boolean;
  readonly clock?: Clock;
  /** The wall clock, for the start time in the report. */
  readonly unixMs?: () => number;
  readonly createGenerators?: CreateGenerators;
}

/** Reads and changes a standalone run. The functions that read also work after the run has ended. */
export interface RunControls {
  readonly id: string;
  report(): RunReport;
  /** Includes response bodies in the examples even without `config.showBodies`, so use it only for the terminal. */
  reportForTerminal(): RunReport;
  progress(): RunProgress;
  /** Builds the view of this moment, in slices. */
  live(): Promise<LiveRun>;
  /** Changes the load from the horizon on. Fails like `RunService.changeLoad`, and with BUSY before the start. */
  changeLoad(change: LoadChange): void;
}
