import { graphqlOperations, nameOf, maskIds, type Request, valuesOf } from '../http/request.ts';
import { looksRandom } from '../text/names.ts';
import { isCredentialName } from '../values/secrets.ts';

/** Fields that select a route when one script serves many, as in `index.php?action=login`. */
const routeField =
  /route$|^(?:r|q|path|action|do|op|operation|cmd|command|task|func(?:tion)?|method|controller|view|module)$/i;
const goesBack = /redirect|return|next|back|continue|refer|callback/i;
const isWord = (value: string): boolean => /^[a-z][\w.:-]{1,39}$/i.test(value) && !looksRandom(value);

/**
 * Returns a name for each request, as distinct as possible: its method and path, followed by its GraphQL operation, the
 * route in its query, or a field in which it differs from other requests to the same path.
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
    if (/^[\w-]*\/[\w/.-]*$/.test(value)) return [maskIds(value)];
    return isWord(value) && !/^(?:q|path)$/.test(name) ? [value] : [];
  });
  return routes[0] ?? '';
}

/** Returns the fields that may appear in a step's name. Most fields of a form are left out, because users type them. */
function wordsIn({ query, body }: Request): ReadonlyMap<string, string> {
  const ofForm =
    body?.kind === 'form' || body?.kind === 'multipart'
      ? body.fields.filter(({ name }) => /status|state|step|_method/i.test(name))
      : [];
  const distinctive = [...query, ...ofForm].filter(
    ({ name, value }) =>
      (isWord(value) || (/^page$/i.test(name) && /^\d+$/.test(value))) &&
      !isCredentialName(name) &&
      !goesBack.test(name) &&
      !/user|login|name|key|code|^.?$/i.test(name),
  );
  return new Map(distinctive.map(({ name, value }) => [name, value]));
}
