import { existsSync, realpathSync } from 'node:fs';
import { availableParallelism, homedir } from 'node:os';
import { defineConfig } from 'vitest/config';
import type { ProjectConfig } from 'vitest/node';
import { byDepth, depth, skippedTags } from './test/support/depth.ts';
import { LongestFirst } from './test/support/longest-first.ts';
import { maxWorkers } from './test/support/ports.ts';
import { sourceCondition } from './test/support/source-condition.ts';

// An editor starts Vitest with the system's Node.js, which may be too old for the tests. The workers get the project's own.
const ownNode = new URL('node_modules/.bin/node', import.meta.url);
if (existsSync(ownNode)) process.execPath = realpathSync(ownNode);

const exclude = { quick: ['test/**/*.{long,soak}.test.ts'], all: ['test/**/*.soak.test.ts'], soak: [] }[depth];
/** In a quick run, these share the workers of the unit tests, because new workers would load every module again. */
const withProcesses = 'test/{integration,e2e}/**/*.test.ts';
/** Chromium cancels its requests when an address of the machine changes, so these run before the tests with containers. */
const withBrowser = [
  'test/e2e/{distant-regions,import,live-page,odd-responses,reports,standalone-page}.long.test.ts',
  'test/integration/server/protected-reading.long.test.ts',
  'test/apps/*.test.ts',
];
/** These replace modules, for which they need Vite's loader. */
const withMocks = [
  'test/**/{node-disk,dial,entry-point,start-member,call-back,two-addresses,rewording}{,.long}.test.ts',
];
/**
 * Linux shares the processor between sessions and containers, whatever their priority. These start dozens of them, which
 * would stall the generators of any other test for seconds.
 */
const rehearsals = ['test/e2e/{rehearse-cloud,rehearse-compose,heal,linearizability}.{long,soak}.test.ts'];
/** These run last, one at a time. */
const alone = [
  // These require that no load is late or lost, and generators yield the processor to any other program.
  'test/e2e/{import-log,pipelines,released-surface,sound-run,leader-failure,true-figures}.long.test.ts',
  'test/e2e/distant-bytes.soak.test.ts',
  // Only a valid run becomes a baseline.
  'test/e2e/history{,-local}.long.test.ts',
  // Beside other tests, their sites would be slow at random, which is an ailment too.
  'test/apps/{ailments,replayed-log,row-locks,small-servers,three-limits}.soak.test.ts',
  'test/e2e/database-pool.soak.test.ts',
  // The rehearsal of Compose holds the machine's only Docker engine for ten minutes.
  'test/e2e/compose-{consul,doors,monitoring,upgrade}.soak.test.ts',
  'test/e2e/nomad.soak.test.ts',
  // A machine has one Kubernetes, whose pods take the processor from other tests, and a hundred nodes need 16 GB.
  'test/e2e/{helm-chart,kube-run,large-cluster}.soak.test.ts',
];

const isQuick = depth === 'quick';
/** The folder that node/bin/tutti uses too. */
const compileCache =
  process.env.NODE_COMPILE_CACHE || `${process.env.XDG_CACHE_HOME || `${homedir()}/.cache`}/tutti/compiled`;
const cores = availableParallelism();
/** Quick tests are so short that V8's last optimizer pays only for the hottest code. The other depths keep the default. */
const compilerFlags = isQuick ? ['--invocation-count-for-turbofan=100000'] : [];

/** The groups run one after the other. */
const group = (groupOrder: number, workers: number): ProjectConfig => ({
  sequence: { groupOrder },
  maxWorkers: Math.min(workers, maxWorkers),
});
/** These tests mostly compute, and each further worker must load and optimize the same code again. */
const computing = group(0, isQuick ? cores + 1 : cores);
/** These tests often wait for elections and reconnects. The long ones wait less, and start many processes. */
const waiting = group(1, isQuick ? cores + 1 : 3);

const common = {
  setupFiles: ['test/support/each-file.ts'],
  tags: ['long', 'soak'].map((name) => ({ name, skip: skippedTags[depth].includes(name) })),
  // Without isolation, each worker loads a module once instead of once for each file. So a test must leave nothing
  // behind, and what several files share must set its hooks in a function that each file calls.
  isolate: false,
  // Node.js loads the modules itself, because Vite takes longer, and its wrappers slow down hot code by a fifth.
  experimental: { viteModuleRunner: false, nodeLoader: false },
  execArgv: [sourceCondition, '--disable-warning=ExperimentalWarning', ...compilerFlags],
  // Without the cache, each worker, thread and child process would strip the types of hundreds of modules again.
  env: { NODE_COMPILE_CACHE: compileCache },
  // Each wait within a test ends after two minutes at most, and says what did not happen.
  testTimeout: 300_000,
  hookTimeout: 240_000,
} satisfies ProjectConfig;

const projects: readonly ProjectConfig[] = [
  {
    name: 'processes',
    include: isQuick ? [] : [withProcesses],
    exclude: [...exclude, ...withBrowser, ...withMocks, ...rehearsals, ...alone],
    ...waiting,
  },
  { name: 'mocks', include: withMocks, exclude, experimental: { viteModuleRunner: true }, ...waiting },
  {
    name: 'fast',
    include: ['test/{unit,simulation}/**/*.test.ts', ...(isQuick ? [withProcesses] : withBrowser)],
    exclude: [...exclude, ...withMocks, ...rehearsals, ...alone],
    // Most tests have a simulated clock, and a limit cannot stop one that computes: it would only fail a test that has
    // passed.
    testTimeout: byDepth({ all: 600_000, soak: 2_400_000 }),
    ...computing,
  },
  { name: 'rehearsals', include: rehearsals, exclude, ...group(2, 3) },
  { name: 'alone', include: alone, exclude, ...group(3, 1) },
];

export default defineConfig({
  test: {
    sequence: { sequencer: LongestFirst },
    coverage: { include: ['{node,infra}/src/**/*.ts'], reporter: ['text-summary', 'html'] },
    globalSetup: ['test/support/state-folder.ts'],
    projects: projects.map((project) => ({ test: { ...common, ...project } })),
  },
});
