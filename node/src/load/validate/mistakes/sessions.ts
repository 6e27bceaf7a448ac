import { accountField, isLogin as looksLikeLogin, sendsAccount } from '../../generator/scenario/users/logins.ts';
import { requestFieldsOf, type RequestFields } from '../../generator/scenario/users/request-fields.ts';
import { credentialHeader } from '../../secrets/traffic-mask.ts';
import { clearsCookies, iterationFlowOf, nodesOf, rowsIn, wholeFlowOf } from '../../plan/flow.ts';
import { requestOf } from '../../plan/steps.ts';
import type { FlowNode, Plan, Scenario, Step } from '../../plan/plan.ts';
import { schedulesOf } from '../../plan/schedules.ts';
import { readsIn, type SequenceUses } from '../variable-uses.ts';
import type { Mistake } from '../../plan/mistake.ts';

/**
 * Finds steps that would run in another session than the plan suggests. Such a run often passes, because a site responds
 * to a stranger with its login page and status 200.
 */
export function sessionMistakes(plan: Plan, uses: readonly SequenceUses[]): readonly Mistake[] {
  const sessions = new Map(uses.map((each) => [each.sequence, sessionOf(plan, each)]));
  const ofUsers = schedulesOf(plan)
    .filter(({ isClosed }) => isClosed)
    .map(({ scenarios }) => scenarios.map((at) => sessions.get(plan.scenarios[at]!)!));
  return [
    ...loginOfSetupAlone(plan, sessions),
    ...plan.scenarios.flatMap((each) => clearedLogin(plan, sessions.get(each)!)),
    ...ofUsers.flatMap(borrowedSessions),
    ...ofUsers.flat().flatMap(uncachedForm),
  ];
}

interface Request extends RequestFields {
  readonly step: Step;
}

interface Session {
  readonly sequence: Scenario;
  readonly requests: readonly Request[];
  readonly login: Request | undefined;
  /** Whether it sends `auth`, or a header such as Authorization or Cookie. */
  readonly hasCredentials: boolean;
  readonly reads: ReadonlySet<string>;
}

const tokenWords = /token|jwt|session|sid$|key|auth|ticket|cookie/i;
const csrfWords = /[cx]srf|authenticity/i;

function sessionOf(plan: Plan, { sequence, all }: SequenceUses): Session {
  // Finding out which general headers each step sends is slow, and they do not make it a login.
  const { auth: ofPlan, ...barePlan } = { ...plan, headers: [] };
  const { auth = ofPlan, ...bareSequence } = sequence;
  const requests = sequence.steps
    .filter(({ kind }) => kind !== 'resources')
    .map((step) => ({ step, ...requestFieldsOf(barePlan, bareSequence, step) }));
  const headers = [...plan.headers, ...sequence.steps.flatMap((step) => requestOf(step)?.headers ?? [])];
  const hasCredentials =
    auth !== undefined ||
    headers.some(({ name }) => credentialHeader.test(name.toLowerCase()) && !csrfWords.test(name));
  return { sequence, requests, login: requests.findLast(isLogin), hasCredentials, reads: readsIn(all) };
}

const isLogin = (request: Request): boolean => looksLikeLogin(request.step.name, request);

const isAnonymous = ({ login, hasCredentials, requests }: Session): boolean =>
  login === undefined && !hasCredentials && !requests.some(sendsAccount);

const tokensOf = (requests: readonly Request[]): Step['extract'] =>
  requests
    .flatMap(({ step }) =>
      step.extract.filter((each) => each.type === 'cookie' || tokenWords.test(JSON.stringify(each))),
    )
    .filter((each) => !csrfWords.test(JSON.stringify(each)));

/** A scenario that logs in again, or that keeps a token, does not depend on the cookies of its `onStart`. */
function clearedLogin(plan: Plan, { sequence, requests, hasCredentials, reads }: Session): readonly Mistake[] {
  const { name, steps, onStart = [], cookies, load = plan.load } = sequence;
  const flow = iterationFlowOf(sequence);
  const runsOnce = load.iterations === 1 || (load.model === 'concurrent' && load.iterationsPerUser === 1);
  if (cookies !== undefined || hasCredentials || runsOnce || !clearsCookies(flow)) return [];
  const requestsIn = (nodes: readonly FlowNode[]): readonly Request[] => {
    const own = new Set(rowsIn(nodes).map((row) => steps[row]!));
    return requests.filter(({ step }) => own.has(step));
  };
  const login = requestsIn(onStart).findLast(isLogin);
  if (login === undefined || tokensOf(requestsIn(onStart)).some((token) => reads.has(token.name))) return [];
  if (requestsIn(flow).some((each) => isLogin(each) || sendsAccount(each))) return [];
  // Before the first request, it would also delete the cookies that `perIteration` restores.
  const clearsFirst =
    nodesOf(flow).find((node) => 'step' in node || node.type === 'clearCookies')?.type === 'clearCookies';
  const remedy = clearsFirst
    ? 'move the login after it, or replace "clearCookies" with'
    : 'move the login to "steps", or set';
  return [
    {
      sequence,
      fragment: 'clearCookies',
      message: `"${name}" logs in under "onStart", which runs only once, so after "clearCookies" a user stays logged out; ${remedy} "cookies: perIteration" in "config" to begin each iteration with the cookies of "onStart"`,
    },
  ];
}

