import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, vi } from 'vitest';
import type { CommandOptions } from '../../../../infra/src/cloud/command.ts';
import { run } from '../../../../infra/src/cloud/commands/run.ts';
import { CloudFailure } from '../../../../infra/src/failure.ts';
import type { LogEntry, Logging } from '../../../../infra/src/google/logging.ts';
import { OwnStack } from '../../../../infra/src/cloud/stacks/own-stacks.ts';
import { buildReport } from '../../../../node/src/load/aggregate/build-report.ts';
import { newestRules } from '../../../../node/src/load/result/compat/counting-rules.ts';
import type { RunReport } from '../../../../node/src/load/result/schema/report.ts';
import { type FakeContext, fakeContext, type FakeStorage, type Parts } from '../../../support/cloud/fake-context.ts';
import { FakeNodes } from '../../../support/cloud/fake-nodes.ts';
import { stackOutputs } from '../../../support/cloud/outputs.ts';
import { ScriptedLeader } from '../../../support/cloud/scripted-leader.ts';
import { input } from '../../load/result/sample.ts';

export const planText = `version: "1.0"
config: { baseUrl: "https://target.example", duration: 10m }
load: { model: rps, target: 5 }
scenarios: [{ name: a, steps: [{ request: { method: GET, path: "/" } }] }]
`;
export const flags = { project: 'my-project', regions: 'asia-east1,europe-west1,us-east1', yes: true };
export const submission = 'gs://my-plans/plan.yaml#1';
const sample = buildReport(input());
export const report: RunReport = { ...sample, run: { ...sample.run, submission, rules: newestRules } };
export const failed = (message: string) => (): Promise<never> => Promise.reject(new CloudFailure(message));

export let folder: string;
export let own: OwnStack;
export let nodes: FakeNodes;
export let storage: FakeStorage;
export let planFile: string;
let currentLeader: ScriptedLeader;

/** Gives each test of the calling file a new folder, stack, bucket, plan file and nodes. */
export function useFakeProject(): void {
  beforeEach(async () => {
    folder = join(mkdtempSync(join(tmpdir(), 'tutti-cloud-')), 'cloud');
    mkdirSync(folder);
    vi.stubEnv('XDG_STATE_HOME', join(folder, '..'));
    own = new OwnStack(folder, 'dev');
    replaceStorage();
    nodes = await FakeNodes.start(Object.fromEntries(stackOutputs.nodes.map(({ id, instance }) => [instance, id])));
    nodes.run = { runId: 'run-1', state: 'running' };
    planFile = join(folder, 'plan.yaml');
    writeFileSync(planFile, planText);
    for (const method of ['log', 'error'] as const) vi.spyOn(console, method).mockReturnValue();
  });
  afterEach(() => {
    vi.restoreAllMocks();
    nodes.stop();
    vi.unstubAllEnvs();
    rmSync(join(folder, '..'), { recursive: true });
  });
}

/** Starts again with empty buckets, as a new stack does. Its leader starts each plan at once. */
export function replaceStorage(): void {
  const leader = new ScriptedLeader();
  const { write } = leader.storage;
  leader.storage.write = async (bucket, object, ...rest) => {
    const written = await write(bucket, object, ...rest);
    if (object === 'plan.yaml') leader.record('started', { run: 'run-1', plan: leader.version() });
    return written;
  };
  [storage, currentLeader] = [leader.storage, leader];
}

export function putResult(result: object = report): void {
  const name = '2026-11-22T000000Z-run-1.json';
  storage.put('my-results', name, JSON.stringify(result));
  if (!storage.objects.has('my-plans/plan.yaml')) return;
  currentLeader.record('ended', {
    run: 'run-1',
    plan: currentLeader.version(),
    exitCode: 0,
    reports: [`gs://my-results/${name}`],
  });
}

/** Returns a Cloud Logging that has these lines for each machine or pool. */
export function logsOf(lines: Readonly<Record<string, readonly string[]>>): Logging {
  const entriesOf = (machineId: string): readonly LogEntry[] =>
    (lines[machineId] ?? []).map((text) => ({ insertId: '', at: 'then', machineId, severity: 'DEFAULT', text }));
  return { entries: ({ ids }) => Promise.resolve(ids.flatMap(entriesOf)) };
}

/** The result appears at the first pause after the upload, unless the test replaces that. */
export function start(
  parts: Parts = {},
  options: CommandOptions = {},
  plan = planFile,
): FakeContext & { readonly code: Promise<number> } {
  const pause = (): Promise<void> => Promise.resolve(storage.objects.size > 0 ? putResult() : undefined);
  const fake = fakeContext({ own, storage, tunnels: nodes.tunnels, pause, logging: logsOf({}), ...parts });
  const context = { ...fake.context, printer: { ...fake.context.printer, json: options.json !== false } };
  return { ...fake, code: run.run(context, [plan], { ...flags, ...options }) };
}
