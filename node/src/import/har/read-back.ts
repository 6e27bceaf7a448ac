import { changesSomething, type Request } from '../http/request.ts';
import { bodyOf, type Response } from '../http/response.ts';
import type { DraftStep, Recorded } from '../plan/draft-plan.ts';
import type { ReaderParts } from '../reader.ts';
import { placeholder } from '../text/templates.ts';
import { subjectOfRequest } from '../values/id-names.ts';
import { type Mark, markedForm, shownAs, showsOwn } from '../values/marks.ts';

/** Makes steps assert the marks that earlier steps have written. It must get the steps in recorded order. */
export class ReadBack {
  readonly #parts: ReaderParts;
  /** For each mark, the latest step that has sent it to be stored. */
  readonly #writers = new Map<Mark, DraftStep>();
  /** For each mark that has been read back, the kinds of item in which it was. */
  readonly #read = new Map<Mark, readonly string[]>();
  /** The texts that the site showed before they were written, and so may show again by chance. */
  readonly #common = new Set<Mark>();

  constructor(parts: ReaderParts) {
    this.#parts = parts;
  }

  /** Returns whether a message is the first to show a mark, so that the plan should wait for it. */
  isAwaited(message: Response): boolean {
    return this.#parts.marks
      .shownIn(message.text())
      .some((mark) => mark.isOn && this.#writers.has(mark) && !this.#read.has(mark));
  }

  /**
   * Adds the assertions to a step. `request` and `response` are the recorded ones, and `concurrent` are
   * the changes that overlapped them.
   */
  add(
    step: DraftStep,
    request: Request,
    response: Response,
    played: readonly Response[],
    concurrent: readonly Request[],
  ): Pick<Recorded, 'sends' | 'shows' | 'asserts' | 'confirms'> {
    const { marks } = this.#parts;
    const isWrite = changesSomething(request);
    const sends = marks.sentBy(request);
    for (const mark of isWrite ? sends : []) this.#writers.set(mark, step);
    const shown = marks.shownIn(response.text());
    for (const mark of shown) if (!this.#writers.has(mark)) this.#common.add(mark);
    const shows = shown.filter((mark) => this.#writers.has(mark));
    // A change that runs at the same time may not have written its text yet, or may have replaced an older text.
    const isRacing = (mark: Mark): boolean =>
      concurrent.length > 0 &&
      this.#writers.get(mark) !== step &&
      (this.#read.has(mark) || concurrent.some((each) => marks.sentBy(each).includes(mark)));
    const asserts = shows.filter(
      (mark) => mark.isOn && (step.message !== undefined || (!isRacing(mark) && this.#isReliable(mark, step, played))),
    );
    if (step.message !== undefined) step.message.awaits.push(...asserts.map(({ variable }) => variable));
    else
      step.assertions = [...(step.assertions ?? []), ...asserts.map((mark) => this.#assertion(mark, response, played))];
    const confirms = asserts.flatMap((mark) => {
      if (this.#isEcho(mark, request, response)) return [];
      const writer = this.#writers.get(mark)!;
      const [subject, earlier = []] = [subjectOfRequest(writer.request), this.#read.get(mark)];
      this.#read.set(mark, [...earlier, subject]);
      // A text that the site has shown before proves nothing new, unless it comes back in another kind of item.
      const isOtherItem = writer === step && bodyOf(response).json !== undefined && !earlier.includes(subject);
      return earlier.length === 0 || isOtherItem ? [[writer, mark] as const] : [];
    });
    return { sends, shows, asserts, confirms: new Map(confirms.toReversed()) };
  }

  #isReliable(mark: Mark, { request }: DraftStep, played: readonly Response[]): boolean {
    const { marks, lessons } = this.#parts;
    const isFirst = !this.#read.has(mark);
    const isLikely = !this.#common.has(mark) && (isFirst || request.path.includes('${'));
    if (!lessons.isReplay) return isLikely;
    // A failed replay has not shown that the plan can do without an assertion.
    if (lessons.hasFailed === true && isLikely) return true;
    // Before the first response with the mark, the plan may have asked for the wrong item.
    const from = played.findIndex((each) => showsOwn(each, mark));
    if (from === -1 || !played.slice(from).every((each) => showsOwn(each, mark) || !each.marks?.has(mark.text)))
      return false;
    // Under load, other users push an item off the first page of a list. So a list counts only if nothing else has.
    const last = played.at(-1)!;
    const copies = marks.find(last.text()).filter((each) => each.mark === mark).length;
    return isFirst || copies < last.text().split(shownAs(last, mark)).length;
  }

  /** A search and a form that comes back show what they were sent, whether or not the site has stored it. */
  #isEcho(mark: Mark, request: Request, response: Response): boolean {
    const { marks } = this.#parts;
    if (mark.isTentative === true && this.#common.has(mark)) return true;
    if (!marks.sentBy(request).includes(mark) || (response.redirects?.length ?? 0) > 0) return false;
    const outsideInputs = response.text().replace(/<input\b[^<>]*|<textarea\b[^<]*/gi, '');
    return !changesSomething(request) || !marks.shownIn(outsideInputs).includes(mark);
  }

  /** Asserts only the mark if the site encodes or wraps the text before it. */
  #assertion(mark: Mark, recorded: Response, played: readonly Response[]): object {
    const [whole, alone] = [markedForm(mark), placeholder(mark.variable)];
    // An older text may be left only in a slug.
    const isPlain =
      !this.#read.has(mark) &&
      recorded.text().includes(mark.text) &&
      played.every((each) => !showsOwn(each, mark) || each.text().includes(whole.replace(alone, shownAs(each, mark))));
    return { type: 'bodyContains', text: isPlain ? whole : alone };
  }
}
