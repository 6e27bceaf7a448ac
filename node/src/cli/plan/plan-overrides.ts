import { type Command, InvalidArgumentError, Option } from 'commander';
import { parseDurationMs } from '../../lib/text/units.ts';
import type { PlanOverrides } from '../../load/editing.ts';
import { planLimits } from '../../load/plan/limits.ts';
import { isVariableName, variableNameSyntax } from '../../load/syntax/template.ts';

export const urlDefaults = { rate: 10, duration: '10s' } as const;

/** Adds the options of `PlanOverrides` to a command. Pass their values to `loadPlan` or `loadPlanOrUrl`. */
export const addPlanOptions = (command: Command): Command => addTargetOptions(addLoadOptions(command));

/** Adds the options of `PlanOverrides` that set the load. */
export function addLoadOptions(command: Command): Command {
  return command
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
    )
    .option('--iterations <count>', 'end after this many iterations in all; for a URL, each is one request', (text) =>
      wholeNumber(text, planLimits.iterations),
    )
    .addOption(arrivalsOption());
}

export const arrivalsOption = (): Option =>
  new Option('--arrivals <spacing>', 'start the iterations of a rate at equal distances, or at random like real users')
    .choices(['even', 'random'])
    .conflicts('users');

export const addThresholdOption = (command: Command): Command =>
  command.option(
    '--threshold <condition>',
    "fail unless this holds, such as 'p95 < 500ms' or 'failedRequests < 1%'; may be repeated",
    withThreshold,
  );

/** Adds the options of `PlanOverrides` that do not change the load. */
export function addTargetOptions(command: Command): Command {
  return addThresholdOption(command)
    .option('--base-url <url>', "where to send the load, instead of the plan's baseUrl")
    .option('--scenario <name>', 'use only this scenario; may be repeated', withScenario)
    .option('--profile <name>', "use this profile's variables")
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

/** Splits `[METRIC] STATISTIC < LIMIT`, which is how reports show a threshold. The plan's parser checks the parts. */
function withThreshold(
  text: string,
  earlier: PlanOverrides['threshold'] = [],
): NonNullable<PlanOverrides['threshold']> {
  const [, first = '', second, comparison = ''] =
    /^([^\s<>:]+)(?:[\s:]+([^\s<>:]+))?\s*([<>].*)$/.exec(text.trim()) ?? [];
  const add = (metric: string, statistic: string): typeof earlier => [
    ...earlier,
    { metric, expect: `${statistic} ${comparison}` },
  ];
  if (second !== undefined) return add(first, second);
  if (/^(?:p[\d(].*|min|mean|max)$/.test(first)) return add('responseTime', first);
  if (comparison.endsWith('%') && first !== 'share') return add(first, 'share');
  throw new InvalidArgumentError(
    "expected a condition in quotes, such as 'p95 < 500ms', 'mean < 1s', 'failedRequests < 1%' or 'requests perSecond > 100'",
  );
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