function loginOfSetupAlone(plan: Plan, sessions: ReadonlyMap<Scenario, Session>): readonly Mistake[] {
  const setup = plan.setup && sessions.get(plan.setup);
  if (setup?.login === undefined || setup.hasCredentials) return [];
  const { sequence, login, requests } = setup;
  const later = requests.slice(requests.indexOf(login) + 1);
  const tokens = tokensOf([login, ...later]);
  const lacksSession = (scenario: Scenario): boolean => {
    const session = sessions.get(scenario)!;
    return isAnonymous(session) && !tokens.some(({ name }) => session.reads.has(name));
  };
  const first = plan.scenarios.findIndex(({ cookies }) => cookies === undefined);
  // A scenario that is turned off may be the one that uses the login.
  if (first === -1 || plan.turnedOff !== undefined || !plan.scenarios.every(lacksSession)) return [];
  const message = `only the setup logs in, with "${login.step.name}", and its cookies do not reach the users; log in under "onStart", or extract the cookie and send it in a Cookie header; if the users are anonymous, add "cookies: perIteration" to "config", or, if they keep cookies of their own, "cookies: perUser" to the "config" of "${plan.scenarios[first]!.name}"`;
  return [{ sequence, step: login.step, unlessWritten: ['scenarios', first, 'config', 'cookies'], message }];
}

const guestWords = /anonym|guest|(?:logged|signed)[-_ ]?out|unauthenticated/i;

/** A scenario without a login may well be meant to use the only account of its load, unless its name says otherwise. */
function borrowedSessions(ofLoad: readonly Session[]): readonly Mistake[] {
  const sharing = ofLoad.filter(({ sequence, hasCredentials }) => sequence.cookies === undefined && !hasCredentials);
  const loggedIn = sharing.filter(({ login }) => login !== undefined);
  if (loggedIn.length === 0) return [];
  const accounts = new Set(loggedIn.map(({ login }) => accountOf(login!)));
  const owners = loggedIn.some(logsInEachTime) ? loggedIn.filter(logsInEachTime) : loggedIn;
  const names = owners.slice(0, 2).map(({ sequence }) => `"${sequence.name}"`);
  return sharing
    .filter(
      (each) => isAnonymous(each) && each.sequence.onStart === undefined && !clearsCookies(wholeFlowOf(each.sequence)),
    )
    .filter(({ sequence }) => (accounts.size > 1 && owners.length > 1) || guestWords.test(sequence.name))
    .map(({ sequence }) => ({
      sequence,
      keys: ['name'],
      message: `"${sequence.name}" has no login, so a user runs it in the session of ${names.join(' or ')} once it has logged in there; give it a login, its own "load", or "cookies: perIteration"`,
    }));
}

const accountOf = ({ fields }: Request): string | undefined =>
  fields.find(({ name }) => accountField.test(name))?.value;

const logsInEachTime = ({ login, sequence: { onStart = [], steps } }: Session): boolean =>
  login!.step.cacheMs === undefined && !rowsIn(onStart).includes(steps.indexOf(login!.step));

function uncachedForm({ sequence, requests, login, hasCredentials }: Session): readonly Mistake[] {
  if (sequence.cookies === undefined || sequence.onStart || hasCredentials || login?.step.cacheMs === undefined)
    return [];
  const form = requests.slice(0, requests.indexOf(login)).findLast(({ path }) => path === login.path);
  if (form === undefined || form.step.cacheMs !== undefined) return [];
  // A scenario must have a step without a cache.
  const isOnlyUncached = requests.every((each) => each === form || each.step.cacheMs !== undefined);
  const remedy = isOnlyUncached ? 'remove "cache"' : 'give that step the same "cache"';
  return [
    {
      sequence,
      step: login.step,
      keys: ['cache'],
      message: `with "cookies: perIteration", the cached "${login.step.name}" restores only its own cookies, so a session that "${form.step.name}" opens is not logged in after the first iteration; ${remedy}`,
    },
  ];
}
