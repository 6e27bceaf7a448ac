/**
 * The parts of the command line from which `tutti cloud` is built: options, the client of a cluster, and the flow
 * of one run.
 */

export { printBeforeFailure } from '../cli/cluster/survivors.ts';
export { ClusterClient } from '../cli/cluster/client.ts';
export { sendRequest } from '../cli/cluster/node-request.ts';
export { addSummaryOptions, checkOutputFiles, fail, printReport, wantsColor } from '../cli/output.ts';
export { addFlagHints } from '../cli/help/flag-hints.ts';
export { type GivenPlan, loadPlanOrUrl } from '../cli/plan/plan-file.ts';
export { addPlanOptions } from '../cli/plan/plan-overrides.ts';
export { addBaselineOption, type BaselineOptions, withBaseline } from '../cli/results/baseline-option.ts';
export { historyOption, runSaver } from '../cli/results/run-saver.ts';
export {
  allowedMsOf,
  CommandFailure,
  type CommandHost,
  type Interrupts,
  listenForInterrupts,
  type RemoteRun,
  type TemporaryCluster,
} from '../cli/temporary-cluster/cluster.ts';
export { runOnce } from '../cli/temporary-cluster/run-once.ts';
export { describeProgress } from '../cli/terminal/progress-line.ts';
export { addRequestOptions } from '../cli/url/request-options.ts';
export type { RunProgress } from '../cluster/coordinator/run-service.ts';
export { renderReport } from '../report/text/render-report.ts';
