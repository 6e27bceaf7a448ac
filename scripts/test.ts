import { spawn } from 'node:child_process';
import { globSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { inspect } from 'node:util';
import { filesOf, needsOf, suiteNames } from '../test/suites.ts';
import { skippedTags } from '../test/support/depth.ts';
import { recordDurations } from '../test/support/durations.ts';
import { layOutPackage } from '../test/support/tutti-path.ts';
import { readTestOptions } from './lib/test-options.ts';
import { durationsOf, failuresOf, skippedOf, slowestOf, type TestReport } from './lib/test-report.ts';

/** Runs the checks and the tests. The last line counts every check and every test. */
const { depth, suites, paths, recordsDurations } = readTestOptions();
const all = depth !== 'quick';
const hasAllSuites = suites.length === suiteNames.length;
if (suites.length === 0) {
  console.log('Nothing has changed, so no test ran.');
  process.exit(0);
}
if (all && paths.length === 0) console.log(`Suites: ${suites.join(', ')}`);

const startedMs = performance.now();

/** Holds the package that the tests start, and Vitest's report. */
const directory = mkdtempSync(join(tmpdir(), 'tutti-test-'));
process.on('exit', () => rmSync(directory, { recursive: true, force: true }));

const bin = (name: string): string => join('node_modules', '.bin', name);
type Check = readonly [name: string, ...command: string[]];
const quickChecks: readonly Check[] = [
  // Otherwise the first dozen nodes that the tests start would each compile all their modules, and take twice as long.
  ['compiled code', join('node', 'bin', 'tutti'), 'precompile'],
  ['bundle', ...layOutPackage(directory)],
  ['format', bin('oxfmt'), '--check'],
];
/** Together, these take minutes of a slow core. */
const slowChecks: readonly Check[] = [
  ['lint', bin('oxlint'), '--max-warnings=0', '--report-unused-disable-directives'],
  ['import rules', bin('depcruise'), '--config', '.dependency-cruiser.mjs', '--output-type=err', 'node/src', 'infra'],
  ['types', 'node_modules/typescript-native/bin/tsc', '--noEmit', '-p', 'tsconfig.json'],
  ['types of the page', 'node_modules/typescript-native/bin/tsc', '-p', 'node/src/web'],
];

/**
 * Generators run ten steps nicer than their node, which beside the builds of the long tests leaves them a tenth of a share of the
 * processor. From here on only three steps are left, so they get half a share.
 */
const fairToGenerators = all ? ['nice', '-n', '16'] : [];

const tally = { passed: 0, failed: 0, long: 0 };
/** Printed again at the end, because a CI may keep only the last lines of a long log. */
const failures: string[] = [];
const skipped: string[] = [];
const slowest: string[] = [];

await Promise.all(quickChecks.map(([name, ...command]) => check(name, command)));
// At the lowest priority, the slow checks take only the processor time that the tests leave.
const checked = Promise.all(
  all && suites.includes('simulation')
    ? slowChecks.map(([name, ...command]) => check(name, ['nice', '-n', '19', ...command]))
    : [],
);
if (all) await prepare();
await test();
await checked;

for (const name of skipped) console.log(`NOT CHECKED: ${name}`);
if (!all) {
  const { length } = globSync('test/**/*.{long,soak}.test.ts');
  console.log(
    `Left to --all and --soak: ${length} files and ${tally.long} tests that are slow or need more than Node.js`,
  );
  console.log('Left to --all and `npm run check`: lint, import rules and types');
}
console.log(`Slowest: ${slowest.join(', ')}`);
for (const failure of failures) console.log(`FAILED ${failure}`);
console.log(`took ${((performance.now() - startedMs) / 60_000).toFixed(1)} min`);
console.log(`${tally.passed} passed, ${tally.failed} failed`);
process.exit(tally.failed === 0 ? 0 : 1);

async function check(name: string, command: readonly string[]): Promise<void> {
  const started = Date.now();
  const { exitCode, output } = await runQuietly(command);
  const seconds = ((Date.now() - started) / 1000).toFixed(1);
  // Printed at once, so that the output of checks that run at the same time does not mix.
  process.stdout.write(`${exitCode === 0 ? 'ok    ' : `${output}FAILED`} ${name} (${seconds} s)\n`);
  if (exitCode !== 0) failures.push(`${name}:\n${output}`);
  tally[exitCode === 0 ? 'passed' : 'failed']++;
}

async function prepare(): Promise<void> {
  const { prepareTools } = await import('../test/support/tools.ts');
  await prepareTools(needsOf(suites, depth).tools).catch((error: unknown) => {
    failures.push(`preparing the tools:\n${inspect(error)}`);
    tally.failed++;
  });
}

async function test(): Promise<void> {
  const reportFile = join(directory, 'report.json');
  // `minimal` shows only the tests that fail, with what they have logged.
  const progress = all ? ['default'] : ['minimal', './scripts/lib/progress-reporter.ts'];
  const reporters = [...progress, 'json', './scripts/lib/failure-reporter.ts'].map((name) => `--reporter=${name}`);
  const vitest = ['node_modules/vitest/vitest.mjs', 'run', ...reporters, ...(hasAllSuites ? paths : filesOf(suites))];
  const exitCode = await run([...fairToGenerators, process.execPath, ...vitest, `--outputFile.json=${reportFile}`], {
    TUTTI_TEST_DEPTH: depth,
    TUTTI_TEST_PACKAGE: directory,
  });
  const report = JSON.parse(readFileSync(reportFile, 'utf8')) as TestReport;
  slowest.push(...slowestOf(report));
  if (recordsDurations) recordDurations(depth, durationsOf(report));
  tally.passed += report.numPassedTests;
  tally.failed += report.numFailedTests;
  skipped.push(...skippedOf(report, skippedTags[depth]));
  tally.long = report.numPendingTests - skipped.length;
  failures.push(...failuresOf(report));
  // A test file that does not load has no failed test in it. Only the exit code shows that.
  if (exitCode !== 0 && report.numFailedTests === 0) tally.failed++;
  if (report.numTotalTests === 0) tally.failed++;
}

/** Runs a command, and collects its output. */
function runQuietly([file, ...args]: readonly string[]): Promise<{
  readonly exitCode: number;
  readonly output: string;
}> {
  return new Promise((resolve, reject) => {
    const child = spawn(file!, args, { stdio: ['ignore', 'pipe', 'pipe'] });
    let output = '';
    for (const stream of [child.stdout, child.stderr]) stream.on('data', (bytes: Buffer) => (output += String(bytes)));
    child.on('error', reject);
    child.on('close', (code) => resolve({ exitCode: code ?? 1, output }));
  });
}

function run(command: readonly string[], environment: Record<string, string>): Promise<number> {
  return new Promise((resolve, reject) => {
    const child = spawn(command[0]!, command.slice(1), {
      stdio: ['ignore', 'inherit', 'inherit'],
      env: { ...process.env, ...environment },
    });
    child.on('error', reject);
    child.on('exit', (code) => resolve(code ?? 1));
  });
}
