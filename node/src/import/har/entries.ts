import { staticFiles, staticPath } from '../http/static-files.ts';
import { getPublicSuffix } from 'tough-cookie';
import { mostFrequent } from '../../lib/collections.ts';
import { parseBody, parseUrl } from '../http/parse-body.ts';
import {
  type Body,
  changesSomething,
  type Field,
  headerOf,
  maskIds,
  type Request,
  standInContent,
  valuesOf,
} from '../http/request.ts';
import type { Omissions } from '../omissions.ts';
import type { RecordedResponse } from '../plan/draft-plan.ts';
import type { ReaderParts } from '../reader.ts';
import { listOf, recordOf, textOf } from '../text/json.ts';
import { looksRandom } from '../text/names.ts';
import { isPasswordName, isSecret } from '../values/secrets.ts';
import {
  isReplacedBySocket,
  type Message,
  opensSocket,
  readCloser,
  readMessages,
  withoutHandshake,
} from '../websocket/read-socket.ts';

/** A recorded request with its response, or a message of a WebSocket. */
export interface Entry {
  readonly source: string;
  readonly request: Request;
  readonly response: RecordedResponse;
  /** Whether the request opened a new page in the browser. */
  readonly isNavigation: boolean;
  readonly isHttp2: boolean;
  /** Whether the recorder has left out the content of the response. */
  readonly lacksContent: boolean;
  /** Whether the browser left before the response had ended. */
  readonly wasAborted: boolean;
  /** NaN if not recorded. `answeredMs` is when the response began, since a page can act before the body ends. */
  readonly startedMs: number;
  readonly answeredMs: number;
  readonly endedMs: number;
  /** The messages, if the request opened a WebSocket. */
  readonly messages: readonly Message[];
  readonly closedBy: 'client' | 'server' | null;
}

const staticType = /^(?:image|font|audio|video)\/|^text\/css|(?:java|ecma)script|font-/i;

/** Returns the entries that can be read, in the order in which they began. */
export function readEntries(log: Readonly<Record<string, unknown>>, omissions: Omissions): readonly Entry[] {
  // The browser reads such an address from its own memory.
  const isLocal = (raw: unknown): boolean => textOf(recordOf(recordOf(raw).request).url).startsWith('blob:');
  const all = listOf(log.entries).flatMap((raw, at) =>
    isLocal(raw) ? [] : (omissions.attempt(`entry ${at + 1}`, () => readEntry(raw, at)) ?? []),
  );
  return all.every(({ startedMs }) => Number.isFinite(startedMs)) ? all.sort((a, b) => a.startedMs - b.startedMs) : all;
}

/** Returns the entries that become steps, and notes why the others are left out. */
export function chooseEntries(all: readonly Entry[], { options, omissions, lessons }: ReaderParts): readonly Entry[] {
  const site = siteOfRecording(all);
  const hosts = (options.host ?? []).map((host) => host.toLowerCase());
  const isElsewhere = (url: URL): boolean =>
    siteOf(url) !== site && !hosts.some((host) => `.${url.hostname}`.endsWith(`.${host}`) || url.host === host);
  const sockets = all.filter(({ response }) => opensSocket(response.status));
  const reasonAgainst = (entry: Entry): string | null => {
    const { request, response } = entry;
    const { url, status } = response;
    if (options.static !== true && isStatic(entry)) return staticFiles;
    if (isElsewhere(url)) return 'to other sites (--host NAME includes a site)';
    if (request.method === 'OPTIONS' && headerOf(request.headers, 'access-control-request-method') !== undefined)
      return 'preflight requests of the browser';
    if (isReplacedBySocket(entry, sockets)) return 'polls that a WebSocket has replaced';
    const isRepeated = (each: Entry): boolean =>
      each.response.status > 0 &&
      each.source === entry.source &&
      JSON.stringify(each.request.body) === JSON.stringify(request.body);
    if (status === 0 && (!isWork(entry) || all.some(isRepeated))) return 'without a response';
    return null;
  };
  const chosen = all.filter((entry) => {
    const reason = reasonAgainst(entry);
    if (reason !== null) omissions.leaveOut(reason, entry.source);
    if (reason !== null || !lacksAnswer(entry)) return reason === null;
    // The site may have done the work although the browser did not wait, so a replay tries the request.
    if (lessons.isReplay && !asksForSocket(entry) && !lessons.reversed.has(keyOfAnswer(entry.response))) return true;
    const why = isStream(entry)
      ? 'streams without an event in the recording (--replay looks for their events)'
      : 'without a response';
    omissions.leaveOut(why, entry.source, true);
    return false;
  });
  const others = all.filter((entry) => isElsewhere(entry.response.url) && !isStatic(entry));
  const logins = [
    ...tokenSources(others, chosen),
    ...others.filter((entry) => entry.isNavigation && sendsPassword(entry)),
  ];
  for (const { response } of logins)
    omissions.note(
      'a login at another site, which the plan needs once its token expires; if you include that site, it gets load too',
      `add --host ${response.url.host}`,
    );
  return chosen;
}

