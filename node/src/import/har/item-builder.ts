import type { DraftStep, ReaderParts, RecordedResponse } from '../plan/draft-plan.ts';
import { type Outcome, outcomeOf, ownTitleOf } from '../http/response-summary.ts';
import { changesSomething, outline, type Request } from '../http/request.ts';
import { addChecks } from './assertions.ts';
import { type Entry, isStream } from './entries.ts';
import type { MessageHop } from '../websocket/message-steps.ts';
import { type Hop, leavesSite, stepsOfChain } from './redirects.ts';
import type { Item } from './timeline.ts';
import type { Correlator, Findings } from './correlation/correlator.ts';

/** A request that waits for longer while others begin is a long poll. */
const minPollMs = 5_000;

type Chain = readonly (Hop | MessageHop)[];

/** Turns chains into finished steps, in the order of the recording. */
export class ItemBuilder {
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
        : stepsOfChain(chain, this.#correlator.variables, this.#base).map((hops) =>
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
    step.recorded = {
      responses: [...responses.slice(0, -1), recorded],
      offered,
      guesses,
      isLogin,
      isChange: changesSomething(request),
    };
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
