import type { ClusterOptions } from '../cluster/connect.ts';
import { checkOutputFiles, printReport } from '../output.ts';
import { openResult } from './open-result.ts';

export type ReportOptions = Omit<ClusterOptions, 'patience' | 'quiet'>;

/** Runs `tutti report` and `tutti result RUN`. The exit code is about the report, not about how the run went. */
export async function report(name: string, options: ReportOptions): Promise<void> {
  const result = await openResult(name, options);
  await checkOutputFiles(options.out);
  await printReport(result, { ...options, plan: { missing: 'a saved result does not have it' } });
}
