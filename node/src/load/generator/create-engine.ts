import { forecastOf } from './spare-needs.ts';
import { LoadEngine, type LoadEngineOptions } from './engine/load-engine.ts';
import { StallWatch } from './engine/stall-watch.ts';
import { UsageMeter } from './engine/usage-meter.ts';
import { systemLoop } from './event-loop.ts';
import { HttpClient, type HttpPlatform } from './http/client.ts';
import { createProtocols, type ProtocolModules } from './protocols/protocols.ts';
import { ExampleSource } from './protocols/request/example-source.ts';
import { ReadingPool } from './reading/reading-pool.ts';
import { compileScenarios } from './scenario/compile.ts';
import { compileData } from './scenario/values/data-source.ts';
import { seededRandom } from './scenario/values/random.ts';
import { ScenarioRunner } from './scenario/runner.ts';
import { schedulesOf } from '../plan/schedules.ts';
import { hash } from '../schedule/hash.ts';
import { RunContext, type RunInputs, type SharedValues } from './run-context.ts';
import { SampleRecorder, type SampleRecorderOptions } from './sample-recorder.ts';
import { createRecorders } from './scenario/sent/scenario-recorder.ts';
import { rowSourcesOf } from '../schedule/row-sources.ts';
import { findsRows, withFoundRows } from '../plan/found-rows.ts';
import { Variables } from './scenario/values/variables.ts';

/**
 * Creates an engine, by default with a real clock and real sockets. Throws PLAN_INVALID for a plan that validation
 * would refuse.
 */
export function createEngine(
  parts: Pick<LoadEngineOptions, 'plan' | 'share' | 'started' | 'emit' | 'onStock' | 'onVisits'> &
    RunInputs & {
      /** Without it, requests are not compared with each other. */
      readonly digestKey?: string | undefined;
      /** Present if costly responses may be read on another thread. `warn` hears if that thread fails. */
      readonly background?: { readonly warn: (text: string) => void };
      /** From `loadProtocols`. A plan that only sends requests needs none. */
      readonly modules?: ProtocolModules;
      /** Present if the run writes a row for each request. The rows of an interval are emitted before the interval. */
      readonly samples?: Pick<SampleRecorderOptions, 'runId' | 'emit'>;
    },
  platform: HttpPlatform = {},
): Pick<RunContext, 'fetchTokens'> & {
  /** Takes the values of the setup, before the start. Returns the engine to use, which is new if they have rows. */
  readonly setValues: (values: SharedValues) => LoadEngine;
  readonly engine: LoadEngine;
  readonly client: HttpClient;
  readonly background: ReadingPool | null;
} {
  const { plan, seed, share } = parts;
  const { loop = systemLoop } = platform;
  const nowMs = (): number => loop.nowMs();
  const client = new HttpClient(plan, platform);
  // In a cluster, a slot is named `<node id>/<node session>`. Examples show only the node id.
  const node = share.node.replace(/\/[^/]*$/, '');
  const runMs = (atMs: number): number => engine.runMsAt(atMs);
  const unixMs = (atMs: number): number => sources.unixMs() + atMs - nowMs();
  const examples = new ExampleSource(node, plan.showBodies === true, { runMs, unixMs });
  const protocols = createProtocols({ plan, client, platform, examples, code: parts.code }, parts.modules);
  const sources = new RunContext(plan, parts, nowMs);
  const { authOf, runSecrets, fetchTokens } = sources;
  const scenarios = compileScenarios(plan, protocols, { authOf, runSecrets });
  const data = compileData(plan, sources);
  // Think times and payloads differ between generators, but the scenario of an arrival does not
  // (schedule/choose-scenario.ts).
  const random = seededRandom(hash(seed, hashText(share.node) + share.index));
  const isClosedModel = schedulesOf(plan).every(({ isClosed }) => isClosed);
  // A stalled target forces new connections only if arrivals keep coming and requests share connections.
  const stalls = !isClosedModel && client.isShared ? new StallWatch(client) : null;
  const counts = () => ({ ...client.counts(), ...client.takeHostCounts(plan.baseUrl) });
  const background = parts.background ? new ReadingPool(sources, nowMs, parts.background.warn) : null;
  // A generator stands for one core, whichever of its threads does the work.
  const usage = { nowMs, cpuMs: () => loop.cpuMs(), busyMs: () => loop.busyMs() + (background?.busyMs ?? 0) };
  let samples: SampleRecorder | null = null;
  const options: LoadEngineOptions = {
    ...parts,
    clock: loop,
    meter: new UsageMeter(usage, counts, isClosedModel, stalls),
    emit(interval) {
      samples?.flush();
      examples.finish();
      parts.emit(interval);
    },
    runnerFor(host, measurements) {
      protocols['call']?.countInto?.(measurements.scenarios[0]!);
      const clocks = { nowMs, runMs, unixMs: sources.unixMs, cpuMs: () => loop.cpuMs() };
      if (parts.samples) samples = new SampleRecorder(plan, measurements, { ...parts.samples, ...clocks, node });
      const recorders = createRecorders(plan, rowSourcesOf(plan), data, measurements, parts.digestKey);
      return new ScenarioRunner(
        {
          scenarios,
          data,
          protocols,
          random,
          sources,
          nowMs,
          background,
          measurements,
          recorders,
          samples,
          runMs,
          clocks,
        },
        host,
      );
    },
  };
  let engine = new LoadEngine(options);
  client.keepReserve(forecastOf(client, plan, (seconds) => engine.outlooks(seconds)));
  const setValues = (values: SharedValues): LoadEngine => {
    sources.setValues(values);
    if (!findsRows(plan)) return engine;
    // The first row of a long list takes long to read, which must not delay the first iteration.
    for (const set of data.flatMap(({ sets }) => sets)) set.setRow(0, new Variables(sources));
    return (engine = new LoadEngine({ ...options, plan: withFoundRows(plan, values) }));
  };
  return { engine, client, background, setValues, fetchTokens };
}

function hashText(text: string): number {
  let mixed = 0;
  for (let at = 0; at < text.length; at++) mixed = hash(mixed, text.charCodeAt(at));
  return mixed;
}
