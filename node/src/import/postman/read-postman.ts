import { TuttiError } from '../../lib/errors.ts';
import { getOrAdd } from '../../lib/collections.ts';
import { type Field, nameOf } from '../http/request.ts';
import { createStep, type DraftNode, type DraftStep, stepsOf } from '../plan/draft-plan.ts';
import type { Reader, ReaderParts } from '../reader.ts';
import { listOf, recordOf, textOf } from '../text/json.ts';
import { isApiKey, isCredentialName, isFiller, isSecret } from '../values/secrets.ts';
import { readRequest } from './read-request.ts';
import { readScript, type ScriptFindings } from './scripts.ts';
import { PostmanVariables } from './variables.ts';

type Item = Readonly<Record<string, unknown>>;

interface Script extends ScriptFindings {
  readonly kind: 'pre-request' | 'test';
  /** The collection or the folder that has the script, or null if the request itself does. */
  readonly owner: string | null;
}

interface Parts extends ReaderParts {
  readonly variables: PostmanVariables;
}

/** The requests of deeper folders join the enclosing group, because a plan's nesting is limited. */
const maxGroupDepth = 4;

/** Makes one scenario of a collection, in the order of Postman's runner. Folders become groups. */
export const readPostman: Reader = (content, readerParts) => {
  const collection = recordOf(content);
  const { environment } = readerParts.options;
  const { values } = recordOf(recordOf(environment).environment ?? environment);
  if (environment !== undefined && !Array.isArray(values))
    throw new TuttiError('SETTINGS_INVALID', '--environment: this is not an environment that Postman has exported');
  const variables = new PostmanVariables(variableLists(collection), values, readerParts);
  const steps = readItems([collection], { ...readerParts, variables });
  const name = textOf(recordOf(collection.info).name ?? collection.name) || 'collection';
  const hints = new Map(
    stepsOf(steps).flatMap(({ request }) =>
      [...request.base.matchAll(/env\.(\w+)/g)].map(([need, variable]): [string, string] => [
        need,
        `the part of the address that the collection calls ${variable!.toLowerCase()}`,
      ]),
    ),
  );
  return { name, hints, variables: variables.declared, scenarios: [{ name, steps }] };
};

const variableLists = (item: Item): readonly unknown[] => [
  item.variable,
  ...listOf(item.item).map(recordOf).flatMap(variableLists),
];

/** Ignores a name that is a URL. That is Postman's default, and the URL may contain an API key. */
const nameOfItem = ({ name }: Item): string => (/:\/\/|\?\S+=/.test(textOf(name)) ? '' : textOf(name));

/** Reads the last of `folders`, which lead from the collection down to it. */
function readItems(folders: readonly Item[], parts: Parts): DraftNode[] {
  return listOf(folders.at(-1)!.item)
    .map(recordOf)
    .flatMap((item, at): DraftNode[] => {
      const name = nameOfItem(item);
      if (item.request !== undefined) {
        const step = parts.omissions.attempt(name || `request ${at + 1}`, () => readItem(item, folders, parts));
        return step === null ? [] : [step];
      }
      const steps = readItems([...folders, item], parts);
      return steps.length > 1 && folders.length <= maxGroupDepth ? [{ name: name || 'folder', steps }] : steps;
    });
}

