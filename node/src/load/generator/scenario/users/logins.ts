import { clearsCookies, rowsIn, wholeFlowOf } from '../../../plan/flow.ts';
import type { Extraction, NameValue, Plan, Scenario } from '../../../plan/plan.ts';
import { schedulesOf } from '../../../plan/schedules.ts';
import { hasVariableMethod, isRead } from '../../../syntax/values/methods.ts';
import { cachedRows, preparesSession, type ScenarioRequests } from './preparation.ts';
import { requestFieldsOf, type RequestFields } from './request-fields.ts';

// A user must choose its session before it sends the first step, so logins are recognized from the plan alone.

export const loginWords = /(?<![a-z])(?:log|sign)[-_ ]?[io]n/i;
const sessionWords =
  /log[-_ ]?[io]n|sign[-_ ]?(?:[io]n|up)|register|auth(?!or(?!i))|session|token|saml|callback|otp|verify|switch|impersonate/i;
const passwordField = /passw|pwd|pass$|secret/i;
export const accountField = /user|mail|login|account|name$/i;
/** These fields change the response to a login, but not its account. */
const responseField = /^(?:next|continue|back_?url|referer|(?:redirect|return|remember|accept).*)$/i;
const incidentalField = /csrf|xsrf|authenticity|^content-type$/i;

/** How a scenario logs in, if its users run other scenarios too. */
export interface Login {
  /** What each step sends, without the fields that have no bearing on the account. */
  readonly requests: readonly RequestFields[];
  /** For each step, the fields that change only its response, such as the page to go to next. */
  readonly responseVariants: readonly string[];
  /** The steps whose requests determine the account. Empty with `onStart`, whose session no other login shares. */
  readonly accountRows: readonly number[];
  /** The name that the plan gives to the session, or an empty text. */
  readonly session: string;
  /** The cached steps that prepare the session after the login. Null if any session of the account will do. */
  readonly preparingRows: readonly number[] | null;
  /**
   * The cached steps that another scenario may send instead, with their extractions. An extraction is named after what
   * it looks for, because scenarios may give the same value different names.
   */
  readonly sharedSteps: ReadonlyMap<number, readonly Extraction[]>;
  /** False if a scenario without a cached login logs in too or clears its cookies, which would end this session. */
  readonly mayUseSharedCookies: boolean;
}

/** Finds the scenarios that need a session of their own, because they log in and share their users with others. */
export function findLogins(plan: Plan): ReadonlyMap<Scenario, Login> {
  const logins = new Map<Scenario, Login>();
  for (const schedule of schedulesOf(plan)) {
    const scenarios = schedule.scenarios.map((at) => plan.scenarios[at]!);
    if (scenarios.length === 1 || !scenarios.some((each) => sendsOnStart(each) || cachedRows(each).length > 0))
      continue;
    const all = scenarios.map((scenario) => ({
      scenario,
      requests: scenario.steps.map((step) => requestFieldsOf(plan, scenario, step)),
    }));
    const found = all.map((own) => ({
      ...own,
      login: loginOf(own, (row) => preparesSession(own, row, all)),
    }));
    const mayUseSharedCookies = !found.some(
      ({ scenario, requests, login }) =>
        login === null &&
        scenario.cookies === undefined &&
        (requests.some(sendsAccount) || clearsCookies(wholeFlowOf(scenario))),
    );
    for (const { scenario, login } of found)
      if (login !== null) logins.set(scenario, { ...login, mayUseSharedCookies });
  }
  return logins;
}

/** Lists the extractions that other scenarios need from a step, if a user sends it in their place. */
export function extractionsOfOthers(
  logins: ReadonlyMap<Scenario, Login>,
  own: Login,
  row: number,
): readonly Extraction[] {
  const request = own.requests[row]!;
  const mayBeSame = (other: RequestFields): boolean =>
    other.path === request.path && (other.method === request.method || [other, request].some(hasVariableMethod));
  const all = [...logins.values()].flatMap(({ requests, sharedSteps }) =>
    [...sharedSteps].flatMap(([at, extractions]) => (mayBeSame(requests[at]!) ? extractions : [])),
  );
  const byName = new Map(all.map((each) => [each.name, each]));
  for (const { name } of own.sharedSteps.get(row)!) byName.delete(name);
  return [...byName.values()].filter(({ name }) => name.startsWith(own.responseVariants[row]!));
}

