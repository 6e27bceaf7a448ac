import type { warningCodes } from './warning-codes.ts';

export type WarningCode = (typeof warningCodes)[number];

type Kind =
  | 'load'
  | 'region'
  | 'scenario'
  | 'step'
  | 'set'
  | 'file'
  | 'variable'
  | 'profile'
  | 'header'
  | 'field'
  | 'expression'
  | 'metric'
  | 'threshold';

/**
 * What a warning is about, as in `step:Browse/Log in`. A star in place of the scenario means any scenario, so that a
 * shared step gets one warning. A detail after `#` tells several warnings with the same code apart.
 */
export type Subject = 'run' | `${Kind}:${string}` | `run#${string}`;

/** Something that probably does not work as intended. It ends up in logs and reports, so no part of it quotes a value. */
export interface Warning {
  readonly code: WarningCode;
  readonly subject: string;
  /** The text is for people, so nothing may decide by it. */
  readonly text: string;
  readonly figures: Readonly<Record<string, number>>;
}

/** The names of variables and files may be of any length, but a plan must fit into one entry of the log. */
const maxSubjectLength = 1_000;

/** Creates a warning. Leaves out figures that JSON cannot hold, because no node could read them from the log. */
export const warning = (
  code: WarningCode,
  subject: Subject,
  text: string,
  figures: Warning['figures'] = {},
): Warning => ({
  code,
  subject: subject.slice(0, maxSubjectLength),
  text,
  figures: Object.fromEntries(Object.entries(figures).filter(([, value]) => Number.isFinite(value))),
});

/** Two warnings with the same identity state the same fact, whatever their words. */
export const identityOf = ({ code, subject }: Warning): string => `${code} ${subject}`;

/** Keeps the first warning of each identity. */
export function distinctWarnings(all: readonly Warning[]): readonly Warning[] {
  const first = new Map<string, Warning>();
  for (const each of all) if (!first.has(identityOf(each))) first.set(identityOf(each), each);
  return [...first.values()];
}
