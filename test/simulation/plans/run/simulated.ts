import { pathToFileURL } from 'node:url';
import type { Clock } from '../../../../node/src/lib/clock.ts';
import type * as Overrides from '../../../../node/src/load/edit/apply-overrides.ts';
import type * as EventLoop from '../../../../node/src/load/generator/event-loop.ts';
import type * as Handler from '../../../../node/src/load/generator/message-handler.ts';
import type { ToGenerator } from '../../../../node/src/load/generator/messages.ts';
import type { RunReport } from '../../../../node/src/load/result/schema/report.ts';
import type { GeneratorLauncher } from '../../../../node/src/load/run/generators/generator-launcher.ts';
import { createGeneratorPool } from '../../../../node/src/load/run/generators/generator-pool.ts';
import type { GeneratorProcessEvents } from '../../../../node/src/load/run/generators/generator-process.ts';
import type * as Standalone from '../../../../node/src/load/run/standalone.ts';
import type * as Check from '../../../../node/src/load/validate/check-plan.ts';
import type * as Warnings from '../../../../node/src/load/validate/warnings/plan-warnings.ts';
import type * as Parse from '../../../../node/src/load/plan/parse.ts';
import type * as Traffic from '../../../../node/src/load/generator/traffic/plan-traffic.ts';
import type * as Stored from '../../../../node/src/load/plan/stored.ts';
import type * as MaskPlan from '../../../../node/src/load/secrets/mask-plan.ts';
import type * as Secrets from '../../../../node/src/load/secrets/run-secrets.ts';
import { SimulatedCluster } from '../../cluster-run/simulated-cluster.ts';
import { World } from '../../cluster-run/world.ts';
import { check } from '../difference.ts';
import { machineValues, mapValues } from '../plan.ts';
import type { WrittenPlan } from '../write.ts';
import { enter, idleLoop, leave, type Server } from './machine.ts';

export type Build = typeof Overrides & typeof EventLoop & typeof Handler & typeof Standalone & typeof Check & Readers;
type Readers = typeof Secrets & typeof MaskPlan & typeof Traffic & typeof Stored & typeof Parse & typeof Warnings;
export type Accepted = Required<Pick<Standalone.StandaloneOptions, 'plan' | 'planText' | 'files'>> & {
  /** Why the build refuses the plan, which runs all the same. */
  readonly refusal?: string;
};

const longestRunMs = 3_600_000;
const nothing = (): void => undefined;
const log = { debug: nothing, info: nothing, warn: nothing, error: nothing };
const readSecrets = () => Promise.resolve(machineValues);

/** Loads the source that belongs to a `node/bin/tutti`. */
export async function loadBuild(program: string): Promise<Build> {
  const modules = [
    'load/generator/event-loop',
    'load/generator/message-handler',
    'load/run/standalone',
    'load/validate/check-plan',
    'load/validate/warnings/plan-warnings',
    'load/plan/parse',
    'load/edit/apply-overrides',
    'load/generator/traffic/plan-traffic',
    'load/plan/stored',
    'load/secrets/mask-plan',
    'load/secrets/run-secrets',
  ].map((name) => new URL(`../src/${name}.ts`, pathToFileURL(program)));
  leave();
  const build = {} as Build;
  for (const url of modules) Object.assign(build, await import(url.href));
  Object.assign(build.systemLoop, idleLoop);
  return build;
}

/**
 * Returns the plan as the command would run it, or why the build refuses it. A plan that is refused although it could run
 * is returned too, so that a run can show whether that is true.
 */
export async function accept(build: Build, written: WrittenPlan): Promise<Accepted | string> {
  const files = mapValues(written.files, (content) => Buffer.from(content).toString('base64'));
  try {
    const { text } =
      written.overrides.length > 0 ? build.applyOverrides(written.text, { var: written.overrides }, files) : written;
    const plan = build.withWarnings(build.planOrThrow(build.parsePlan(text, files)));
    const refusal = await build.checkPlanHere(text, 'plan', files).then(nothing, String);
    return { plan, planText: text, files, ...(refusal && { refusal }) };
  } catch (error) {
    return (error as Error).message;
  }
}

/** Starts real generators within this process, without their warm-up. */
function launcherOf(build: Build, world: World, clock?: Clock): GeneratorLauncher {
  // All generators read the clock of the world, but each node of a cluster has its own.
  const onWorldClock = (message: ToGenerator): ToGenerator => {
    if (message.kind !== 'start' || clock === undefined) return message;
    return { ...message, startMs: message.startMs - clock.nowMs() + world.nowMs, sentMs: world.nowMs };
  };
  const launch = (events: GeneratorProcessEvents) => {
    const deliver = <Message>(message: Message, receive: (copy: Message) => void): void => {
      const copy = structuredClone(message);
      world.after(0.1, () => child.isAlive && receive(copy));
    };
    const handler = new build.MessageHandler(
      (message) => deliver(message, (copy) => events.onMessage(copy)),
      () => Promise.resolve(),
      () => Promise.resolve(),
    );
    const child = {
      isAlive: true,
      send: (message: ToGenerator): void => deliver(onWorldClock(message), (copy) => handler.receive(copy)),
      kill: (): void => check(false, 'no generator hangs', 'the node killed one'),
      close: (): Promise<boolean> => Promise.resolve((child.isAlive = false)),
    };
    return child;
  };
  return { launch, closeSpares: nothing } as unknown as GeneratorLauncher;
}

async function settle<Result>(world: World, promise: Promise<Result>): Promise<Result> {
  let isSettled = false;
  void promise.catch(nothing).then(() => (isSettled = true));
  check(await world.run(() => isSettled, longestRunMs), 'the run ends', 'it is still going after an hour');
  return promise;
}

export function runAlone(
  build: Build,
  accepted: Accepted,
  target: Server,
  seed: number,
  generators: number,
): Promise<RunReport> {
  const world = new World(seed);
  enter(world, target, seed);
  const [launcher, { signal }] = [launcherOf(build, world), target.stop];
  return settle(
    world,
    build.runStandalone({ ...accepted, generators, launcher, signal, log, readSecrets, onProgress: nothing }),
  );
}

/** Runs the plan on three nodes with the real coordinator, agents and generators. Only the consensus is a fake. */
export async function runOnCluster(
  build: Build,
  { plan, planText, files }: Accepted,
  target: Server,
  seed: number,
): Promise<RunReport> {
  const cluster = new SimulatedCluster(seed, 3);
  const { world } = cluster;
  enter(world, target, seed);
  cluster.checkPlan = () => Promise.resolve(plan);
  cluster.realGenerators = (clock) =>
    createGeneratorPool({
      count: world.random.pick([1, 1, 2]),
      launcher: launcherOf(build, world, clock),
      clock,
      log,
      readSecrets,
    });
  await cluster.untilFormed();
  const { runs } = cluster.leader()!.runtime;
  // The stop is refused if the run has just ended.
  target.stop.signal.addEventListener('abort', () => void runs.stop({ tenant: null, runId: null }).catch(nothing));
  await settle(world, runs.submit({ planText, files, submissionId: 'generated' }));
  check(await cluster.untilOver(longestRunMs), 'the run ends', 'it is still going after an hour');
  check(cluster.bugs.length === 0, 'no node has an internal error', String(cluster.bugs[0]));
  return settle(world, runs.report());
}