function readItem(item: Item, folders: readonly Item[], parts: Parts): DraftStep {
  const { variables } = parts;
  const before = scriptsOf([...folders, item], 'prerequest');
  const after = scriptsOf([...folders, item], 'test');
  const setBefore = new Map<string, string>();
  for (const [key, value] of before.flatMap(({ kept }) => [...kept]))
    if ('text' in value) variables.assign(key, value.text, setBefore);
  const behavior = Object.fromEntries(
    [...folders, item].flatMap((each) => Object.entries(recordOf(each.protocolProfileBehavior))),
  );
  const request = readRequest(item.request, variables, parts, behavior.disableBodyPruning === true);
  const name = nameOfItem(item) || nameOf(request);
  const step: DraftStep = { ...createStep(name, name, request), setBefore };
  const auth = [recordOf(item.request), item, ...folders.toReversed()].map((each) => recordOf(each.auth));
  addAuth(step, auth.find(({ type }) => type !== undefined && type !== 'inherit') ?? {}, parts);
  for (const [key, value] of new Map(after.flatMap(({ kept }) => [...kept]))) {
    if ('text' in value) variables.assign(key, value.text, step.setAfter);
    else
      step.extract.push({
        value: { type: value.extraction.type!, name: variables.extract(key), ...value.extraction },
        isConditional: after.some(({ guarded }) => guarded.includes(key)),
      });
  }
  expectStatus(step, after, parts);
  for (const [header, isDisabled] of Object.entries(recordOf(behavior.disabledSystemHeaders)))
    if (isDisabled === true)
      parts.omissions.note('headers that Postman is told to leave out; the plan may send them', header);
  if (behavior.followRedirects === false) step.keys.followRedirects = false;
  noteUntranslated(step, [...before, ...after], parts);
  return step;
}

/** A response must pass every check. If none can, the last check counts, because it is the closest to the request. */
function expectStatus(step: DraftStep, scripts: readonly Script[], { omissions }: Parts): void {
  const checks = scripts.flatMap(({ statusChecks }) => statusChecks);
  if (checks.length === 0) return;
  const last = [...new Set(checks.at(-1))];
  const common = last.filter((status) => checks.every((check) => check.includes(status)));
  if (common.length === 0)
    omissions.note('status checks that contradict each other (the plan keeps the last one)', step.name);
  const statuses = common.length > 0 ? common : last;
  if (statuses.length > 0) step.expectedStatus = statuses.length === 1 ? statuses[0]! : statuses;
}

/** Reads the pre-request or the test scripts of the collection, the folders and the request, in that order. */
function scriptsOf(items: readonly Item[], listen: 'prerequest' | 'test'): readonly Script[] {
  const kind = listen === 'test' ? 'test' : 'pre-request';
  return items.flatMap((item, depth) => {
    const around = depth === 0 ? 'the collection' : `the folder ${nameOfItem(item)}`;
    const owner = depth === items.length - 1 ? null : around;
    return [item.event]
      .flat()
      .map(recordOf)
      .filter((event) => event.listen === listen && event.disabled !== true)
      .map((event): Script => ({ ...findingsOf(event), kind, owner }));
  });
}

/** The script of a folder applies to each of its requests, but is parsed only once. */
const readScripts = new WeakMap<Item, ScriptFindings>();

function findingsOf(event: Item): ScriptFindings {
  const lines = [recordOf(event.script).exec ?? event.script].flat();
  return getOrAdd(readScripts, event, () => readScript(lines.map(textOf).join('\n')));
}

function noteUntranslated(
  { name, comments }: DraftStep,
  scripts: readonly Script[],
  { omissions, variables }: Parts,
): void {
  for (const [key, scope] of scripts.flatMap(({ scopes }) => scopes)) variables.noteScope(key, scope);
  for (const [computed, parts] of new Map(scripts.flatMap((script) => [...script.computed]))) {
    omissions.note('variables that a script computes', computed);
    const hint = parts.length === 0 ? '' : ` It may take ${parts.join(' or ')}; extract the one that your site sends.`;
    comments.push(`Not translated: a Postman script computes {{${computed}}}.${hint}`);
  }
  for (const guarded of new Set(scripts.flatMap((script) => script.guarded))) {
    omissions.note('variables that a script extracts under a condition (the plan always does)', guarded);
    comments.push(`Not translated: the condition under which a Postman script extracts {{${guarded}}}.`);
  }
  if (scripts.some(({ controlsFlow }) => controlsFlow)) {
    omissions.note('scripts that jump or send requests; use if, repeat or a step instead', name);
    comments.push('Not translated: a Postman script jumps to another request or sends its own requests.');
  }
  for (const { kind, owner } of scripts.filter(isPartlyUnderstood)) {
    const script = `the ${kind} script of ${owner ?? name}`;
    omissions.note('scripts that were only partly understood; compare them with the plan', script);
    comments.push(`Only partly understood: ${script}.`);
  }
}

