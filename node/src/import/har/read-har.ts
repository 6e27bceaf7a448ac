import { planLimits } from '../../load/plan/limits.ts';
import {
  createStep,
  type DraftStep,
  mostFrequent,
  type Reader,
  type ReaderParts,
  type RecordedResponse,
} from '../draft.ts';
import { tooLarge } from '../omissions.ts';
import { type Outcome, outcomeOf, ownTitleOf } from '../outcome.ts';
import { changesSomething, outline, type Request } from '../request.ts';
import { namesOf } from '../step-names.ts';
import { recordOf } from '../texts.ts';
import { addChecks } from './checks.ts';
import { noteCookies, withoutFixedCookies, withScriptCookies } from './cookies.ts';
import { chooseEntries, type Entry, isStream, readEntries } from './entries.ts';
import { type MessageHop, messagesOf } from './messages.ts';
import { chainsOf, type Hop, leavesSite, stepsOfChain } from './redirects.ts';
import { arrange, type Item } from './timeline.ts';
import { Correlator, type Findings } from './values/correlator.ts';
import { startsSignOn } from './values/made-values.ts';

/** Enough to fill a plan, although redirects become no steps. */
const maxEntries = 2 * planLimits.stepsInAll;
/** A request that waits for longer while others begin is a long poll. */
const minPollMs = 5_000;

type Chain = readonly (Hop | MessageHop)[];

/** Makes one scenario of a recording: its actions and pauses, the values that pass between them, and its checks. */
export const readHar: Reader = (content, parts) => {
  const { omissions } = parts;
  const all = readEntries(recordOf(recordOf(content).log), omissions);
  const chosen = chooseEntries(all, parts);
  for (const { source } of chosen.slice(maxEntries)) omissions.leaveOut(tooLarge, source);
  const entries = chosen.slice(0, maxEntries);
  const requests = withScriptCookies(entries).map(withPlainReferer);
  const names = namesOf(requests);
  const hops = entries.map((entry, at): Hop => {
    const step = createStep(names[at]!, entry.source, requests[at]!);
    return { entry, step: entry.response.status === 101 ? { ...step, kind: 'websocket' } : step };
  });
  const causesMs = entries.filter(({ request }) => changesSomething(request)).map(({ startedMs }) => startedMs);
  const messages = new Map(hops.map((hop) => [hop, messagesOf(hop, causesMs, omissions)]));
  const chains = inOrder(
    chainsOf(hops).flatMap((chain) => [chain, ...messages.get(chain.at(-1)!)!.map((hop) => [hop])]),
    ([hop]) => hop!,
  );

  const everyHop = inOrder(
    hops.flatMap((hop) => [hop, ...messages.get(hop)!]),
    (hop) => hop,
  );
  const correlator = new Correlator(
    everyHop.map(({ step }) => step.request),
    (value, entry) => wasGiven(all, value, entry),
    parts,
  );
  const firsts = new Set(chains.map(([first]) => first));
  const findings = new Map<DraftStep, Findings>();
  const keptCookies = new Set<string>();
  for (const hop of everyHop) {
    const { entry, step } = hop;
    if (firsts.has(hop)) findings.set(step, correlator.correlate(entry, step));
    step.request = withoutFixedCookies(step.request, keptCookies);
    correlator.received(entry, step);
  }
  noteCookies(entries, keptCookies, omissions);

  const base = baseOf(entries);
  const builder = new ItemBuilder(correlator, findings, base, entries, parts);
  const items = chains.flatMap((chain) => builder.itemOf(chain) ?? []);
  const busy = all
    .filter(({ messages: own, response }) => own.length === 0 && response.status > 0)
    .map(({ startedMs, endedMs }) => [startedMs, endedMs] as const);
  return {
    name: URL.parse(base ?? '')?.host ?? 'recording',
    // The recording began without cookies, and a user who is still logged in would get no login form.
    config: { cookies: 'perIteration', ...(entries.some(({ isHttp2 }) => isHttp2) && { httpVersion: 'auto' }) },
    base,
    redirectOrigins: entries.map(({ request }) => request.base),
    scenarios: [{ name: 'visit', set: correlator.madeVariables, steps: arrange(items, busy, omissions) }],
  };
};

/** The provider of a single sign-on may get more requests than the site itself. */
function baseOf(entries: readonly Entry[]): string | undefined {
  const providers = entries.filter(({ request }) => startsSignOn(request)).map(({ request }) => request.base);
  const bases = entries.map(({ request }) => request.base);
  return mostFrequent(bases.filter((base) => base === bases[0] || !providers.includes(base)));
}

function inOrder<Value>(values: readonly Value[], hopOf: (value: Value) => Hop): readonly Value[] {
  const timeOf = (value: Value): number => hopOf(value).entry.startedMs;
  return values.every((value) => Number.isFinite(timeOf(value)))
    ? values.toSorted((a, b) => timeOf(a) - timeOf(b))
    : values;
}

