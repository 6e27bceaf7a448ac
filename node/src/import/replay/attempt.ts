import { changesSomething } from '../http/request.ts';
import type { Response } from '../http/response.ts';
import type { Imported } from '../import-plan.ts';
import { type DraftStep, stepsOf } from '../plan/draft-plan.ts';
import type { Heard } from '../reader.ts';
import { type Mark, shownAs, showsOwn } from '../values/marks.ts';
import { type Difference, differenceOf, type PlayedStep } from './difference.ts';

/**
 * Runs one iteration of each scenario, and calls `onStep` after each step until it returns false. Shortens the think
 * times unless `keepsPace` is set.
 */
export type Play = (
  imported: Imported,
  keepsPace: boolean,
  onStep: (step: DraftStep, played: PlayedStep) => boolean,
) => Promise<void>;

export interface Finding {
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
  readonly differing: Finding | null;
}

/** What all attempts have seen. */
export interface Observations {
  readonly responses: Map<number, readonly Response[]>;
  readonly streams: Map<number, Heard>;
  /** The values of the variables in earlier attempts, each after its name. */
  readonly values: Set<string>;
}

type Visit = ReadonlyMap<DraftStep, PlayedStep>;

/** Runs a plan for several users at once, adds what they see to `seen`, and returns the worst result. */
export async function attempt(
  imported: Imported,
  run: (onStep: Parameters<Play>[2]) => Promise<void>,
  users: number,
  seen: Observations,
): Promise<PlayResult> {
  const steps = stepsOf(imported.scenarios);
  const recorded = steps.flatMap((step) => step.recorded?.responses ?? []);
  const failures: { readonly same: number; readonly differing: Finding }[] = [];
  const visitOnce = async (): Promise<Visit> => {
    const visit = new Map<DraftStep, PlayedStep>();
    await run((step, played) => {
      const others = recorded.filter((each) => !step.recorded?.responses.includes(each));
      const unexpected = differenceOf(step, played, others) ?? lostResults(step, played, imported);
      if (unexpected === null) observe(step, played, seen);
      const difference = unexpected ?? foreignItem(step, played, imported);
      if (difference === null && played.failure === null) {
        visit.set(step, played);
        const next = recordedItem(steps[steps.indexOf(step) + 1]);
        if (next !== null) failures.push({ same: countOf(visit.keys()), differing: next });
        return next === null;
      }
      const cause = 'the plan asserts something that has changed since the recording';
      const differing: Finding =
        difference !== null
          ? { step, difference }
          : { step, difference: described(played.failure!.reason, cause), isOfPlan: true };
      // A row that the plan cannot find is explained by the mark that the list lacks.
      const unread = played.failure?.kind === 'unbuilt' ? unreadMark(visit, imported) : null;
      failures.push({
        same: countOf(visit.keys()),
        differing:
          unread === null
            ? differing
            : {
                step,
                difference: {
                  ...unread.difference,
                  details: [`an id is missing, because in "${unread.step.name}" ${unread.difference.details[0]!}`],
                },
              },
      });
      return false;
    });
    return visit;
  };
  const visits = await Promise.all(Array.from({ length: users }, visitOnce));
  const late = visits.map((visit) => unreadMark(visit, imported)).find(Boolean) ?? sharedItem(visits, seen);
  for (const visit of visits)
    for (const pair of [...visit.values()].at(-1)?.values ?? []) seen.values.add(pair.join(' '));
  return {
    total: countOf(steps),
    ...(failures[0] ?? { same: countOf(visits[0]!.keys()) - (late ? 1 : 0), differing: late }),
  };
}

const countOf = (steps: Iterable<DraftStep>): number => [...steps].filter(({ isListening }) => !isListening).length;

