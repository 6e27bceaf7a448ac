import { closeSync, fstatSync, writeFileSync } from 'node:fs';
import { isatty } from 'node:tty';
import { Command } from 'commander';
import { visibleLines } from '../lib/escape/terminal.ts';
import { exitCodes } from '../lib/exit-codes.ts';
import { avoidExitDeadlock } from '../lib/process/exit-deadlock.ts';
import { describeLimit } from '../lib/process/machine-limits.ts';
import { sourceStack } from '../lib/process/source-stack.ts';
import { withDefaultCommand } from './default-command.ts';
import { addFlagHints } from './help/flag-hints.ts';
import { addOverview } from './help/overview.ts';
import { fail } from './output.ts';
import { addRunCommands } from './run/run.ts';
import { version } from './version.ts';

/** The reader has gone, as `head` does after its last line, or the terminal was closed. */
const readerHasGone = new Set<string | undefined>(['EPIPE', 'ECONNRESET', 'EIO', 'EOF']);

/**
 * Lets a command finish when its output cannot be written, so that it still runs the teardown and writes its files.
 * Unless the reader has simply gone, the failure is reported at the end and fails the command.
 */
function handleOutputErrors(): void {
  let problem: string | null = null;
  // Node.js takes it for a success if a full disk accepts only the beginning of a write. Windows cannot stat every output.
  if (process.platform !== 'win32' && fstatSync(1).isFile())
    process.stdout._write = (chunk: Buffer, _, done): void => {
      try {
        writeFileSync(1, chunk);
      } catch (error) {
        return done(error as Error);
      }
      done();
    };
  process.stderr.on('error', () => undefined);
  process.stdout.on('error', ({ code, message }: NodeJS.ErrnoException) => {
    if (!readerHasGone.has(code)) problem ??= message;
  });
  process.on('exit', (code) => {
    if (problem === null) return;
    process.stderr.write(`tutti: cannot write to standard output: ${problem}; redirect it elsewhere\n`);
    if (code === exitCodes.ok) process.exitCode = exitCodes.unexpected;
  });
}

/**
 * At its exit, Node.js restores the settings of the terminal, and version 20 aborts if that terminal has been closed.
 * It skips closed descriptors. The relay in node/bin/hand-over.cjs does the same.
 */
function releaseClosedTerminal(): void {
  const terminals = [0, 1, 2].filter((descriptor) => isatty(descriptor));
  process.on('exit', () => {
    for (const descriptor of terminals) if (!isatty(descriptor)) closeSync(descriptor);
  });
}

// Each command loads the code that only it needs, so that a standalone run never loads the code of the cluster.
const program = new Command('tutti')
  .description('Run one HTTP load test from many machines as if they were one.')
  .version(version)
  .showHelpAfterError('(tutti --help lists the commands)')
  .showSuggestionAfterError();

handleOutputErrors();
releaseClosedTerminal();
avoidExitDeadlock();

// Node.js prints the stack of an uncaught error after this.
process.on('uncaughtExceptionMonitor', (thrown: unknown) => {
  if (describeLimit(thrown) !== null) fail(thrown);
  if (thrown instanceof Error && thrown.stack !== undefined) Reflect.set(thrown, 'stack', sourceStack(thrown.stack));
});

// Each command copies these settings when it is added, so they must come first.
program.configureOutput({ writeErr: (text) => process.stderr.write(visibleLines(text)) });
program.exitOverride((error) => {
  // --help and --version exit with 0. An invalid command line is invalid input, like an invalid plan.
  process.exit(error.exitCode === 0 ? exitCodes.ok : exitCodes.invalidInput);
});
addRunCommands(program);
const argv = [...process.argv.slice(0, 2), ...withDefaultCommand(process.argv.slice(2), process.env)];
// The options of the other commands would delay the first request of a run.
const others = argv[2] === 'run' ? null : await import('./other-commands.ts');
others?.addOtherCommands(program);
addOverview(program);
addFlagHints(program);
for (const command of program.commands)
  command.showHelpAfterError(`(tutti ${command.name()} --help lists its options)`);
await program.parseAsync(others?.expandSwitches(program, argv) ?? argv).catch(fail);
