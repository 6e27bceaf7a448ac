import { changesSomething } from '../http/request.ts';
import type { Response } from '../http/response.ts';
import type { Imported } from '../import-plan.ts';
import { type DraftStep, sentValuesOf, stepsOf } from '../plan/draft-plan.ts';
import type { Heard } from '../reader.ts';
import { shownAs, showsOwn } from '../values/marks.ts';
import type { ChangeGuard } from './change-guard.ts';
import { described, type Difference, differenceOf, type PlayedStep } from './difference.ts';
import { type GivenMark, marksIn, overwrittenText, writersFor } from './other-users.ts';

/** Runs one iteration of each scenario. Shortens the think times unless `keepsPace` is set. */
export type Play = (imported: Imported, keepsPace: boolean, watcher: Watcher) => Promise<void>;

export interface Watcher {
  /** Called before a step that opens no connection. Returns whether to go on without the step. */
  readonly skips?: (step: DraftStep, values: PlayedStep['values']) => boolean;
  /** Called after each step, until it returns false. */
  readonly onStep: (step: DraftStep, played: PlayedStep) => boolean;
}

export interface DifferingStep {
  readonly step: DraftStep;
  readonly difference: Difference;
  /** Whether all steps have responded as expected, but the iteration has not done its own work. */
  readonly isLate?: true;
  /** Whether the step has responded as expected, but the plan asserts too much of it. */
  readonly isOfPlan?: true;
}

export interface PlayResult {
  /** How many of the `total` steps got the expected response. */
  readonly same: number;
  readonly total: number;
  /** The first step that got another response. */
  readonly differing: DifferingStep | null;
}

/** What all attempts have seen. */
export interface Observations {
  readonly responses: Map<number, readonly Response[]>;
  readonly streams: Map<number, Heard>;
  /** The values of the variables in earlier attempts, each after its name. */
  readonly values: Set<string>;
  /** The responses that followed a skipped change. The next response of the same step replaces them. */
  readonly provisional: Set<Response>;
  /** The marks of the earlier attempts. */
  readonly givenMarks: GivenMark[];
}

type Visit = ReadonlyMap<DraftStep, PlayedStep>;

/** Runs a plan for several users at once, adds what they see to `seen`, and returns the worst result. */
export async function attempt(
  imported: Imported,
  run: (watcher: Watcher) => Promise<void>,
  users: number,
  seen: Observations,
  guard: ChangeGuard,
): Promise<PlayResult> {
  const steps = stepsOf(imported.scenarios);
  const recorded = steps.flatMap((step) => step.recorded?.responses ?? []);
  const failures: { readonly same: number; readonly differing: DifferingStep }[] = [];
  /** The variables of each user. */
  const variables = new Set<PlayedStep['values']>();
  const marksExcept = (own: PlayedStep['values'] | null): readonly GivenMark[] =>
    [...variables].flatMap((values) => (values === own ? [] : marksIn(values, imported.marks.all)));
  const visitOnce = async (): Promise<Visit> => {
    const visit = new Map<DraftStep, PlayedStep>();
    const skipped = new Set<DraftStep | undefined>();
    const fail = (differing: DifferingStep): void => void failures.push({ same: countOf(visit.keys()), differing });
    await run({
      skips(step, values) {
        variables.add(values);
        const difference = guard.objectionTo(step, values, skipped.size > 0);
        if (difference !== null) fail({ step, difference });
        // The attempt goes on to learn about later ids, but does not wait for the answer to a skipped step.
        const waits = step.message?.isSent === false || 'stream' in step.keys;
        const isInVain = step.isListening ? skipped.size > 0 : waits && skipped.has(steps[steps.indexOf(step) - 1]);
        if (difference === null && !isInVain) return false;
        skipped.add(step);
        guard.noteResponses(step, []);
        return true;
      },
      onStep(step, played) {
        const others = recorded.filter((each) => !step.recorded?.responses.includes(each));
        const compared = differenceOf(step, played, others) ?? lostResults(step, played, imported);
        const before = [...visit.values()].flatMap(({ responses }) => responses);
        const otherMarks = { concurrent: marksExcept(played.values), earlier: seen.givenMarks };
        // The plan asserts only what all observed responses have, so it must never learn from another user's item.
        const unexpected = overwrittenText(step, played.responses.at(-1), compared, before, otherMarks) ?? compared;
        if (unexpected?.isShared)
          guard.noteShared(writersFor(step, steps).filter((each) => ownIdsOf(each).length === 0));
        for (const response of skipped.size > 0 ? played.responses : []) seen.provisional.add(response);
        if (unexpected === null) observe(step, played, seen);
        const difference = unexpected ?? foreignItem(step, played, imported);
        guard.noteResponses(step, played.responses);
        guard.noteSent(step, played, difference !== unexpected);
        // A row that the plan cannot find is explained by the mark that the list lacks.
        const unread = played.failure?.kind === 'unbuilt' ? unreadMark(visit, imported) : null;
        if (unread !== null) {
          const details = [`an id is missing, because in "${unread.step.name}" ${unread.difference.details[0]!}`];
          fail({ step, difference: { ...unread.difference, details } });
        } else if (difference !== null) fail({ step, difference });
        else if (played.failure !== null)
          fail({ step, difference: described(played.failure.reason, null), isOfPlan: true });
        else visit.set(step, played);
        return difference === null && played.failure === null;
      },
    });
    return visit;
  };
  const visits = await Promise.all(Array.from({ length: users }, visitOnce));
  const late = visits.map((visit) => unreadMark(visit, imported)).find(Boolean) ?? sharedItem(visits, seen);
  for (const visit of visits)
    for (const pair of [...visit.values()].at(-1)?.values ?? []) seen.values.add(pair.join(' '));
  seen.givenMarks.push(...marksExcept(null));
  const worst = failures.find(({ differing }) => differing.difference.isShared) ?? failures[0];
  return {
    total: countOf(steps),
    ...(worst ?? { same: countOf(visits[0]!.keys()) - (late ? 1 : 0), differing: late }),
  };
}

