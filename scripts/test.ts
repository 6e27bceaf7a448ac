import { spawn } from 'node:child_process';
import { globSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { constants, setPriority, tmpdir } from 'node:os';
import { join } from 'node:path';

import { failuresOf, slowestOf, type TestReport } from './lib/test-report.ts';

/** Runs the checks and the tests at the same time. The last line counts every check and every test. */
const [flag, ...more] = process.argv.slice(2);
if (more.length > 0 || ![undefined, '--all', '--soak'].includes(flag)) {
  console.error('usage: scripts/test [--all | --soak]');
  process.exit(2);
}
const depth = flag?.slice(2) ?? 'quick';
const all = depth !== 'quick';

const startedMs = performance.now();

const bin = (name: string): string => join('node_modules', '.bin', name);
const checks: readonly (readonly [name: string, ...command: string[]])[] = [
  // Otherwise the first dozen nodes that the tests start would each compile all their modules, and take twice as long.
  ['compiled code', join('node', 'bin', 'tutti'), 'precompile'],
  ['format', bin('oxfmt'), '--check'],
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

const tally = { passed: 0, failed: 0, skipped: 0 };
/** Printed again at the end, because a CI may keep only the last lines of a long log. */
const failures: string[] = [];
const slowest: string[] = [];

const checked = Promise.all(checks.map(([name, ...command]) => check(name, command)));
if (all && (await run([process.execPath, 'test/support/build-tools.ts'])) !== 0) tally.failed++;
await test();
await checked;

if (tally.skipped > 0) console.log(`NOT CHECKED: ${tally.skipped} tests were skipped; each says why above`);
if (!all) {
  const { length } = globSync('test/**/*.{long,soak}.test.ts');
  console.log(`Not run: ${length} test files that take longer or need more than Node.js (--all and --soak run them)`);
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
  process.stdout.write(`${output}${exitCode === 0 ? 'ok    ' : 'FAILED'} ${name} (${seconds} s)\n`);
  if (exitCode !== 0) failures.push(`${name}:\n${output}`);
  tally[exitCode === 0 ? 'passed' : 'failed']++;
}

async function test(): Promise<void> {
  const reportDirectory = mkdtempSync(join(tmpdir(), 'tutti-test-'));
  try {
    const reportFile = join(reportDirectory, 'report.json');
    const reporters = ['default', 'json', './scripts/lib/failure-reporter.ts'].map((name) => `--reporter=${name}`);
    const vitest = ['node_modules/vitest/vitest.mjs', 'run', ...reporters];
    const exitCode = await run([...fairToGenerators, process.execPath, ...vitest, `--outputFile.json=${reportFile}`], {
      TUTTI_TEST_DEPTH: depth,
    });
    const report = JSON.parse(readFileSync(reportFile, 'utf8')) as TestReport;
    slowest.push(...slowestOf(report));
    tally.passed += report.numPassedTests;
    tally.failed += report.numFailedTests;
    tally.skipped += report.numPendingTests;
    failures.push(...failuresOf(report));
    // A test file that does not load has no failed test in it. Only the exit code shows that.
    if (exitCode !== 0 && report.numFailedTests === 0) tally.failed++;
    if (report.numTotalTests === 0) tally.failed++;
  } finally {
    rmSync(reportDirectory, { recursive: true, force: true });
  }
}

/** Runs a command at low priority, so that it takes only the processor time that the tests leave. */
function runQuietly([file, ...args]: readonly string[]): Promise<{
  readonly exitCode: number;
  readonly output: string;
}> {
  return new Promise((resolve, reject) => {
    const child = spawn(file!, args, { stdio: ['ignore', 'pipe', 'pipe'] });
    if (child.pid !== undefined) setPriority(child.pid, constants.priority.PRIORITY_LOW);
    let output = '';
    for (const stream of [child.stdout, child.stderr]) stream.on('data', (bytes: Buffer) => (output += String(bytes)));
    child.on('error', reject);
    child.on('close', (code) => resolve({ exitCode: code ?? 1, output }));
  });
}

function run(command: readonly string[], environment: Record<string, string> = {}): Promise<number> {
  return new Promise((resolve, reject) => {
    const child = spawn(command[0]!, command.slice(1), {
      stdio: ['ignore', 'inherit', 'inherit'],
      env: { ...process.env, ...environment },
    });
    child.on('error', reject);
    child.on('exit', (code) => resolve(code ?? 1));
  });
}