/** A Referer matters where forms are checked, and its query may be a token. */
function withPlainReferer(request: Request): Request {
  const headers = request.headers.flatMap(({ name, value }) => {
    if (!/^referer$/i.test(name)) return [{ name, value }];
    return request.method === 'GET' ? [] : [{ name, value: value.replace(/[?#].*/, '') }];
  });
  return { ...request, headers };
}

function wasGiven(all: readonly Entry[], value: string, { response: own, startedMs }: Entry): boolean | null {
  const earlier = all.filter(
    ({ response, startedMs: otherMs }) =>
      response.number !== own.number &&
      !(otherMs > startedMs) &&
      !/^(?:image|font|audio|video)/.test(response.mimeType),
  );
  if (earlier.some(({ response }) => response.text().includes(value))) return true;
  return earlier.some(({ lacksContent }) => lacksContent) ? null : false;
}

/** Turns chains into finished steps, in the order of the recording. */
class ItemBuilder {
  readonly #correlator: Correlator;
  readonly #findings: ReadonlyMap<DraftStep, Findings>;
  readonly #base: string | undefined;
  readonly #entries: readonly Entry[];
  readonly #parts: ReaderParts;
  readonly #itemOf = new Map<DraftStep, Item>();
  #page: Outcome | null = null;

  constructor(
    correlator: Correlator,
    findings: ReadonlyMap<DraftStep, Findings>,
    base: string | undefined,
    entries: readonly Entry[],
    parts: ReaderParts,
  ) {
    this.#correlator = correlator;
    this.#findings = findings;
    this.#base = base;
    this.#entries = entries;
    this.#parts = parts;
  }

  /** Returns null for a message that the plan can do without. */
  itemOf(chain: Chain): Item | null {
    const [first, last] = [chain[0]!, chain.at(-1)!];
    if ('socket' in first && !first.isWanted && first.step.extract.length === 0) return null;
    const findings = this.#findings.get(first.step)!;
    const steps =
      'socket' in first
        ? [first.step]
        : stepsOfChain(chain, this.#correlator, this.#base).map((hops) =>
            this.#finish(hops, first.entry.request, findings),
          );
    const outcome =
      first.entry.isNavigation || last.entry.response.mimeType.includes('html') ? outcomeOf(last.entry.response) : null;
    if (outcome?.title) this.#page = outcome;
    const closedMs = this.#closedMs(last.entry);
    const item: Item = {
      steps,
      needs: [...findings.needs].flatMap((step) => this.#itemOf.get(step) ?? []),
      changesSomething: changesSomething(first.entry.request),
      page: first.entry.isNavigation && !('socket' in first) ? (ownTitleOf(outcome!) ?? outline(outcome!.path)) : null,
      startedMs: first.entry.startedMs,
      endedMs: last.entry.answeredMs,
      ...('socket' in first ? { socket: first.socket } : closedMs !== null && { closedMs }),
    };
    for (const { step } of chain) this.#itemOf.set(step, item);
    return item;
  }

  /** Returns until when an entry stays open beside later ones, or null if the person waited for it. */
  #closedMs(entry: Entry): number | null {
    const { request, response, startedMs, endedMs, messages, isNavigation } = entry;
    if (response.status === 101) {
      const nextPageMs = this.#entries.find((each) => each.isNavigation && each.startedMs > startedMs)?.startedMs;
      // Some recorders know only when the first and the last message came.
      const isUnknown = messages.length === 0 && !(endedMs - startedMs > 1_000);
      return isUnknown
        ? (nextPageMs ?? this.#entries.at(-1)!.endedMs)
        : messages.reduce((latest, { atMs }) => (atMs > latest ? atMs : latest), endedMs);
    }
    const isOvertaken = this.#entries.some((each) => each.startedMs > startedMs + minPollMs && each.endedMs < endedMs);
    return isStream(entry) || (isOvertaken && request.method === 'GET' && !isNavigation) ? endedMs : null;
  }

  /** Completes the step of the first hop, which follows the redirects to the others. `request` began their chain. */
  #finish(hops: readonly Hop[], request: Request, { offered, guesses, isLogin }: Findings): DraftStep {
    const { omissions, lessons, options } = this.#parts;
    const [{ step }, { entry }] = [hops[0]!, hops.at(-1)!];
    const responses = hops.map((hop) => hop.entry.response);
    const recorded: RecordedResponse = { ...entry.response, redirects: responses.slice(0, -1) };
    step.recorded = { responses: [...responses.slice(0, -1), recorded], offered, guesses, isLogin };
    for (const hop of hops.slice(1))
      omissions.leaveOut('reached by a redirect, which tutti follows automatically', hop.entry.source);
    if (step.kind === 'websocket') return step;
    if (recorded.status >= 400)
      step.comments.push(`The recording has status ${recorded.status} here. Remove the step if that was an accident.`);
    else if (leavesSite(entry) && !step.extract.some(({ value }) => value.header === 'Location')) {
      step.keys.followRedirects = false;
      step.comments.push('The redirect leads to another site, which gets no load.');
    } else if (isStream(entry)) {
      step.keys.stream = { format: 'sse', until: 'true' };
      step.comments.push('The stream is left after its first event.');
    }
    const prefix = entry.request.base === this.#base ? URL.parse(options.baseUrl ?? '')?.pathname : undefined;
    addChecks(step, {
      request,
      recorded,
      played: lessons.responses.get(recorded.number) ?? [],
      isLogin,
      before: this.#page,
      varies: (text) => this.#correlator.varies(text),
      pathPrefix: prefix?.replace(/\/$/, '') ?? '',
    });
    return step;
  }
}
