import { defineConfig } from 'vitest/config';
import { byDepth, depth } from './test/support/depth.ts';
import { LongestFirst } from './test/support/longest-first.ts';

const exclude = { quick: ['test/**/*.{long,soak}.test.ts'], all: ['test/**/*.soak.test.ts'], soak: [] }[depth];
/** Chromium cancels its requests when an address of the machine changes, so these run before the tests with containers. */
const withBrowser = ['test/e2e/{history,import,live-page,reports,standalone-page}.long.test.ts', 'test/apps/*.test.ts'];
/** These replace modules, for which they need Vite's loader. */
const withMocks = ['test/unit/**/{node-disk,dial,entry-point,start-member}.test.ts'];
/** These run last, one at a time. */
const alone = [
  // These require that no load is late or lost, and generators yield the processor to any other program.
  'test/e2e/{sound-run,leader-failure,true-figures,distant-bytes}.long.test.ts',
  // A machine has one Kubernetes, whose pods take the processor from other tests, and a hundred nodes need 16 GB.
  'test/e2e/{helm-chart,kube-run,large-cluster}.soak.test.ts',
];

const tags = [{ name: 'long', skip: depth === 'quick' }];

const withProcesses = {
  tags,
  setupFiles: ['test/support/fixed-seed.ts'],
  isolate: false,
  // Each wait within a test ends after two minutes at most, and says what did not happen.
  testTimeout: 300_000,
  hookTimeout: 240_000,
};

// Without isolation, each worker loads a module once instead of once for each file, which halves the time of the unit
// tests. So a test must leave nothing behind, and what several files share must set its hooks in a function that each
// file calls.
export default defineConfig({
  resolve: { alias: { 'tutti/consensus': new URL('node/src/consensus/index.ts', import.meta.url).pathname } },
  test: {
    sequence: { sequencer: LongestFirst },
    globalSetup: ['test/support/state-folder.ts'],
    projects: [
      {
        test: {
          name: 'fast',
          tags,
          include: ['test/{unit,simulation}/**/*.test.ts', ...withBrowser],
          exclude: [...exclude, ...withMocks],
          setupFiles: ['test/support/fixed-seed.ts'],
          // These tests compute all the time, so more workers than cores would only slow each other down.
          maxWorkers: 2,
          // Node.js loads the modules itself here, because Vite's wrappers around each import slow down hot code by a fifth.
          experimental: { viteModuleRunner: false, nodeLoader: false },
          execArgv: ['--conditions=tutti-source', '--disable-warning=ExperimentalWarning'],
          isolate: false,
          // Most tests have a simulated clock, and a limit cannot stop one that computes: it would only fail a test
          // that has passed.
          testTimeout: byDepth({ all: 600_000, soak: 2_400_000 }),
          hookTimeout: 240_000,
          sequence: { groupOrder: 0 },
        },
      },
      {
        test: {
          ...withProcesses,
          name: 'processes',
          include: ['test/{integration,e2e}/**/*.test.ts', ...withMocks],
          exclude: [...exclude, ...withBrowser, ...alone],
          // These tests mostly wait for elections and reconnects, so there are more workers than cores. The long ones
          // wait less.
          maxWorkers: depth === 'quick' ? 4 : 3,
          sequence: { groupOrder: 1 },
        },
      },
      {
        test: { ...withProcesses, name: 'alone', include: alone, exclude, maxWorkers: 1, sequence: { groupOrder: 2 } },
      },
    ],
  },
});
