import { type Command, InvalidArgumentError, Option } from 'commander';
import { parseDurationMs } from '../../lib/text/units.ts';
import type { PlanOverrides } from '../../load/editing.ts';
import { isVariableName, planLimits, variableNameSyntax } from '../../load/plans.ts';

export const urlDefaults = { rate: 10, duration: '10s' } as const;

/** Adds the options of `PlanOverrides` to a command. Pass their values to `loadPlan` or `loadPlanOrUrl`. */
export function addPlanOptions(command: Command): Command {
  command
    .addOption(
      new Option(
        '--rate <number>',
        `iterations per second, instead of the plan's load (for a URL: ${urlDefaults.rate})`,
      )
        .argParser(parseRate)
        .conflicts('users'),
    )
    .option('--users <count>', "virtual users, instead of the plan's load", (text) =>
      wholeNumber(text, planLimits.workers),
    )
    .option(
      '--duration <time>',
      `how long to send load, such as 1m30s (for a URL: ${urlDefaults.duration})`,
      parseDuration,
    );
  return addTargetOptions(command);
}

/** Adds the options of `PlanOverrides` that do not change the load. */
export function addTargetOptions(command: Command): Command {
  return command
    .option('--base-url <url>', "where to send the load, instead of the plan's baseUrl")
    .option('--scenario <name>', 'use only this scenario; may be repeated', withScenario)
    .option('--profile <name>', "take the variables from this one of the plan's profiles")
    .option('--var <name=value>', 'set a variable of the plan; may be repeated', withVariable);
}

export const parseRate = (text: string): number =>
  numberIn(text, planLimits.ratePerSecondMin, planLimits.ratePerSecond);

/** As in a plan, a plain number means seconds. */
export function parseDuration(text: string): string | number {
  const written = /^\d+(\.\d+)?$/.test(text) ? Number(text) : text;
  const parsed = parseDurationMs(written);
  if (!parsed.ok) throw new InvalidArgumentError(parsed.message);
  return written;
}

const withScenario = (name: string, earlier: readonly string[] = []): readonly string[] => [...earlier, name];

function withVariable(text: string, earlier: PlanOverrides['var'] = []): NonNullable<PlanOverrides['var']> {
  const at = text.indexOf('=');
  const name = text.slice(0, Math.max(0, at));
  if (!isVariableName(name)) throw new InvalidArgumentError(`expected name=value, where name is ${variableNameSyntax}`);
  return [...earlier, [name, text.slice(at + 1)]];
}

function numberIn(text: string, min: number, max: number): number {
  const value = Number(text);
  if (text.trim() === '' || !(value >= min && value <= max))
    throw new InvalidArgumentError(`expected a number from ${min} to ${max}`);
  return value;
}

function wholeNumber(text: string, max: number): number {
  const value = numberIn(text, 1, max);
  if (!Number.isInteger(value)) throw new InvalidArgumentError(`expected a whole number from 1 to ${max}`);
  return value;
}