const sendsPassword = ({ request }: Entry): boolean =>
  valuesOf(request).some(([value, { name }]) => value !== '' && isPasswordName(name));

export const isStream = ({ request, response }: Entry): boolean =>
  (response.status > 0 ? response.mimeType : (headerOf(request.headers, 'accept') ?? '')).startsWith(
    'text/event-stream',
  );

const asksForSocket = ({ request, response }: Entry): boolean =>
  opensSocket(response.status) || /websocket/i.test(headerOf(request.headers, 'upgrade') ?? '');

/** Returns whether a plan without this entry would do less than the recording. */
export const isWork = (entry: Entry): boolean =>
  changesSomething(entry.request) || isStream(entry) || asksForSocket(entry);

const lacksAnswer = (entry: Entry): boolean =>
  entry.response.status === 0 || (isStream(entry) && !/^data:/m.test(entry.response.text()));

/** The key of the guess that the site answers a request whose answer the recording lacks. */
export const keyOfAnswer = ({ number }: RecordedResponse): string => `answer ${Math.floor(number)}`;

/** Returns the other entries that began before an entry, except those with media. */
export const entriesBefore = (all: readonly Entry[], { response: own, startedMs }: Entry): readonly Entry[] =>
  all.filter(
    ({ response, startedMs: otherMs }) =>
      (otherMs < startedMs || (!(otherMs > startedMs) && response.number < own.number)) &&
      !/^(?:image|font|audio|video)/.test(response.mimeType),
  );

/** Returns the entries whose responses contain a token that one of `users` first sent afterwards. */
function tokenSources(entries: readonly Entry[], users: readonly Entry[]): readonly Entry[] {
  const firstSentMs = new Map<string, number>();
  for (const { request, startedMs } of users)
    for (const [value, { name }] of valuesOf(request)) {
      const token = value.replace(/^Bearer /i, '');
      if (looksRandom(token) && isSecret(name, token) && !firstSentMs.has(token)) firstSentMs.set(token, startedMs);
    }
  // A login comes early, and searching all responses for thousands of tokens would take minutes.
  const tokens = [...firstSentMs].slice(0, 20);
  return entries.filter(({ startedMs, response }) => {
    const later = tokens.filter(([, sentMs]) => sentMs >= startedMs);
    const text = later.length === 0 ? '' : `${headerOf(response.headers, 'location')} ${response.text()}`;
    return later.some(([token]) => text.includes(token) || text.includes(encodeURIComponent(token.toWellFormed())));
  });
}

const isStatic = ({ request, response }: Entry): boolean =>
  request.method === 'GET' && (staticPath.test(response.url.pathname) || staticType.test(response.mimeType));

