import { TuttiError } from '../lib/errors.ts';
import type { Response } from './http/response.ts';
import type { Omissions } from './omissions.ts';
import type { Draft } from './plan/draft-plan.ts';
import type { Secrets } from './values/secrets.ts';
import type { UniqueTexts } from './values/unique-texts.ts';

/** Makes a draft of the content of a file. It leaves out what it cannot read, and says so in `omissions`. */
export type Reader = (content: unknown, parts: ReaderParts) => Draft;

export interface ReaderParts {
  readonly options: ImportOptions;
  readonly omissions: Omissions;
  readonly secrets: Secrets;
  readonly uniqueTexts: UniqueTexts;
  readonly lessons: Lessons;
}

export interface ImportOptions {
  /** Replaces the address that most requests have. */
  readonly baseUrl?: string;
  /** HAR: also these hosts, and also images, scripts and the like. */
  readonly host?: readonly string[];
  readonly static?: boolean;
  /** OpenAPI: only operations with one of these tags or below one of these paths, and also those that delete. */
  readonly tag?: readonly string[];
  readonly path?: readonly string[];
  readonly deletes?: boolean;
  /** Postman: the parsed file of an environment. */
  readonly environment?: unknown;
}

/** What the plays of a replay have shown so far. */
export interface Lessons {
  /** By the number of an entry, the responses that plays got in its place and that were like the recorded one. */
  readonly responses: ReadonlyMap<number, readonly Response[]>;
  /** The texts that the site takes only once, with the name of their field. */
  readonly uniqueTexts: ReadonlyMap<string, string>;
  readonly reversed: ReadonlySet<string>;
}

export const noLessons: Lessons = { responses: new Map(), uniqueTexts: new Map(), reversed: new Set() };

/** Returns the error for a file that cannot be imported. The command puts the name of the file before the message. */
export const refuse = (message: string): TuttiError => new TuttiError('PLAN_INVALID', message);
