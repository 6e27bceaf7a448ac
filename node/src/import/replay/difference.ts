import { changesSomething, headerOf, maskIds } from '../http/request.ts';
import { cookieStem, type ResponseSummary, summarize, sessionCookieOf } from '../http/response-summary.ts';
import { bodyOf, type Response } from '../http/response.ts';
import type { DraftStep } from '../plan/draft-plan.ts';
import type { Heard } from '../reader.ts';
import { recordOf, textOf } from '../text/json.ts';
import { wordsOf } from '../text/names.ts';
import { looksLikeId } from '../values/id-names.ts';
import { type Mark, showsOwn, withoutMarks } from '../values/marks.ts';
import { causeOfFailure, causeOfResponse } from './causes.ts';

/** What a step did during a replay. */
export interface PlayedStep {
  /** The response to the request, then those to its redirects. For a `receive`, the message. */
  readonly responses: readonly Response[];
  /** Why the plan counts it as failed, or null. */
  readonly failure: {
    readonly kind: 'unbuilt' | 'unreachable' | 'unanswered' | 'token' | 'judged';
    readonly reason: string;
  } | null;
  /** Whether an assertion on the body or the cookies failed, rather than one on the status or the path. */
  readonly failsOnContent?: boolean;
  /** The variables of the iteration so far. */
  readonly values: ReadonlyMap<string, string>;
  readonly heard?: Heard;
}

export interface Difference {
  /** Sentences that say how the step differs. They may quote the site at any length, and are not masked yet. */
  readonly details: readonly string[];
  /** Null unless something that the replay has seen points to a cause. */
  readonly cause: string | null;
  /** Whether the site may have counted it as a failed login. */
  readonly isRefusedLogin: boolean;
  /** Whether the site asks for Basic authentication, and the step has sent no credentials. */
  readonly lacksBasicLogin?: boolean;
  /** Whether the site says that such an item already exists. */
  readonly isDuplicate?: boolean;
  /** Whether the mark of another user shows that the users work on the same item. */
  readonly isShared?: true;
  /** The marks that may have caused the difference, if they are known. */
  readonly suspects?: readonly Mark[];
  /** Null if there was no response, in which case changing a value in the request cannot help. */
  readonly status: number | null;
}

/** Returns a difference that does not come from the status or the form of a response. */
export const described = (detail: string, cause: string | null, suspects?: readonly Mark[]): Difference => ({
  details: [detail],
  cause,
  isRefusedLogin: false,
  status: null,
  ...(suspects && { suspects }),
});

/** Returns how a step differs from its recording or documentation. `others` are the other recorded responses. */
export function differenceOf(
  step: DraftStep,
  { responses, failure, failsOnContent, values }: PlayedStep,
  others: readonly Response[],
): Difference | null {
  const response = responses.at(-1);
  if (failure !== null && failure.kind !== 'judged') {
    const { kind, reason } = failure;
    const cause = causeOfFailure(kind, reason);
    return { details: [reason], cause, isRefusedLogin: kind === 'token', status: null };
  }
  const last = step.recorded?.responses.at(-1);
  const recorded = last?.status === 0 ? undefined : last;
  const played = response === undefined || step.message !== undefined ? undefined : unmarked(response);
  const compared =
    recorded !== undefined && played !== undefined
      ? fromRecording(step, summarize(recorded), played, others)
      : fromDocumentation(step, played, failure?.reason);
  // Unless its mark or its session shows that the site has accepted a change, only the step's assertions can. A failed
  // assertion then counts as a difference, and is never dropped.
  const isAccepted =
    step.isLogin === true
      ? step.extract.some(({ value }) => value.type === 'jsonPath') &&
        step.extract.every(({ value }) => values.has(value.name!))
      : (played?.wasRedirected === true || !changesSomething(step.request)) &&
        step.recorded?.shows.some((mark) => response && showsOwn(response, mark));
  const isRefused =
    'stream' in step.keys
      ? failure !== null
      : failsOnContent === true && step.recorded?.isChange === true && !isAccepted;
  const details = compared.length === 0 && isRefused ? [failure!.reason] : compared;
  if (details.length === 0) return null;
  const isLoggedOut =
    played?.status === 401 ||
    (played?.hasPasswordInput === true && recorded !== undefined && !summarize(recorded).hasPasswordInput);
  const isLogin = step.isLogin === true;
  const known = recorded === undefined ? [] : summarize(recorded).errors;
  const said =
    played?.errors.find((error) => !known.includes(error)) ?? (response === undefined ? '' : plainTextOf(response));
  const status = played?.status ?? 0;
  const isDuplicate = status === 409 || /unique|duplicate|already|taken|exists|in use/i.test(said);
  const challenges = status === 401 ? challengesIn(response!) : [];
  const hasCredentials = step.auth !== undefined || headerOf(step.request.headers, 'authorization') !== undefined;
  const lacksBasicLogin = challenges.includes('basic') && !hasCredentials;
  return {
    details: [...details, ...(said ? [`the site says: ${said}`] : [])],
    cause: causeOfResponse(step, { status, said, isLoggedOut, challenges, hasCredentials }),
    isRefusedLogin: isLogin || (isLoggedOut && !lacksBasicLogin),
    lacksBasicLogin,
    isDuplicate,
    status: played?.status ?? null,
  };
}

/** Lists the kinds of authentication that a response asks for, in lower case. */
const challengesIn = ({ headers }: Response): readonly string[] =>
  headers
    .filter(({ name }) => /^www-authenticate$/i.test(name))
    .flatMap(({ value }) =>
      value
        .toLowerCase()
        .replace(/"(?:[^"\\]|\\.)*"/g, '')
        .split(','),
    )
    .flatMap((part) => /^\s*([\w-]+)(?:\s+[^\s=]|\s*$)/.exec(part)?.[1] ?? []);

