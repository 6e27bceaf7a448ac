import { TuttiError } from '../lib/errors.ts';
import type { Response, StreamEvent } from './http/response.ts';
import type { Omissions } from './omissions.ts';
import type { Draft } from './plan/draft-plan.ts';
import type { Marks } from './values/marks.ts';
import type { Secrets } from './values/secrets.ts';
import type { TypedText } from './values/typed-texts.ts';

/** Turns the content of a file into a draft plan. Entries that it cannot read are listed in `omissions`. */
export type Reader = (content: unknown, parts: ReaderParts) => Draft;

export interface ReaderParts {
  readonly options: ImportOptions;
  readonly omissions: Omissions;
  readonly secrets: Secrets;
  readonly marks: Marks;
  readonly lessons: Lessons;
}

export interface ImportOptions {
  /** Replaces the base URL that most requests have. */
  readonly baseUrl?: string;
  /** For HAR files, also imports requests to these hosts, and requests for images, scripts, styles and fonts. */
  readonly host?: readonly string[];
  readonly static?: boolean;
  /** For OpenAPI, imports only operations with one of these tags or paths. `deletes` includes DELETE operations. */
  readonly tag?: readonly string[];
  readonly path?: readonly string[];
  readonly deletes?: boolean;
  /** For OpenAPI, the URL from which the document was downloaded. Relative addresses of servers refer to it. */
  readonly documentUrl?: string;
  /** For Postman, the parsed file of an environment. */
  readonly environment?: unknown;
  /** For access logs, the times between which requests are taken, as the user wrote them. */
  readonly from?: string;
  readonly to?: string;
  /** For access logs, takes only the lines of these containers, machines or services. */
  readonly source?: readonly string[];
}

/** What a replay has learned so far. The next version of the plan is written with it. */
export interface Lessons {
  /** By the number of a recorded entry, the replayed responses that matched the recorded response. */
  readonly responses: ReadonlyMap<number, readonly Response[]>;
  /** By the number of a step that has listened to a stream, what it has heard. */
  readonly streams: ReadonlyMap<number, Heard>;
  /** The typed texts that need a mark because the site accepts them only once, and those whose mark it refuses. */
  readonly marks: ReadonlyMap<string, TypedText & { readonly isOn: boolean }>;
  /** The keys of the guesses that were wrong. */
  readonly reversed: ReadonlySet<string>;
  /** Whether a replay will check the plan, which may then try what could be wrong. */
  readonly isReplay: boolean;
  /** Whether the replay has given up, and this is the plan that it leaves. */
  readonly hasFailed?: boolean;
}

export interface Heard {
  readonly events: readonly StreamEvent[];
  /** Whether the site has ended the stream. */
  readonly hasEnded: boolean;
}

export const noLessons: Lessons = {
  responses: new Map(),
  streams: new Map(),
  marks: new Map(),
  reversed: new Set(),
  isReplay: false,
};

/** Returns the error for a file that cannot be imported. The command prefixes it with the file's name. */
export const refuse = (message: string): TuttiError => new TuttiError('PLAN_INVALID', message);
