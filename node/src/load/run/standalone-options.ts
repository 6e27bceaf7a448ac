import type { Clock } from '../../lib/clock.ts';
import type { Log } from '../../lib/log.ts';
import type { LoadChange } from '../schedule/requested-change.ts';
import type { PlanFiles } from '../plan/files/plan-files.ts';
import type { Plan } from '../plan/plan.ts';
import type { LiveRun, RunProgress } from '../result/progress.ts';
import type { RunReport } from '../result/schema/report.ts';
import type { GeneratorLauncher } from './generators/generator-launcher.ts';
import type { CreateGenerators } from './generators/generators.ts';
import type { TokenSettings } from './node-tokens.ts';
import type { ReadSecrets } from './read-secrets.ts';

export interface StandaloneOptions extends Pick<TokenSettings, 'googleAudiences'> {
  readonly plan: Plan;
  readonly planText: string;
  /** The files that came with the plan. */
  readonly files?: PlanFiles;
  /** The maximum number of generator processes. A plan with fewer users gets fewer. */
  readonly generators: number;
  /** Has the generators that have started ahead, if there are any. */
  readonly launcher?: GeneratorLauncher;
  /** The addresses of this machine from which generators connect. If there are none, the system chooses. */
  readonly sourceAddresses?: readonly string[];
  readonly allowMetadataAddresses?: boolean;
  /** Starts serving metrics from `report` for the duration of the run. Resolves with null if it serves none. */
  readonly serveMetrics?: (report: () => RunReport) => Promise<{ close(): Promise<void> } | null>;
  /** `live` builds a report, so call it only to draw one. */
  readonly onProgress: (progress: RunProgress, live: () => LiveRun) => void;
  /** Called before anything else happens, with what the live page needs. */
  readonly onCreated?: (run: RunControls) => void;
  /** Aborting this signal stops the run gracefully. The report shows that the run was stopped. */
  readonly signal: AbortSignal;
  readonly log: Log;
  /** Not needed for plans that read nothing from this machine. */
  readonly readSecrets?: ReadSecrets;
  readonly clock?: Clock;
  /** The wall clock, for the start time in the report. */
  readonly unixMs?: () => number;
  readonly createGenerators?: CreateGenerators;
}

/** Shows and changes a standalone run. The functions that read also work after its end. */
export interface RunControls {
  readonly id: string;
  report(): RunReport;
  /** Has the bodies of examples even without `config.showBodies`, so it must go nowhere else. */
  reportForTerminal(): RunReport;
  live(): LiveRun;
  /** Changes the load from the horizon on. Fails like `RunService.changeLoad`, and with BUSY before the start. */
  changeLoad(change: LoadChange): void;
}