/** Hosts such as www.shop.example and api.shop.example are one site. */
const siteOf = ({ hostname }: URL): string =>
  /^[\d.]+$|^\[/.test(hostname)
    ? hostname
    : (getPublicSuffix(hostname, { allowSpecialUseDomain: true, ignoreError: true }) ?? hostname);

/** Returns the site of the first page. Counting requests could pick a tracker, so that is only the fallback. */
function siteOfRecording(entries: readonly Entry[]): string | undefined {
  const answered = entries.filter((entry) => entry.response.status > 0 && !isStatic(entry));
  const page = answered.find(({ request }) => headerOf(request.headers, 'accept')?.startsWith('text/html'));
  return page === undefined
    ? mostFrequent((answered.length > 0 ? answered : entries).map(({ response }) => siteOf(response.url)))
    : siteOf(page.response.url);
}

function readEntry(raw: unknown, number: number): Entry {
  const entry = recordOf(raw);
  const [request, response] = [recordOf(entry.request), recordOf(entry.response)];
  const content = recordOf(response.content);
  const target = parseUrl(textOf(request.url));
  const method = textOf(request.method).toUpperCase() || 'GET';
  const headers = fieldsOf(request.headers);
  const status = Math.max(0, Number(response.status) || 0);
  const startedMs = Date.parse(textOf(entry.startedDateTime));
  const url = new URL(textOf(request.url).replace(/^ws/i, 'http'));
  const body = opensSocket(status) ? null : bodyOf(recordOf(request.postData), headers);
  const [text, mimeType] = [textOf(content.text), textOf(content.mimeType)];
  let decoded: string | undefined;
  const responseHeaders = fieldsOf(response.headers);
  if (headerOf(responseHeaders, 'location') === undefined)
    responseHeaders.push({ name: 'location', value: textOf(response.redirectURL) });
  const endedMs = startedMs + Math.max(0, Number(entry.time) || 0);
  const destination = headerOf(headers, 'sec-fetch-dest') ?? textOf(entry._resourceType);
  const asksForPage =
    headerOf(headers, 'accept')?.startsWith('text/html') === true &&
    headerOf(headers, 'x-requested-with') === undefined;
  return {
    source: `${method} ${url.host}${maskIds(url.pathname)}`,
    request: withoutHandshake({ method, ...target, headers, body }, status),
    response: {
      number,
      url,
      status,
      headers: responseHeaders,
      mimeType,
      text: () => (decoded ??= content.encoding === 'base64' ? Buffer.from(text, 'base64').toString() : text),
    },
    isNavigation: destination === '' ? asksForPage : destination === 'document',
    isHttp2: [request, response].some(({ httpVersion }) => /^(?:h|http\/)[23]/i.test(textOf(httpVersion))),
    lacksContent: text === '' && Number(content.size) > 0 && /html|json|script|xml/.test(mimeType) && status === 200,
    wasAborted: textOf(response._failureText ?? response._error) !== '',
    startedMs,
    answeredMs: Math.max(startedMs, endedMs - Math.max(0, Number(recordOf(entry.timings).receive) || 0)),
    endedMs,
    messages: readMessages(entry),
    closedBy: readCloser(entry),
  };
}

const fieldsOf = (list: unknown): Field[] =>
  listOf(list).map((field) => ({ name: textOf(recordOf(field).name), value: textOf(recordOf(field).value) }));

function bodyOf(postData: Readonly<Record<string, unknown>>, headers: readonly Field[]): Body | null {
  const contentType = headerOf(headers, 'content-type') ?? textOf(postData.mimeType);
  const params = listOf(postData.params).map(recordOf);
  if (textOf(postData.text) !== '' || params.length === 0) {
    const bytes = Number(headerOf(headers, 'content-length'));
    // Browsers do not save the body of an upload, so keep only its size.
    return parseBody(textOf(postData.text), contentType) ?? (bytes > 0 ? { kind: 'size', bytes } : null);
  }
  const fields = params.map(({ name, value, fileName }): Field => {
    const file = textOf(fileName) === '' ? {} : { filename: textOf(fileName), value: standInContent };
    return { name: textOf(name), value: textOf(value), ...file };
  });
  return { kind: /^multipart/i.test(contentType) ? 'multipart' : 'form', fields };
}