const isPartlyUnderstood = ({ doesMore, controlsFlow, computed, kind, kept }: Script): boolean =>
  doesMore ||
  controlsFlow ||
  computed.size > 0 ||
  (kind === 'pre-request' && [...kept.values()].some((value) => 'extraction' in value));

function addAuth(step: DraftStep, auth: Item, { variables, secrets, omissions }: Parts): void {
  const type = textOf(auth.type);
  // Version 2.1 has a list of keys and values, and 2.0 a mapping.
  const given = Array.isArray(auth[type])
    ? Object.fromEntries(listOf(auth[type]).map((each) => [textOf(recordOf(each).key), recordOf(each).value]))
    : recordOf(auth[type]);
  const plain = (key: string): string => variables.template(textOf(given[key]));
  const secret = (key: string, hint = key): string =>
    textOf(given[key]).includes('{{')
      ? variables.template(textOf(given[key]), 'secret')
      : secrets.named(hint, textOf(given[key]));
  const login = (): Record<string, string> => ({ user: plain('username'), password: secret('password') });
  const grant = textOf(given.grant_type);
  const fetchesToken = /^(?:client|password)_credentials$/.test(grant) && textOf(given.accessTokenUrl) !== '';
  const prefix = textOf(given.headerPrefix ?? 'Bearer').trim();
  const isInQuery = given.addTokenTo === 'queryParams' || given.in === 'query';
  const isBearer = prefix === 'Bearer' && !isInQuery;
  const send = (name: string, value: string): void => {
    const list = isInQuery ? 'query' : 'headers';
    step.request = { ...step.request, [list]: [...without(step.request[list], name), { name, value }] };
  };
  if (type === 'oauth2') step.request = { ...step.request, headers: without(step.request.headers, 'Authorization') };
  if (fetchesToken && !isBearer)
    omissions.note('OAuth 2.0 tokens that the plan sends as "Authorization: Bearer", unlike Postman', step.name);
  // An API key is often sent as the user, without a real password.
  const user = textOf(given.username);
  const password = textOf(given.password);
  const isKey = password === '' ? isSecret('key', user) || isCredentialName(user) : isApiKey(user, password);
  if (type === 'basic')
    step.auth = isKey
      ? { type, user: secret('username', 'api key'), password: isFiller(password) ? password : secret('password') }
      : { type, ...login() };
  else if (type === 'bearer') step.auth = { type, token: secret('token') };
  else if (type === 'oauth2' && fetchesToken)
    step.auth = {
      type,
      tokenUrl: secrets.hideWithin(variables.template(variables.withAddress(textOf(given.accessTokenUrl)))),
      clientId: plain('clientId'),
      clientSecret: secret('clientSecret'),
      ...(plain('scope') && { scope: plain('scope') }),
      ...(grant === 'password_credentials' && login()),
    };
  else if (type === 'oauth2' && isBearer) step.auth = { type: 'bearer', token: secret('accessToken') };
  else if (type === 'oauth2' && isInQuery) send('access_token', secret('accessToken'));
  else if (type === 'oauth2') send('Authorization', `${variables.template(prefix)} ${secret('accessToken')}`.trim());
  else if (type === 'apikey') send(textOf(given.key), secret('value', 'api key'));
  else if (type !== '' && type !== 'noauth') {
    omissions.note('kinds of authentication', type);
    step.comments.push(`This request needs ${type} authentication, which tutti does not support.`);
  }
}

const without = (fields: readonly Field[], name: string): readonly Field[] =>
  fields.filter((field) => field.name.toLowerCase() !== name.toLowerCase());