const countOf = (steps: Iterable<DraftStep>): number => [...steps].filter(({ isListening }) => !isListening).length;

function observe({ recorded }: DraftStep, played: PlayedStep, { responses, streams, provisional }: Observations): void {
  const own = recorded?.responses ?? [];
  if (played.heard !== undefined) streams.set(own[0]!.number, played.heard);
  // If the number of redirects differs, only the final responses correspond.
  const lastPair = played.responses.length > 0 && own.length > 0 ? [-1] : [];
  for (const at of own.length === played.responses.length ? own.keys() : lastPair) {
    const { number } = own.at(at)!;
    const earlier = responses.get(number)?.filter((each) => !provisional.has(each)) ?? [];
    responses.set(number, [...earlier, played.responses.at(at)!]);
  }
}

/** A page repeats a new name as often with a mark as without. Fewer repeats mean that a search has lost its hits. */
function lostResults(
  { recorded, request }: DraftStep,
  { responses }: PlayedStep,
  { marks }: Imported,
): Difference | null {
  const response = responses.at(-1);
  if (recorded === undefined || response === undefined || changesSomething(request)) return null;
  const lost = recorded.sends.find((mark) => {
    if (!mark.isTentative || !mark.isOn || recorded.shows.includes(mark)) return false;
    const before = marks.find(recorded.responses.at(-1)!.text()).filter((each) => each.mark === mark);
    return response.text().split(shownAs(response, mark)).length <= before.length;
  });
  return lost === undefined
    ? null
    : described(`it no longer finds "${lost.text}"`, 'the text names something that exists', [lost]);
}

/** Finds a typed text that the recording saw again, and that no step of the iteration did. */
function unreadMark(visit: Visit, { marks }: Imported): DifferingStep | null {
  for (const mark of marks.all.filter(({ isFree, isOn }) => isFree || isOn)) {
    const showing = [...visit].filter(([step]) => step.recorded?.shows.includes(mark));
    // A site may repeat a text without storing it, so a later read counts for more.
    const later = showing.filter(([step]) => !step.recorded!.sends.includes(mark));
    const readers = later.length > 0 ? later : showing;
    const isShown = (response: Response): boolean =>
      mark.isOn ? showsOwn(response, mark) : marks.shownIn(response.text()).includes(mark);
    if (readers.length === 0 || readers.some(([, { responses }]) => responses.some(isShown))) continue;
    const detail = `the response lacks the text "${mark.text}" that this iteration has sent`;
    return { step: readers[0]![0], difference: described(detail, null, [mark]), isLate: true };
  }
  return null;
}

const hasDoubt = (step: DraftStep): boolean => sentValuesOf(step).some(({ isDoubtful }) => isDoubtful);

/** Lists the variables of a request that hold the id of something that the iteration has created. */
const ownIdsOf = (step: DraftStep): readonly string[] =>
  sentValuesOf(step).flatMap(({ isNewId, differs, variable }) => (isNewId && differs ? variable! : []));

/** Detects a step that gets a typed text only as another user wrote it. Later steps would change that user's item. */
function foreignItem(step: DraftStep, { responses }: PlayedStep, { marks }: Imported): Difference | null {
  const { request, recorded } = step;
  // A redirect, or a read without an id, may end at a list of everybody's items.
  if (recorded === undefined || responses.length !== 1 || !(changesSomething(request) || hasDoubt(step))) return null;
  const foreign = marks
    .shownIn(responses[0]!.text())
    .find(
      (mark) =>
        mark.isOn && recorded.shows.includes(mark) && !recorded.sends.includes(mark) && !showsOwn(responses[0]!, mark),
    );
  // If the request has only its own ids, the site may have cut off the mark.
  const mayBeCut = ownIdsOf(step).length > 0 && !hasDoubt(step);
  const cause = mayBeCut
    ? null
    : 'the users share one item, because the import has not found the id of their own in a response';
  return foreign === undefined
    ? null
    : described(`it gets the "${foreign.text}" of the recording or of another user`, cause, mayBeCut ? [foreign] : []);
}

/** Finds a change for which two users have taken the same new id. */
function sharedItem([one, other]: readonly Visit[], seen: Observations): DifferingStep | null {
  for (const [step, { values }] of one!) {
    if (!changesSomething(step.request)) continue;
    const ownIds = ownIdsOf(step);
    const shared = ownIds.filter((name) => values.has(name) && values.get(name) === other?.get(step)?.values.get(name));
    const name = shared.find((each) => !seen.values.has(`${each} ${values.get(each)!}`));
    // Two items with different ids may well have the same version or time.
    if (name === undefined || (shared.length < ownIds.length && !hasDoubt(step))) continue;
    const cause = hasDoubt(step)
      ? 'the plan cannot tell which row of a list is its own. Record a journey that gives the item a name'
      : 'the site gives both users the same item. If it belongs to the account, give each user an account';
    return {
      step,
      difference: described(`two users change the same item, because they get the same ${name}`, cause),
      isLate: true,
    };
  }
  return null;
}
