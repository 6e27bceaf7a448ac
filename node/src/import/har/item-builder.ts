import { changesSomething, type Request } from '../http/request.ts';
import { type ResponseSummary, summarize } from '../http/response-summary.ts';
import { type DraftStep, type Correlation, isMessage, type RecordedResponse } from '../plan/draft-plan.ts';
import type { ReaderParts } from '../reader.ts';
import { addAssertions, type Evidence } from './assertions.ts';
import type { Correlator } from './correlation/correlator.ts';
import { type Entry, isStream } from './entries.ts';
import { ReadBack } from './read-back.ts';
import { type Hop, leavesSite, stepsOfChain } from './redirects.ts';
import { type Item, minOverlapMs } from './timeline.ts';

/** A request counts as a long poll if another request starts at least this much later and still ends first. */
const minPollMs = 5_000;

/** What all steps of a recording share. */
export interface Recording extends ReaderParts {
  readonly entries: readonly Entry[];
  readonly base: string | undefined;
  readonly correlator: Correlator;
  /** The findings for each chain of redirects, keyed by the chain's first step. */
  readonly findings: ReadonlyMap<DraftStep, Correlation>;
}

/** Turns chains of redirects into finished steps. It must get them in the order of the recording. */
export class ItemBuilder {
  readonly #recording: Recording;
  readonly #readBack: ReadBack;
  readonly #itemOf = new Map<DraftStep, Item>();
  #page: ResponseSummary | null = null;

  constructor(recording: Recording) {
    this.#recording = recording;
    this.#readBack = new ReadBack(recording);
  }

  /** Returns null for a message that the plan can do without. */
  itemOf(chain: readonly Hop[]): Item | null {
    const { correlator, base, entries } = this.#recording;
    const [first, last] = [chain[0]!, chain.at(-1)!];
    if (first.isOptional === true && first.step.extract.length === 0 && !this.#readBack.isAwaited(first.entry.response))
      return null;
    const findings = this.#recording.findings.get(first.step)!;
    const isRequest = !isMessage(first.step);
    const finish = (hops: readonly Hop[]): DraftStep => this.#finish(hops, first.entry.request, findings);
    const steps = isRequest ? stepsOfChain(chain, correlator.variables, base).map(finish) : [finish(chain)];
    const outcome =
      first.entry.isNavigation || last.entry.response.mimeType.includes('html') ? summarize(last.entry.response) : null;
    if (outcome?.title) this.#page = outcome;
    const item: Item = {
      steps,
      needs: [...findings.needs].flatMap((step) => this.#itemOf.get(step) ?? []),
      changesSomething: changesSomething(first.entry.request),
      opensPage: first.entry.isNavigation && isRequest,
      startedMs: first.entry.startedMs,
      endedMs: last.entry.answeredMs,
      ...(isRequest && staysOpen(last.entry, entries) && { closedMs: last.entry.endedMs }),
      ...(last.closedMs !== undefined && { closedMs: last.closedMs }),
    };
    for (const { step } of chain) this.#itemOf.set(step, item);
    return item;
  }

  /** Completes the step of the first hop, which follows the other hops as redirects. `request` began the chain. */
  #finish(hops: readonly Hop[], request: Request, findings: Correlation): DraftStep {
    const { omissions, lessons, entries } = this.#recording;
    const [{ step }, { entry }] = [hops[0]!, hops.at(-1)!];
    const responses = hops.map((hop) => hop.entry.response);
    const recorded: RecordedResponse = { ...entry.response, redirects: responses.slice(0, -1) };
    const played = lessons.responses.get(recorded.number) ?? [];
    for (const hop of hops.slice(1))
      omissions.leaveOut('reached by a redirect, which tutti follows automatically', hop.entry.source);
    if (step.inner === undefined && !isMessage(step)) this.#check(step, entry, { request, recorded, played });
    const concurrent = entries
      .filter((each) => each.startedMs < entry.answeredMs && each.answeredMs > hops[0]!.entry.startedMs + minOverlapMs)
      .flatMap((each) => (each.request !== request && changesSomething(each.request) ? [each.request] : []));
    step.recorded = {
      ...findings,
      responses: [...responses.slice(0, -1), recorded],
      isChange: changesSomething(request),
      ...this.#readBack.add(step, hops[0]!.entry.request, recorded, played, concurrent),
    };
    return step;
  }

  #check(step: DraftStep, entry: Entry, evidence: Pick<Evidence, 'request' | 'recorded' | 'played'>): void {
    const { options, base, correlator } = this.#recording;
    const { recorded } = evidence;
    if (recorded.status >= 400)
      step.comments.push(
        recorded.redirects?.length
          ? `In the recording, this request was redirected to a page with status ${recorded.status}.`
          : `This request got status ${recorded.status} in the recording. Remove the step if that was not intended.`,
      );
    else if (leavesSite(entry) && !step.extract.some(({ value }) => value.header === 'Location')) {
      step.keys.followRedirects = false;
      step.comments.push('The redirect leads to another site, so the step does not follow it.');
    }
    const prefix = entry.request.base === base ? URL.parse(options.baseUrl ?? '')?.pathname : undefined;
    addAssertions(step, {
      ...evidence,
      before: this.#page,
      varies: (text) => correlator.varies(text),
      pathPrefix: prefix?.replace(/\/$/, '') ?? '',
    });
  }
}

/** Returns whether an entry is a stream or a long poll, which the user did not wait for. */
function staysOpen(entry: Entry, entries: readonly Entry[]): boolean {
  const { request, startedMs, endedMs, isNavigation } = entry;
  const isOvertaken = entries.some((each) => each.startedMs > startedMs + minPollMs && each.endedMs < endedMs);
  return isStream(entry) || (isOvertaken && request.method === 'GET' && !isNavigation);
}
