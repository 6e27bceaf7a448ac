import { randomUUID } from 'node:crypto';
import type { LoadedPlan } from '../../load/editing.ts';
import type { RunReport } from '../../load/result/schema/report.ts';
import { runStandalone, withShownTarget } from '../../load/running.ts';
import { configuredOutputs } from '../../outputs/configured.ts';
import { metricsOutput } from '../../outputs/metrics-port.ts';
import { readingToken, readSettings } from '../../settings/read.ts';
import type { ClusterClient } from '../cluster/client.ts';
import { commandLog } from '../terminal/command-log.ts';
import type { ProgressLine } from '../terminal/progress-line.ts';
import { envNamesIn, localSecretReader, type PassedEnv } from '../plan/pass-env.ts';
import { followRun } from '../cluster/follow-run.ts';
import { notesOn, sendPlan } from '../cluster/submit.ts';

/** Runs a plan to its end, or until `signal` stops it, and returns its report. */
export type Runner = (plan: LoadedPlan, line: ProgressLine, signal: AbortSignal) => Promise<RunReport>;

/** The options of a search that only this machine has. */
export interface LocalOptions {
  readonly generators?: string;
  readonly allowCode?: true;
  readonly metricsAddr?: string;
  readonly quiet?: true;
}

/** Sends the load from this machine. Throws SETTINGS_INVALID. */
export function localRunner(options: LocalOptions, passedEnv: PassedEnv = {}): Runner {
  const { generators, allowCode, metricsAddr = 'none', quiet } = options;
  const settings = readSettings(process.env, {
    ...(generators !== undefined && { generators }),
    ...(allowCode && { allowCode: 'true' }),
    metricsAddress: metricsAddr,
  });
  const log = commandLog(settings, quiet);
  const { metricsAddress: address, apiHostNames } = settings;
  const served = address === null ? [] : [metricsOutput(log, address, apiHostNames, readingToken(settings))];
  const readSecrets = localSecretReader(settings, passedEnv);
  return async ({ plan, text, files }, line, signal) => {
    return runStandalone({
      ...settings,
      plan: withShownTarget(plan, await readSecrets(plan)),
      planText: text,
      ...(files && { files }),
      readSecrets,
      signal,
      log,
      outputs: [...served, ...(await configuredOutputs(settings, process.env, { file: undefined }, log))],
      onProgress: (progress, live) => line.show(progress, live),
    });
  };
}

/** Sends the load from a cluster. The runner rejects as `sendPlan` and `followRun` do. */
export function clusterRunner(client: ClusterClient, passedEnv: PassedEnv = {}): Runner {
  return async (plan, line, signal) => {
    // A run without the plan's `monitoring` must not carry its credentials.
    const used = Object.entries(passedEnv).filter(([name]) => envNamesIn(plan.plan).includes(name));
    const accepted = await sendPlan(client, plan, randomUUID(), Object.fromEntries(used));
    for (const note of notesOn(accepted)) line.say(note);
    return followRun(client, accepted.run_id, { line, cancelled: signal, onCancel: 'stop' });
  };
}
