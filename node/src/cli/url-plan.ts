import { type Command, InvalidArgumentError, Option } from 'commander';
import { TuttiError } from '../lib/errors.ts';
import { pathProblem } from '../load/plan/addresses.ts';
import { planLimits } from '../load/plan/limits.ts';
import { clip, parseDurationMs } from '../load/plan/units.ts';
import { ValueMask } from '../load/results/secrets/mask-values.ts';

/** The load on a URL that is given instead of a plan. */
export interface UrlOptions {
  readonly rate?: number;
  readonly users?: number;
  readonly duration?: string | number;
}

const defaultRate = 10;
const defaultDuration = '10s';

/** Adds the options of a command that accepts a URL instead of a plan file. */
export function addUrlOptions(command: Command): void {
  command
    .addOption(
      new Option('--rate <number>', `for a URL: requests per second (default: ${defaultRate})`)
        .argParser((text) => numberIn(text, planLimits.ratePerSecondMin, planLimits.ratePerSecond))
        .conflicts('users'),
    )
    .option(
      '--users <count>',
      'for a URL: virtual users that send one request after the other, instead of a rate',
      (text) => wholeNumber(text, planLimits.workers),
    )
    .option(
      '--duration <time>',
      `for a URL: how long to send load, such as 1m30s (default: ${defaultDuration})`,
      (text) => {
        const parsed = parseDurationMs(secondsOr(text));
        if (!parsed.ok) throw new InvalidArgumentError(parsed.message);
        return secondsOr(text);
      },
    );
}

export const isUrl = (plan: string): boolean => /^https?:\/\//i.test(plan);

/** Returns whether people probably mean a URL, and have left out its first part. */
export const isUrlWithoutScheme = (plan: string): boolean =>
  /^(localhost|[\w.-]+:\d+|([\w-]+\.)+[\w-]+(?=[/?]))([/?]|$)/i.test(plan);

/** Returns a plan that requests one URL, as text. Throws PLAN_INVALID if no client could request it. */
export function planForUrl(url: string, { rate, users, duration = defaultDuration }: UrlOptions): string {
  // Browsers show the fragment, but no client sends it.
  const [whole = ''] = url.split('#', 1);
  const problem = pathProblem(whole);
  if (problem !== null) throw new TuttiError('PLAN_INVALID', `URL: ${problem}`);
  const [, baseUrl = '', path = ''] = /^(https?:\/\/[^/?]*)(.*)$/is.exec(whole) ?? [];
  // The query and segments of the path may be secrets, and the names appear in reports and metrics.
  const shownPath = new ValueMask().url(path.split('?', 1)[0] || '/');
  const name = (text: string): string => clip(text, planLimits.nameLength - 3);
  return JSON.stringify({
    version: '1.0',
    metadata: { name: name(baseUrl + shownPath) },
    config: { baseUrl, duration, ...(users !== undefined && { workers: users }) },
    load: users === undefined ? { model: 'rps', target: rate ?? defaultRate } : { model: 'concurrent' },
    scenarios: [
      { name: 'URL', steps: [{ name: name(`GET ${shownPath}`), request: { method: 'GET', path: path || '/' } }] },
    ],
  });
}

/** Throws SETTINGS_INVALID for options that have no effect on a plan file. */
export function refuseUrlOptions(options: UrlOptions): void {
  const keys = { rate: 'load.target', users: 'config.workers', duration: 'config.duration' } as const;
  for (const name of ['rate', 'users', 'duration'] as const) {
    if (options[name] === undefined) continue;
    throw new TuttiError('SETTINGS_INVALID', `--${name} is only for a URL; in a plan, change ${keys[name]}`);
  }
}

/** As in a plan, a plain number means seconds. */
const secondsOr = (text: string): string | number => (/^\d+(\.\d+)?$/.test(text) ? Number(text) : text);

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
