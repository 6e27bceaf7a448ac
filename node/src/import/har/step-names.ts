import { graphqlOperations, nameOf, outline, type Request, valuesOf } from '../http/request.ts';
import { looksRandom } from '../text/names.ts';
import { isCredentialName } from '../values/secrets.ts';

/** The fields by which one script serves many routes. */
const routeField =
  /route$|^(?:r|q|path|action|do|op|operation|cmd|command|task|func(?:tion)?|method|controller|view|module)$/i;
const goesBack = /redirect|return|next|back|continue|refer|callback/i;
const isWord = (value: string): boolean => /^[a-z][\w.:-]{1,39}$/i.test(value) && !looksRandom(value);

/**
 * Returns a name for each request that tells it from the others where that is possible: its method and path, and then
 * its GraphQL operation, the route in its query, or a field in which it differs from requests to the same path.
 */
export function namesOf(requests: readonly Request[]): readonly string[] {
  const names = requests.map((request) => `${nameOf(request)} ${routeOf(request)}`.trim());
  const fields = requests.map(wordsIn);
  return names.map((name, at) => {
    const others = fields.filter((_, other) => names[other] === name);
    const [field, value] = [...fields[at]!].find(([key, own]) => others.some((each) => each.get(key) !== own)) ?? [];
    return field === undefined ? name : `${name} ${field}=${value!}`;
  });
}

function routeOf(request: Request): string {
  const operations = graphqlOperations(request).map(({ name }) => name);
  if (operations.length > 0) return operations.join(', ');
  const routes = valuesOf({ ...request, path: '', headers: [] }).flatMap(([value, { name, parents = [] }]) => {
    if (!routeField.test(name) || parents.length > 1) return [];
    if (/^[\w-]*\/[\w/.-]*$/.test(value)) return [outline(value)];
    return isWord(value) && !/^(?:q|path)$/.test(name) ? [value] : [];
  });
  return routes[0] ?? '';
}

/** Only the query and the top of a form, because a body's other words are mostly what somebody typed. */
function wordsIn({ query, body }: Request): ReadonlyMap<string, string> {
  const ofForm =
    body?.kind === 'form' || body?.kind === 'multipart'
      ? body.fields.filter(({ name }) => /status|state|step|_method/i.test(name))
      : [];
  const telling = [...query, ...ofForm].filter(
    ({ name, value }) =>
      (isWord(value) || (/^page$/i.test(name) && /^\d+$/.test(value))) &&
      !isCredentialName(name) &&
      !goesBack.test(name) &&
      !/user|login|name|key|code|^.?$/i.test(name),
  );
  return new Map(telling.map(({ name, value }) => [name, value]));
}
