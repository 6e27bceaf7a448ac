import { randomUUID } from 'node:crypto';
import { createLog } from '../../lib/logger.ts';
import type { LoadedPlan } from '../../load/editing.ts';
import type { RunReport } from '../../load/result/schema/report.ts';
import { runStandalone, withShownTarget } from '../../load/running.ts';
import { configuredOutputs } from '../../outputs/configured.ts';
import { readSettings } from '../../settings/read.ts';
import type { ClusterClient } from '../cluster/client.ts';
import type { ProgressLine } from '../terminal/progress-line.ts';
import { envNamesIn, localSecretReader, type PassedEnv } from '../plan/pass-env.ts';
import { followRun } from '../cluster/follow-run.ts';
import { notesOn, sendPlan } from '../cluster/submit.ts';

/** Runs a plan to its end, or until `signal` stops it, and returns its report. */
export type Runner = (plan: LoadedPlan, line: ProgressLine, signal: AbortSignal) => Promise<RunReport>;

/** Sends the load from this machine. Throws SETTINGS_INVALID. */
export function localRunner(generators: string | undefined, allowCode: boolean, passedEnv: PassedEnv = {}): Runner {
  const settings = readSettings(process.env, {
    ...(generators !== undefined && { generators }),
    ...(allowCode && { allowCode: 'true' }),
  });
  const log = createLog({ level: settings.logLevel, format: settings.logFormat, fields: () => ({}) });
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
      outputs: await configuredOutputs(settings, process.env, { file: undefined }, log),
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