function loginOf(
  { scenario, requests }: ScenarioRequests,
  prepares: (row: number) => boolean,
): Omit<Login, 'mayUseSharedCookies'> | null {
  if (sendsOnStart(scenario))
    return {
      requests: [],
      responseVariants: [],
      accountRows: [],
      session: '',
      preparingRows: null,
      sharedSteps: new Map(),
    };
  const cached = cachedRows(scenario);
  const named = cached.find((row) => scenario.steps[row]!.session !== undefined);
  const mentions = (row: number, words: RegExp): boolean =>
    row === named ||
    words.test(`${scenario.steps[row]!.name} ${requests[row]!.path}`) ||
    hasField(requests[row]!, passwordField);
  const aboutSession = cached.filter((row) => mentions(row, sessionWords));
  const posted = aboutSession.filter((row) => !isRead(requests[row]!));
  // A GET beside a POST only loads the form, which other scenarios with the same account may not need.
  const logins = posted.length > 0 ? posted : cached.filter((row) => mentions(row, loginWords));
  if (logins.length === 0) return null;
  const lastRow = aboutSession.at(-1)!;
  const essential = requests.map(({ fields, headers, ...rest }) => ({
    ...rest,
    fields: fields.filter(isEssential),
    headers: headers.filter(isEssential),
  }));
  // If the login names no account, any earlier step may have chosen it.
  const namesAccount = logins.some((row) => hasField(essential[row]!, accountField));
  const accountRows = [...essential.keys()].filter((row) => {
    const request = essential[row]!;
    if (scenario.steps[row]!.kind === 'resources') return false;
    // After a named login, only further credentials can make it another account.
    if (row > (named ?? Infinity) && !sendsAccount(request)) return false;
    if (row > lastRow || !namesAccount) return row <= lastRow;
    if (!isRead(request)) return mentions(row, sessionWords) || hasField(request, accountField);
    return logins.includes(row) || (mentions(row, sessionWords) && request.fields.length > 0);
  });
  const responseVariants = requests.map(({ fields, headers }) =>
    JSON.stringify([...fields, ...headers].filter(({ name }) => responseField.test(name))),
  );
  const extractionsOf = (row: number): readonly Extraction[] =>
    scenario.steps[row]!.extract.map((extraction) => {
      const sought = responseVariants[row]! + JSON.stringify({ ...extraction, name: '' });
      // An extraction with variables or a random pick finds a value that is valid only for its own variable.
      return {
        ...extraction,
        name: /\$\{|"pick":"random"/.test(sought) ? `${scenario.name} ${extraction.name}` : sought,
      };
    });
  const sharedSteps = new Map(cached.filter((row) => row <= lastRow).map((row) => [row, extractionsOf(row)]));
  const preparing = cached.filter((row) => row > logins[0]! && !accountRows.includes(row) && prepares(row));
  // Scenarios share a user's cookies anyway, but one that takes a token expects nobody else to have prepared it.
  const takesToken = logins.some((row) => scenario.steps[row]!.extract.length > 0);
  const preparingRows = named === undefined && (takesToken || preparing.length > 0) ? preparing : null;
  const session = named === undefined ? '' : scenario.steps[named]!.session!;
  return { requests: essential, responseVariants, accountRows, session, preparingRows, sharedSteps };
}

const sendsOnStart = ({ onStart }: Scenario): boolean => rowsIn(onStart).length > 0;

/** Returns whether a request sends a password, or other values to the path of a login. */
export const sendsAccount = (request: RequestFields): boolean =>
  (hasField(request, passwordField) && !isRead(request)) ||
  (loginWords.test(request.path) && request.fields.some(isEssential));

/** Returns whether a step looks like a login, by its name and its request. */
export function isLogin(name: string, request: RequestFields): boolean {
  const words = `${name} ${request.path}`;
  if (loginWords.test(words)) return request.method === 'POST' || sendsAccount(request);
  return /auth(?!or)|session/i.test(words) && !/register|sign[-_ ]?up/i.test(words) && sendsAccount(request);
}

const hasField = ({ fields }: RequestFields, names: RegExp): boolean => fields.some(({ name }) => names.test(name));

const isEssential = ({ name }: NameValue): boolean => !responseField.test(name) && !incidentalField.test(name);
