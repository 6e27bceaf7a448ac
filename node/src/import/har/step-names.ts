import { mostFrequent } from '../../lib/collections.ts';
import {
  changesSomething,
  graphqlOperations,
  isId,
  logoutWords,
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
const technical = /^(?:api|rest|ajax|t?rpc|index|v\d+|json|php|html?|aspx?|jsp|cgi|wp|by|id|default|\d+|.)$/;
/** Some sites change things when a user follows a link with such a word, as in `/notes/7/delete`. */
const linkVerb = /^(?:delete|remove|trash|toggle|done|complete|close|approve|vote|like)$/;
const formVerb = /^(?:add|new|create|save|submit|send|update|edit|change|set|upload|join|finish|publish|search|get)$/;
const verbOfMethod: Readonly<Record<string, string>> = { PUT: 'update', PATCH: 'change', DELETE: 'delete' };

/** Returns the part that most titles of a site share. If a script sets the title, only the file's `pages` have it. */
export const nameOfSite = (entries: readonly Entry[], base: string | undefined, pages: unknown): string | undefined =>
  mostFrequent(entries.flatMap((entry) => (entry.request.base === base ? titlesOf(entry).toReversed() : []))) ??
  listOf(pages)
    .map((page) => textOf(recordOf(page).title))
    .find((title) => title !== '' && !title.includes('/'));

/** Gives each request the name that a person would give it, such as `open Basket` or `delete note`. */
export function nameSteps(chains: readonly (readonly Hop[])[], logins: Logins, marks: Marks): void {
  let page: string | undefined;
  // A title that several pages share names only the first of them.
  const paths = new Map<string | undefined, string>();
  for (const chain of chains) {
    const [title] = titlesOf(chain.at(-1)!.entry);
    const path = maskIds(chain.at(-1)!.entry.request.path);
    if (!paths.has(title)) paths.set(title, path);
    for (const { entry, step } of chain) {
      const { request } = entry;
      const typed = marks.sentBy(request).find(({ isFree }) => isFree)?.text;
      const route = routeOf(request, changesSomething(request) ? logins.values : []);
      const name = nameOfRequest(entry, route, { title: paths.get(title) === path ? title : undefined, page, typed });
      step.isLogout = logoutWords.test(
        [...operationsOf(request), ...route.slice(-2).flat(), buttonOf(request)].join(' '),
      );
      step.name = logins.has(entry) ? 'log in' : step.isLogout ? 'log out' : name;
    }
    page = title ?? page;
  }
}

const titlesOf = ({ response }: Entry): readonly string[] =>
  response.mimeType.includes('html') && response.status < 300 ? titlePartsOf(summarize(response)) : [];

const operationsOf = (request: Request): readonly string[] =>
  graphqlOperations(request).map(({ name }) => spaced(name));

const buttonOf = (request: Request): string =>
  spaced(valuesOf(request).find(([, { name }]) => /^(?:submit|commit)$/.test(name))?.[0] ?? '');

/** Returns whether the address of a request says that it changes something, whatever its method. */
export const isActingLink = (request: Request): boolean =>
  routeOf(request).some((words) => linkVerb.test(words.join(' ')));

/** `title` belongs to the page where the request's redirects end, and `page` to the page that the user was on. */
function nameOfRequest(
  entry: Entry,
  route: Route,
  { title, page, typed }: Readonly<Record<'title' | 'page' | 'typed', string | undefined>>,
): string {
  const { request, response, isNavigation } = entry;
  if (operationsOf(request).some(Boolean)) return operationsOf(request).join(', ');
  const [model = '', call] = rpcMethodOf(request).slice(-2).map(spaced);
  if (call !== undefined) return call.includes(model) ? call : `${call}${/ |s$/.test(call) ? ' of' : ''} ${model}`;
  const place = [...new Set(route.slice(-2).flat())].join(' ');
  if (opensSocket(response.status)) return `connect to ${place || 'the site'}`;
  // A link such as `/notes/7/delete` may only open a page that asks for confirmation.
  if (!changesSomething(request) && (!isActingLink(request) || titlesOf(entry).length > 0)) {
    if (isStream(entry)) return `listen to ${place || 'events'}`;
    return `${isNavigation || title ? 'open' : 'load'} ${title ?? (place || maskIds(request.path).replace(/^\/$/, 'the start page'))}`;
  }
  if (buttonOf(request).includes(' ') && !buttonOf(request).endsWith('changes')) return buttonOf(request);
  const { own, thing } = actionOf(route);
  const verb =
    own?.replace('new', 'add') ?? verbOfMethod[request.method] ?? (response.status === 201 ? 'add' : 'submit');
  const label = /^[^.!?]{1,30}$/.test(typed ?? '') ? typed : undefined;
  return `${verb === 'submit' && typed !== undefined ? 'save' : verb} ${thing ?? label ?? page ?? 'item'}`;
}

/** Splits a route into its own verb and the kind of item, as far as it has them. */
export function actionOf(route: Route): Readonly<Record<'own' | 'thing', string | undefined>> {
  const own = route.at(-1)?.find((word) => formVerb.test(word) || linkVerb.test(word));
  const thing = route.map((words) => words.filter((word) => word !== own).join(' ')).findLast(Boolean);
  return { own, thing: thing === undefined || /(?:[vh]e|use|new|i)s$/.test(thing) ? thing : singular(thing) };
}

type Route = readonly (readonly string[])[];

/** Returns the words of each meaningful segment of a request's path, and of the route in its query or form. */
export function routeOf(request: Request, ignored: readonly string[] = []): Route {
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
    .filter((segment) => !isId(segment) && !ignored.includes(segment))
    .map((segment) => wordsOf(segment.replace(/^me$/, 'account')).filter((word) => !technical.test(word)))
    .filter((words) => words.length > 0);
}