function unmarked(response: Response): ResponseSummary {
  const summary = summarize(response);
  return {
    ...summary,
    title: withoutMarks(summary.title, response.marks),
    path: withoutMarks(summary.path, response.marks),
  };
}

/** Returns the reason that a response gives for a refusal, or an empty text. */
function plainTextOf(response: Response): string {
  const { text, json, html } = bodyOf(response);
  const { title, successes, shortText } = summarize(response);
  if (response.status < 400)
    return textOf(recordOf(json).message ?? recordOf(json).msg) || (shortText ?? successes.join(' ').trim());
  return html === null ? text.slice(0, 1000).replace(/\s+/g, ' ').trim() : title;
}

function fromDocumentation(
  { documentedStatuses = [] }: DraftStep,
  played: ResponseSummary | undefined,
  failure?: string,
): readonly string[] {
  const isDocumented = played === undefined || documentedStatuses.includes(played.status) || played.wasRedirected;
  if (documentedStatuses.length > 0 && !isDocumented)
    return [`the status is ${played.status}, but the document says ${documentedStatuses.join(' or ')}`];
  return failure === undefined ? [] : [failure];
}

function fromRecording(
  step: DraftStep,
  recorded: ResponseSummary,
  played: ResponseSummary,
  others: readonly Response[],
): readonly string[] {
  const { isChange, responses } = step.recorded!;
  const differences: string[] = [];
  if (!isSameStatus(step, recorded.status, played.status))
    differences.push(`the status is ${played.status}, but was ${recorded.status}`);
  if (!isSamePath(recorded.path, played.path, others))
    differences.push(`it ends at ${maskIds(played.path)}, but the recording ended at ${maskIds(recorded.path)}`);
  if (differences.length > 0 || 'stream' in step.keys || recorded.status >= 400 || played.status >= 400)
    return differences;
  const cookie = step.isLogin === true ? sessionCookieOf(recorded) : undefined;
  if (cookie !== undefined && !played.cookies.some(({ name }) => name.startsWith(cookieStem(cookie))))
    differences.push(`it sets no cookie ${cookie}`);
  if (played.hasPasswordInput && !recorded.hasPasswordInput && recorded.title !== '')
    differences.push('the page asks for a password');
  // Browsers lose the body of a response when they leave the page, and that body may have had the same error.
  const isLost =
    step.isLogin !== true && responses.at(-1)!.text() === '' && responses.at(-1)!.mimeType.includes('json');
  if (!isLost && (isChange || played.keys !== null) && played.errors.length > recorded.errors.length)
    differences.push('the response has an error, and the recorded one had none');
  if (isChange && recorded.successes.length > 0 && played.successes.length === 0)
    differences.push('the page lacks the recorded success message');
  for (const [path, value] of recorded.flags)
    if (played.flags.get(path) !== value) differences.push(`${path} is not ${value}`);
  differences.push(...jsonDifferences(recorded, played));
  if (!isSameTitle(recorded.title, played.title, isChange ? others : []))
    differences.push(`the title is "${played.title}", but was "${recorded.title}"`);
  return differences;
}

/** An item that the recording created now exists, so a GET or PUT of it may succeed with another status. */
function isSameStatus({ request }: DraftStep, recorded: number, played: number): boolean {
  if (recorded === played || (recorded === 304 && played === 200)) return true;
  const succeeds = (status: number): boolean => status >= 200 && status < 300;
  if (request.method === 'GET') return succeeds(played) && (succeeds(recorded) || recorded >= 400);
  return request.method === 'PUT' && succeeds(recorded) && succeeds(played);
}

/** A redirect to a form, a login or an error page ends in such a segment. */
const notSlug = /^(?:|new|create|add|edit)$|log.?in|sign.?in|auth|err|fail|denied|invalid|sorry/i;

/** Paths may differ in ids and slugs. A slug does not count if it leads to another recorded page or to a login. */
function isSamePath(recorded: string, played: string, others: readonly Response[]): boolean {
  const [before, now] = [recorded.split('/'), played.split('/')];
  if (before.length !== now.length) return false;
  const changed = before.flatMap((segment, at) => (segment === now[at] ? [] : [[segment, now[at]!] as const]));
  const isKnownPage = others.some(({ url }) => url.pathname === played);
  return changed.every(([old, current]) => {
    if (looksLikeId(old) && looksLikeId(current)) return true;
    return !isKnownPage && old !== '' && !notSlug.test(current);
  });
}

function jsonDifferences({ keys: recorded }: ResponseSummary, { keys: played }: ResponseSummary): readonly string[] {
  if (recorded === null) return [];
  if (played === null) return ['the body is not JSON'];
  // Keys with digits are probably ids.
  const names = recorded.filter((key) => !/\d/.test(key));
  const missing = names.filter((key) => !played.includes(key));
  return missing.length > names.length / 2 ? [`the JSON lacks ${missing.slice(0, 5).join(', ')}`] : [];
}

/** Titles may contain names and numbers, so one shared word is enough, unless the title belongs to another page. */
function isSameTitle(recorded: string, played: string, others: readonly Response[]): boolean {
  const words = (title: string): readonly string[] => wordsOf(title).filter((word) => !/\d/.test(word));
  if (recorded === '' || words(recorded).join() === words(played).join()) return true;
  const isOtherPage = others.some((other) => other.mimeType.includes('html') && summarize(other).title === played);
  return !isOtherPage && words(played).some((word) => words(recorded).includes(word));
}
