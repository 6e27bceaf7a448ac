import { Command, CommanderError } from 'commander';
import {
  addBaselineOption,
  addFlagHints,
  addPlanOptions,
  addRequestOptions,
  addSummaryOptions,
  CommandFailure,
  fail,
  type Interrupts,
  listenForInterrupts,
} from '../../../node/src/for-infra/commands.ts';
import { visibleLines } from '../../../node/src/lib/escape/terminal.ts';
import { exitCodes } from '../../../node/src/lib/exit-codes.ts';
import type { CloudCommand, CommandOptions } from './command.ts';
import { destroy } from './commands/destroy.ts';
import { doctor } from './commands/doctor.ts';
import { keys } from './commands/keys.ts';
import { logs } from './commands/logs.ts';
import { result } from './commands/result.ts';
import { roll } from './commands/roll.ts';
import { run } from './commands/run.ts';
import { status } from './commands/status.ts';
import { stop } from './commands/stop.ts';
import { tunnel } from './commands/tunnel.ts';
import { up } from './commands/up.ts';
import { upload } from './commands/upload.ts';
import { contextOf } from './context.ts';
import { runWithStateBucket, stateBucketOf } from './stacks/state-bucket.ts';
import { GoogleFailure } from '../../../node/src/for-infra/google.ts';

/** The commands, in the order in which users need them. */
const commands: readonly CloudCommand[] = [
  run,
  doctor,
  up,
  keys,
  status,
  upload,
  stop,
  result,
  logs,
  tunnel,
  roll,
  destroy,
];

const stateHelp = `
To use a stack from several computers or CI jobs, set TUTTI_CLOUD_STATE=gs://BUCKET and PULUMI_CONFIG_PASSPHRASE.`;

const exitCodeHelp = `
Exit codes:
    0  success
    1  failure; the message says why
  104  invalid input: a plan, the configuration of the stack or a flag
  122  no cluster, or no response from it in time
  130  interrupted
  run, upload --wait and result use the exit codes of \`tutti submit --wait\`: see tutti run --help`;

/** Runs the command line of `tutti cloud`, then ends the process. */
export async function main(argv: readonly string[]): Promise<never> {
  const interrupts = listenForInterrupts();
  const program = cloudProgram(interrupts);
  try {
    await program.parseAsync([...argv], { from: 'user' });
  } catch (thrown) {
    if (thrown instanceof CommanderError) process.exit(thrown.exitCode === 0 ? exitCodes.ok : exitCodes.invalidInput);
    if (interrupts.first.aborted) process.exit(exitCodes.interrupted);
    if (!(thrown instanceof CommandFailure || thrown instanceof GoogleFailure)) fail(thrown);
    process.stderr.write(`tutti cloud: ${visibleLines(thrown.message)}\n`);
    process.exit(thrown instanceof CommandFailure ? thrown.exitCode : exitCodes.unexpected);
  }
  process.exit();
}

/** Returns the command line of `tutti cloud`, from which the page of commands is generated too. */
export function cloudProgram(interrupts: Interrupts): Command {
  const program = new Command('tutti cloud')
    .description(
      'Run load tests on Google Cloud: create a cluster, upload plans, read results, remove it all (docs/reference/pulumi.md).',
    )
    .showHelpAfterError('(tutti cloud --help lists the commands)')
    .showSuggestionAfterError()
    .exitOverride()
    .addHelpText('after', `\nExample:\n  ${run.examples[0]!}\n${stateHelp}\n${exitCodeHelp}`);
  for (const command of commands) add(program, command, interrupts);
  addFlagHints(program);
  return program;
}

function add(program: Command, given: CloudCommand, interrupts: Interrupts): void {
  const { usage, description, options, needsStackFlags = false, out, examples, notes } = given;
  const command = program.command(usage).description(description);
  for (const [flags, text, fallback] of options) {
    if (typeof fallback === 'object')
      command.option(flags, text, (one, earlier?: string[]) => [...(earlier ?? []), one]);
    else if (needsStackFlags && /^--(project|regions) /.test(flags)) command.requiredOption(flags, text);
    else command.option(flags, text, fallback);
  }
  if (given.overridesPlan === true) addRequestOptions(addPlanOptions(addBaselineOption(command)));
  if (out !== undefined) addSummaryOptions(command, out.when);
  command.option('--stack <name>', 'name of the stack, if there are several');
  if (!needsStackFlags)
    command.option('--cwd <folder>', 'folder of Pulumi.yaml, for a stack that you created with Pulumi');
  command
    .option('--json', 'print JSON')
    .addHelpText('after', `${notes === undefined ? '' : `\n${notes}\n`}\nExamples:\n  ${examples.join('\n  ')}\n`)
    .action(async (...parsed: unknown[]) => {
      const chosen = parsed.at(-2) as CommandOptions;
      const args = parsed.slice(0, -2).filter((arg) => typeof arg === 'string');
      const state = stateBucketOf(chosen, process.env);
      process.exitCode = await (state === null
        ? given.run(contextOf(given, chosen, interrupts), args, chosen)
        : runWithStateBucket(state, (own) => contextOf(given, chosen, interrupts, own), given, args, chosen));
    });
}
