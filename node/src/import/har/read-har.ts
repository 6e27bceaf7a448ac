import { planLimits } from '../../load/plan/limits.ts';
import { mostFrequent } from '../../lib/collections.ts';
import { type Request } from '../http/request.ts';
import { tooLarge } from '../omissions.ts';
import { createStep, type DraftStep, type Correlation } from '../plan/draft-plan.ts';
import type { Reader } from '../reader.ts';
import { recordOf } from '../text/json.ts';
import { withSocketStep } from '../websocket/socket-step.ts';
import { withBasicLogin } from './basic-login.ts';
import { chooseMarks } from './choose-marks.ts';
import { noteCookies, withoutFixedCookies, withScriptCookies } from './cookies.ts';
import { Correlator } from './correlation/correlator.ts';
import { startsSignOn } from './correlation/generated-values.ts';
import { Logins } from './correlation/logins.ts';
import { chooseEntries, type Entry, isWork, readEntries } from './entries.ts';
import { ItemBuilder } from './item-builder.ts';
import { chainsOf, type Hop } from './redirects.ts';
import { nameOfSite, nameSteps } from './step-names.ts';
import { withStreamStep } from './streams.ts';
import { arrange } from './timeline.ts';

/** Twice the number of steps that a plan may have, because redirects do not become steps. */
const maxEntries = 2 * planLimits.stepsInAll;

/** Turns a recording into one scenario, with its actions, pauses, assertions and the values passed between steps. */
export const readHar: Reader = (content, parts) => {
  const { omissions } = parts;
  const log = recordOf(recordOf(content).log);
  const all = readEntries(log, omissions);
  const chosen = chooseEntries(all, parts);
  for (const entry of chosen.slice(maxEntries)) omissions.leaveOut(tooLarge, entry.source, isWork(entry));
  const entries = chosen.slice(0, maxEntries);
  const requests = withScriptCookies(entries).map(withPlainReferer);
  const plain = entries.map((entry, at) => {
    const request = withBasicLogin(requests[at]!, entry, entries, parts);
    return { entry, step: createStep('', entry.source, request) };
  });
  const withSockets = plain.map((hop) => withSocketStep(hop, entries, omissions));
  const exchanges = withMessagesInOrder(withSockets).map(({ entry }) => entry);
  const logins = new Logins(exchanges, omissions);
  chooseMarks(exchanges, all, logins, parts);
  nameSteps(chainsOf(withSockets), logins, parts.marks);
  const hops = withSockets.map((hop) => withStreamStep(hop, entries, parts));
  const chains = inOrder(chainsOf(hops).flatMap(withMessages));
  for (const chain of chains) for (const { step } of chain) step.isLogin = logins.has(chain[0]!.entry);
  const everyHop = withMessagesInOrder(hops);
  const sent = everyHop.map(({ step }) => step.request);
  const correlator = new Correlator(sent, logins, all, parts);
  const firsts = new Set(chains.map(([first]) => first));
  const findings = new Map<DraftStep, Correlation>();
  const keptCookies = new Set<string>();
  for (const hop of everyHop) {
    const { entry, step } = hop;
    if (firsts.has(hop)) findings.set(step, correlator.correlate(entry, step));
    step.request = withoutFixedCookies(step.request, keptCookies);
    correlator.received(entry, step);
  }
  noteCookies(entries, keptCookies, omissions);

  const base = baseOf(entries);
  const builder = new ItemBuilder({ ...parts, entries, base, correlator, findings });
  const items = chains.flatMap((chain) => builder.itemOf(chain) ?? []);
  const busy = all
    .filter(({ messages: own, response }) => own.length === 0 && response.status > 0)
    .map(({ startedMs, endedMs }) => [startedMs, endedMs] as const);
  return {
    name: nameOfSite(entries, base, log.pages) ?? URL.parse(base ?? '')?.host ?? 'recording',
    // Clear the cookies for each iteration. The recording began without cookies, and a user who is still logged in
    // would get no login form.
    config: { cookies: 'perIteration', ...(entries.some(({ isHttp2 }) => isHttp2) && { httpVersion: 'auto' }) },
    base,
    redirectOrigins: entries.map(({ request }) => request.base),
    scenarios: [{ name: 'visit', set: correlator.generated.variables, steps: arrange(items, busy, omissions) }],
  };
};

const withMessages = (chain: readonly Hop[]): (readonly Hop[])[] => [
  chain,
  ...(chain.at(-1)!.messages ?? []).map((hop) => [hop]),
];

const withMessagesInOrder = (hops: readonly Hop[]): readonly Hop[] =>
  inOrder(hops.flatMap((hop) => withMessages([hop]))).flat();

/** Returns the most frequent origin, ignoring single sign-on providers, which may get more requests than the site. */
function baseOf(entries: readonly Entry[]): string | undefined {
  const providers = entries.filter(({ request }) => startsSignOn(request)).map(({ request }) => request.base);
  const bases = entries.map(({ request }) => request.base);
  return mostFrequent(bases.filter((base) => base === bases[0] || !providers.includes(base)));
}

/** Sorts chains by their start, unless the recorder has left out some times. */
function inOrder(chains: readonly (readonly Hop[])[]): readonly (readonly Hop[])[] {
  const timeOf = ([first]: readonly Hop[]): number => first!.entry.startedMs;
  return chains.map(timeOf).every(Number.isFinite) ? chains.toSorted((a, b) => timeOf(a) - timeOf(b)) : chains;
}

/** Keeps the Referer except on GET, because sites check it on forms. Drops its query, which may hold a token. */
function withPlainReferer(request: Request): Request {
  const headers = request.headers.flatMap(({ name, value }) => {
    if (!/^referer$/i.test(name)) return [{ name, value }];
    return request.method === 'GET' ? [] : [{ name, value: value.replace(/[?#].*/, '') }];
  });
  return { ...request, headers };
}
