import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, type TestContext } from 'vitest';
import { roleRules } from '../../../node/src/cli/kube/rights.ts';
import type { RunReport } from '../../../node/src/load/result/schema/report.ts';
import { availableOrSkip } from '../../support/available.ts';
import { expectCodeOfVerdict } from '../../support/judged.ts';
import { type Kubernetes, startKubernetes } from '../../support/kubernetes/cluster.ts';
import { createNamespace, type Namespace, type Rule } from '../../support/kubernetes/namespace.ts';
import { type Hit, startTarget, type Target } from '../../support/kubernetes/target.ts';
import { findNodeRelease } from '../../support/node-release.ts';
import { oldest, repository, run } from './installed.ts';
import { Started } from './started.ts';

/** Includes the wait for another test's Kubernetes. */
export const kubeTimeoutMs = 3_600_000;
export const patiently = { timeout: 240_000, interval: 2_000 };
/** The pods share two cores with other tests, and pause for longer than the default timings allow. */
export const smallPods = ['--cpu=150m', '--setting=CLUSTER_TIMINGS=wan', '--setting=CLUSTER_CONFIG_TIMEOUT_SECS=240'];

export interface KubeUser {
  readonly kubernetes: Kubernetes;
  readonly namespace: Namespace;
  readonly target: Target;
  /** The working folder of the commands. */
  readonly folder: string;
  /** Writes plan.yaml, whose iterations each send one request with their number, 20 times a second. */
  readonly writePlan: (
    duration: string,
    parts?: Partial<Record<'top' | 'scenario' | 'before' | 'request', object>>,
  ) => void;
  /** Starts the installed `tutti kube run plan.yaml` on the oldest Node.js. */
  readonly start: (args: readonly string[], variables?: readonly string[]) => Started;
  /** The requests that the target has got from this test. */
  readonly hits: () => Promise<readonly Hit[]>;
  /** Waits for the command, and expects this exit code or its verdict's, no request twice, and an empty namespace. */
  readonly expectResult: (command: Started, expectedCode?: number) => Promise<RunReport>;
}

/** Returns a function that gives a test a user with only the documented rights, in a new namespace. */
export function useKubernetes(): (context: TestContext, rules?: readonly Rule[]) => Promise<KubeUser> {
  const root = mkdtempSync(join(tmpdir(), 'tutti-kube-'));
  const stops: (() => Promise<void>)[] = [];
  const prepare = async (): Promise<readonly [Kubernetes, Target, readonly string[]]> => {
    const kubernetes = await startKubernetes();
    stops.unshift(() => kubernetes.stop());
    const [target, program] = await Promise.all([startTarget(kubernetes), install(root)]);
    stops.unshift(() => target.stop());
    return [kubernetes, target, program];
  };
  let prepared: ReturnType<typeof prepare> | undefined;
  afterAll(async () => {
    for (const stop of stops) await stop();
    rmSync(root, { recursive: true });
  });
  return async (context, rules = roleRules) => {
    const [kubernetes, target, program] = await availableOrSkip(context, () => (prepared ??= prepare()));
    const namespace = await createNamespace(kubernetes, rules);
    context.onTestFinished(() => namespace.delete());
    const folder = mkdtempSync(join(root, 'test-'));
    writeFileSync(join(folder, 'ca.pem'), target.authority);
    const hits: KubeUser['hits'] = async () =>
      (await target.hits()).filter(({ path }) => path.includes(namespace.name));
    return {
      kubernetes,
      namespace,
      target,
      folder,
      hits,
      writePlan(duration, { top, scenario, before, request } = {}) {
        const steps = [
          ...(before ? [before] : []),
          { request: { method: 'GET', path: `/${namespace.name}/\${iteration}`, ...request } },
        ];
        const [config, load] = [
          { baseUrl: target.secureUrl, duration },
          { model: 'rps', target: 20 },
        ];
        const plan = { version: '1.0', config, load, scenarios: [{ name: 'hit', steps, ...scenario }], ...top };
        writeFileSync(join(folder, 'plan.yaml'), JSON.stringify(plan));
      },
      start(args, variables = []) {
        const usual = ['kube', 'run', 'plan.yaml', '--out=result.json', '--setting=NODE_EXTRA_CA_CERTS=ca.pem'];
        const env = ['env', 'BROWSER=none', `TMPDIR=${folder}`, ...variables];
        const command = new Started([...namespace.enter, ...env, ...program, ...usual, ...args], { cwd: folder });
        context.onTestFinished(({ task }) => {
          if (task.result?.state === 'fail') process.stderr.write(command.stderr + command.stdout);
          command.killGroup();
        });
        return command;
      },
      async expectResult(command, expectedCode) {
        const code = await command.closed;
        const report = JSON.parse(readFileSync(join(folder, 'result.json'), 'utf8')) as RunReport;
        const { fired, lost } = report.books;
        const paths = (await hits()).map(({ path }) => path);
        if (expectedCode === undefined) expectCodeOfVerdict(code, report);
        else expect(code).toBe(expectedCode);
        expect(report.books).toMatchObject({ balanced: true, failed: 0 });
        expect(new Set(paths).size).toBe(paths.length);
        expect(fired).toBeGreaterThan(0);
        expect(paths.length).toBeGreaterThanOrEqual(fired);
        expect(paths.length).toBeLessThanOrEqual(fired + lost);
        expect(await namespace.objects()).toEqual([]);
        return report;
      },
    };
  };
}

/** Packs a copy, because `npm pack` in the clone would replace node/dist under other tests. */
async function install(cwd: string): Promise<readonly string[]> {
  const copy = join(cwd, 'package');
  await run(process.execPath, [join(repository, 'scripts/bundle.mjs'), join(copy, 'node/dist')], { cwd });
  for (const path of ['package.json', 'LICENSE', 'node/bin', 'proto'])
    cpSync(join(repository, path), join(copy, path), { recursive: true });
  const packed = await run('npm', ['pack', '--ignore-scripts', '--silent'], { cwd: copy });
  writeFileSync(join(cwd, 'package.json'), '{}');
  await run('npm', ['install', '--prefer-offline', '--no-audit', join(copy, packed.trim())], { cwd });
  return [join(await findNodeRelease(`linux-${process.arch}`, oldest), 'node'), join(cwd, 'node_modules/.bin/tutti')];
}