function observe({ recorded }: DraftStep, played: PlayedStep, { responses, streams }: Observations): void {
  const own = recorded?.responses ?? [];
  if (played.heard !== undefined) streams.set(own[0]!.number, played.heard);
  // If the number of redirects differs, only the final responses correspond.
  const lastPair = played.responses.length > 0 && own.length > 0 ? [-1] : [];
  for (const at of own.length === played.responses.length ? own.keys() : lastPair) {
    const { number } = own.at(at)!;
    responses.set(number, [...(responses.get(number) ?? []), played.responses.at(at)!]);
  }
}

const described = (detail: string, cause: string, suspects?: readonly Mark[]): Difference => ({
  details: [detail],
  cause,
  isRefusedLogin: false,
  status: null,
  ...(suspects && { suspects }),
});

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
function unreadMark(visit: Visit, { marks }: Imported): Finding | null {
  for (const mark of marks.all.filter(({ isFree, isOn }) => isFree || isOn)) {
    const showing = [...visit].filter(([step]) => step.recorded?.shows.includes(mark));
    // A site may repeat a text without storing it, so a later read counts for more.
    const later = showing.filter(([step]) => !step.recorded!.sends.includes(mark));
    const readers = later.length > 0 ? later : showing;
    const isShown = (response: Response): boolean =>
      mark.isOn ? showsOwn(response, mark) : marks.shownIn(response.text()).includes(mark);
    if (readers.length === 0 || readers.some(([, { responses }]) => responses.some(isShown))) continue;
    const detail = `the response lacks the text "${mark.text}" that this iteration has sent`;
    const cause = 'the site has not stored the text, or the step reads another item';
    return { step: readers[0]![0], difference: described(detail, cause, [mark]), isLate: true };
  }
  return null;
}

/** Detects a step that gets a typed text only as another user wrote it. Later steps would change that user's item. */
function foreignItem(
  { request, recorded }: DraftStep,
  { responses }: PlayedStep,
  { marks }: Imported,
): Difference | null {
  // A redirect, or a read without an id, may end at a list of everybody's items.
  if (recorded === undefined || responses.length !== 1 || !(changesSomething(request) || recorded.doubtfulIds.size > 0))
    return null;
  const foreign = marks
    .shownIn(responses[0]!.text())
    .find(
      (mark) =>
        mark.isOn && recorded.shows.includes(mark) && !recorded.sends.includes(mark) && !showsOwn(responses[0]!, mark),
    );
  // If the request has only its own ids, the site may have cut off the mark.
  const mayBeCut = recorded.ownIds.size > 0 && recorded.doubtfulIds.size === 0;
  const cause = 'the request has an id that the import cannot find in a response';
  return foreign === undefined
    ? null
    : described(`it gets the "${foreign.text}" of the recording or of another user`, cause, mayBeCut ? [foreign] : []);
}

/** Detects a change that still has the id of an item that the recording has created, so that it is not sent. */
function recordedItem(step: DraftStep | undefined): Finding | null {
  const [text] = step?.recorded?.recordedItems ?? [];
  if (step === undefined || text === undefined || !changesSomething(step.request)) return null;
  const cause =
    'the list does not show the mark of that text, so users cannot find their own rows. Record a shorter text';
  return { step, difference: described(`it would change the recorded "${text}"`, cause) };
}

/** Finds a change for which two users have taken the same new id. */
function sharedItem([one, other]: readonly Visit[], seen: Observations): Finding | null {
  for (const [step, { values }] of one!) {
    if (step.recorded === undefined || !changesSomething(step.request)) continue;
    const { ownIds, doubtfulIds } = step.recorded;
    const shared = [...ownIds].filter(
      (name) => values.has(name) && values.get(name) === other?.get(step)?.values.get(name),
    );
    const name = shared.find((each) => !seen.values.has(`${each} ${values.get(each)!}`));
    // Two items with different ids may well have the same version or time.
    if (name === undefined || (shared.length < ownIds.size && doubtfulIds.size === 0)) continue;
    const cause =
      'the plan takes the newest row of a list, or the item belongs to the account. Record a journey that gives the item a name, or give each user an account';
    return {
      step,
      difference: described(`two users change the same item, because they get the same ${name}`, cause),
      isLate: true,
    };
  }
  return null;
}
