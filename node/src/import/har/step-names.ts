import { mostFrequent } from '../collections.ts';
import {
  changesSomething,
  graphqlOperations,
  isId,
  maskIds,
  type Request,
  rpcMethodOf,
  valuesOf,
} from '../http/request.ts';
import { summarize, titlePartsOf } from '../http/response-summary.ts';
import { listOf, recordOf, textOf } from '../text/json.ts';
import { looksRandom, singular, spaced, wordsOf } from '../text/names.ts';
import { percentDecoded } from '../text/templates.ts';
import type { Marks } from '../values/marks.ts';
import { opensSocket } from '../websocket/read-socket.ts';
import type { Logins } from './correlation/logins.ts';
import { type Entry, isStream } from './entries.ts';
import type { Hop } from './redirects.ts';

/** Fields that select a route when one script serves many, as in `index.php?action=login`. */
const routeField = /route$|^(?:r|_?action|do|op|operation|cmd|command|func(?:tion)?|method|controller|view|module)$/i;
const technical = /^(?:api|rest|ajax|t?rpc|index|v\d+|json|php|html?|aspx?|jsp|cgi|\d+|.)$/;
const verb =
  /^(?:add|new|create|save|submit|send|update|edit|change|set|delete|remove|upload|join|close|finish|toggle|publish|search|get)$/;
const verbOfMethod: Readonly<Record<string, string>> = { PUT: 'update', PATCH: 'change', DELETE: 'delete' };

/** Returns the part that most titles of a site share. If a script sets the title, only the file's `pages` have it. */
export const nameOfSite = (entries: readonly Entry[], pages: unknown): string | undefined =>
  mostFrequent(entries.flatMap((entry) => titlesOf(entry).toReversed())) ??
  listOf(pages)
    .map((page) => textOf(recordOf(page).title))
    .find((title) => title !== '' && !title.includes('/'));

/** Improves the names once it is known which requests log in, and which send what the person typed. */
export function nameByContent(hops: readonly Hop[], logins: Logins, marks: Marks): void {
  for (const { entry, step } of hops) {
    if (logins.has(entry)) step.name = 'log in';
    else if (marks.sentBy(entry.request).some(({ isFree }) => isFree))
      step.name = step.name.replace(/^submit /, 'save ');
  }
}

/** Gives each request the name that a person would give it, such as `open Basket` or `delete note`. */
export function nameSteps(chains: readonly (readonly Hop[])[]): void {
  let page: string | undefined;
  // A title that several pages share names only the first of them.
  const paths = new Map<string | undefined, string>();
  for (const chain of chains) {
    const [title] = titlesOf(chain.at(-1)!.entry);
    const path = maskIds(chain.at(-1)!.entry.request.path);
    if (!paths.has(title)) paths.set(title, path);
    for (const { entry, step } of chain)
      step.name = nameOfRequest(entry, paths.get(title) === path ? title : undefined, page);
    page = title ?? page;
  }
}

const titlesOf = ({ response }: Entry): readonly string[] =>
  response.mimeType.includes('html') && response.status < 300 ? titlePartsOf(summarize(response)) : [];

/** `title` belongs to the page where the request's redirects end, and `page` to the page that the user was on. */
function nameOfRequest(entry: Entry, title: string | undefined, page: string | undefined): string {
  const { request, response, isNavigation } = entry;
  const operations = graphqlOperations(request).map(({ name }) => spaced(name));
  const [button = ''] = valuesOf(request).find(([, { name }]) => /^(?:submit|commit)$/.test(name)) ?? [];
  const method = rpcMethodOf(request).slice(-2).map(spaced);
  const route = routeOf(request);
  if (/\b(?:log|sign) ?(?:out|off)\b/.test([...operations, ...route.slice(-2).flat(), spaced(button)].join(' ')))
    return 'log out';
  if (operations.some(Boolean)) return operations.join(', ');
  if (method.length > 1) return method.toReversed().join(method[1]!.includes(' ') ? ' of ' : ' ');
  const place = route.slice(-2).flat().join(' ');
  if (opensSocket(response.status)) return `connect to ${place || 'the site'}`;
  if (!changesSomething(request)) {
    if (isStream(entry)) return `listen to ${place || 'events'}`;
    return `${isNavigation || title ? 'open' : 'load'} ${title ?? (place || 'the start page')}`;
  }
  const own = route.at(-1)?.find((word) => verb.test(word));
  const subject = route.map((words) => words.filter((word) => word !== own).join(' ')).findLast(Boolean);
  const action =
    own?.replace('new', 'add') ?? verbOfMethod[request.method] ?? (response.status === 201 ? 'add' : 'submit');
  return `${action} ${subject === undefined ? (page ?? 'the form') : /(?:[vsxh]e|new|i)s$/.test(subject) ? subject : singular(subject)}`;
}

/** Returns the words of each meaningful segment of a request's path, and of the route in its query or form. */
function routeOf(request: Request): readonly (readonly string[])[] {
  const [route = ''] =
    valuesOf({ ...request, path: '', headers: [] }).find(
      ([value, { name, parents = [] }]) =>
        routeField.test(name) &&
        parents.length <= 1 &&
        /^[\w/.:-]{2,80}$/.test(value) &&
        (value.includes('/') || !looksRandom(value)),
    ) ?? [];
  return `${request.path.replace(/[?;].*/s, '')}/${route}`
    .split('/')
    .map(percentDecoded)
    .filter((segment) => !isId(segment))
    .map((segment) => wordsOf(segment).filter((word) => !technical.test(word)))
    .filter((words) => words.length > 0);
}
