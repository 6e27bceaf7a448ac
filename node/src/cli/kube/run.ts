import { setTimeout as delay } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { gzipSync } from 'node:zlib';
import { stringify } from 'yaml';
import { TuttiError } from '../../lib/errors.ts';
import { visibleLines } from '../../lib/escape/terminal.ts';
import { exitCodes } from '../../lib/exit-codes.ts';
import { checkOutputFiles, exitCodeOfError, printJson, printNote } from '../output.ts';
import { loadPlanOrUrl } from '../plan/plan-file.ts';
import { withBaseline } from '../results/baseline-option.ts';
import { runSaver } from '../results/run-saver.ts';
import { CommandFailure, type CommandHost, listenForInterrupts } from '../temporary-cluster/cluster.ts';
import { packageFiles } from '../temporary-cluster/package-files.ts';
import { runOnce } from '../temporary-cluster/run-once.ts';
import { tarOf } from '../../lib/files/tar.ts';
import type { KubeOptions } from './options.ts';
import { JobCluster } from './job-cluster.ts';
import { jobSpecOf } from './job-spec.ts';
import { Kubectl } from './kubectl.ts';
import { previewOf } from './objects.ts';
import { checkRights } from './rights.ts';

const packTutti = (): Buffer => gzipSync(tarOf(packageFiles(fileURLToPath(new URL('../../../..', import.meta.url)))));

/** Implements `tutti kube run`, and sets the exit code. Rejects with a TuttiError if the plan or a flag is invalid. */
export async function runOnKubernetes(file: string, options: KubeOptions): Promise<void> {
  const given = await loadPlanOrUrl(file, options);
  const loaded = await withBaseline(given, options, { history: 'temporary' });
  const spec = jobSpecOf(loaded, options, given.credentials);
  if (options.dryRun) {
    const items = previewOf(spec, packTutti(), options.namespace);
    if (options.json) return printJson({ apiVersion: 'v1', kind: 'List', items }, true);
    const style = { aliasDuplicateObjects: false, lineWidth: 0, version: '1.1' } as const;
    return console.log(items.map((item) => stringify(item, style).trimEnd()).join('\n---\n'));
  }
  await checkOutputFiles(options.out);
  const saver = runSaver(options.history !== false, printNote);
  const interrupts = listenForInterrupts();
  const say = (line: string): void => console.error(visibleLines(line));
  const host: CommandHost = { interrupts, say, pause: (ms, signal) => delay(ms, undefined, { signal }) };
  let isFailurePrinted = false;
  try {
    const kubectl = await Kubectl.connect(options, interrupts.first);
    const { mayLimitEvictions } = await checkRights(kubectl, interrupts.first);
    if (spec.nodes < 3) say('warning: with fewer than 3 nodes, the run ends without a result if its first pod is lost');
    else if (!mayLimitEvictions)
      say('warning: you may not create poddisruptionbudgets, so draining a machine with two voters would end the run');
    const isOnGke = await kubectl.isGke(interrupts.first, say);
    const granted = { ...spec, isOnGke, limitsEvictions: spec.limitsEvictions && mayLimitEvictions };
    const cluster = new JobCluster({ host, kubectl, spec: granted, loaded, options, packTutti });
    // `runOnce` prints a failure itself, before it deletes the Job.
    isFailurePrinted = true;
    process.exitCode = await runOnce(host, cluster, loaded, { ...options, saver });
  } catch (thrown) {
    if (interrupts.first.aborted) process.exit(exitCodes.interrupted);
    if (isFailurePrinted && thrown instanceof TuttiError && thrown.code !== 'INTERNAL')
      process.exit(exitCodeOfError[thrown.code] ?? exitCodes.unexpected);
    if (!(thrown instanceof CommandFailure)) throw thrown;
    if (!isFailurePrinted) say(`tutti kube: ${thrown.message}`);
    process.exit(thrown.exitCode);
  }
}
