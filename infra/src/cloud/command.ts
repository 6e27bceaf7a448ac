import type { ExitCode } from '../../../node/src/lib/exit-codes.ts';
import type { Engine } from './pulumi/engine.ts';
import { CloudFailure } from '../failure.ts';
import type { Logging } from '../google/logging.ts';
import type { NetworkFacts } from '../google/network-facts.ts';
import type { Networks } from '../google/networks.ts';
import type { ProjectFacts } from '../google/project.ts';
import type { Secrets } from '../google/secrets.ts';
import type { StackContext } from '../operations/context.ts';
import type { OwnStack } from './stacks/own-stacks.ts';
import type { Tunnels } from './tunnel/tunnel.ts';
import type { Printer } from './printer.ts';

/** Everything that a command needs from outside. It is passed in, so that a test can replace each part. */
export interface CloudContext extends StackContext {
  readonly engine: Engine;
  /** Null for a stack that the user has created with Pulumi's commands. */
  readonly own: OwnStack | null;
  readonly networks: Networks;
  readonly networkFacts: NetworkFacts;
  readonly logging: Logging;
  readonly secrets: Secrets;
  /** What Google says about the project; `doctor` reads it. */
  readonly facts: ProjectFacts;
  readonly tunnels: Tunnels;
  readonly printer: Printer;
  /** Aborted when the user interrupts again. */
  readonly secondSignal: AbortSignal;
  /** Returns a context whose requests and pauses end with this signal instead of `signal`. */
  readonly boundTo: (signal: AbortSignal) => CloudContext;
  /** Asks the user a yes-or-no question; null without a terminal. */
  readonly confirm: ((question: string) => Promise<boolean>) | null;
}

export type CommandOptions = Readonly<Record<string, string | readonly string[] | boolean | undefined>>;

/** A subcommand of `tutti cloud`. Each has its own file in ./commands and is listed in ./main.ts. */
export interface CloudCommand {
  /** In the syntax of commander: "upload <plan>". */
  readonly usage: string;
  readonly description: string;
  /** Each option's flags, description and optional default. An option whose default is a list may be repeated. */
  readonly options: readonly (readonly [flags: string, description: string, fallback?: string | readonly []])[];
  /** Whether `--project` and `--regions` are required. */
  readonly needsStackFlags?: true;
  /** Whether the command can use a stack that tutti has deleted. */
  readonly worksAfterDestroy?: true;
  /** Whether the command has nothing to do if the state bucket lacks the stack, instead of failing. */
  readonly worksWithoutStack?: true;
  /** Whether the command runs `pulumi up` or `pulumi destroy`, and so must have the stack to itself. */
  readonly changesStack?: true;
  /** Whether the command takes the options that override a plan, such as `--duration`, and `--baseline`. */
  readonly overridesPlan?: true;
  /** Present if the command takes `--out`. `when` begins the help text of that option. */
  readonly out?: { readonly when?: string };
  readonly examples: readonly string[];
  /** Further explanation, which `--help` shows after the options. */
  readonly notes?: string;
  readonly run: (context: CloudContext, args: readonly string[], options: CommandOptions) => Promise<ExitCode>;
}

/** Returns the text given for an option, or null if it was not given. */
export function textOf(options: CommandOptions, name: string): string | null {
  const value = options[name];
  return typeof value === 'string' ? value : null;
}

/** Returns the texts given for an option that may be repeated. */
export function textsOf(options: CommandOptions, name: string): readonly string[] {
  const value = options[name];
  return typeof value === 'object' ? value : [textOf(options, name) ?? []].flat();
}

/**
 * Returns the number given for an option that has a default. Throws CloudFailure unless it is a number in this range.
 */
export function numberOf(options: CommandOptions, name: string, least: number, most: number): number {
  const value = Number(textOf(options, name) ?? Number.NaN);
  if (!(value >= least && value <= most))
    throw CloudFailure.input(`--${name}: must be a number from ${least} to ${most}`);
  return value;
}

/**
 * Asks before a change, unless `--yes` is given. Rejects with a CloudFailure if the user declines or has no terminal.
 */
export async function requireConfirmation(
  { confirm }: Pick<CloudContext, 'confirm'>,
  options: CommandOptions,
  question: string,
): Promise<void> {
  if (options.yes === true) return;
  if (confirm === null)
    throw CloudFailure.input('cannot ask for confirmation without a terminal; to skip the confirmation: --yes');
  if (!(await confirm(question))) throw new CloudFailure('cancelled; nothing was changed');
}
