import { randomUUID } from 'node:crypto';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { deferred } from '../../../lib/async/deferred.ts';
import { orNull } from '../../../lib/or-null.ts';
import { loadDecoder } from '../../../lib/text/decode-text.ts';
import { checkWork, withWorkLimit } from '../../../lib/work-limit.ts';
import type { Plan } from '../../plan/plan.ts';
import { systemLoop, type EventLoop } from '../event-loop.ts';
import { KeptResponse } from '../http/kept-response.ts';
import type { ResponseCopy } from '../response.ts';
import type { RecordSink } from '../scenario/metrics/records.ts';
import type { BackgroundReader } from '../scenario/reading/background-reader.ts';
import { compileReaders, readResponse, type Readers } from '../scenario/reading/read-response.ts';
import { Stopwatch } from '../scenario/reading/reading-cost.ts';
import { ResponseView, type RequestChain } from '../scenario/response/response-view.ts';
import { Variables } from '../scenario/values/variables.ts';
import { madeUpResponses } from './documents.ts';
import { exercisesOf, hasWholeResponse, matchingExercise, readerKinds, type Exercise } from './exercises.ts';
import type { WarmUpNeeds } from './needs.ts';

/** Tens of milliseconds. A reader that needs more for a made-up document is left out, so that it cannot delay the start. */
const maxWorkUnits = 1_000_000;

const sink: RecordSink = { record: () => undefined, fail: () => undefined };
const chain: RequestChain = {
  lastRequest: { origin: { id: 'http://warm-up' }, path: '/' },
  receivedCookies: [],
  cookie: () => null,
};

type Thread = Pick<BackgroundReader, 'prepare' | 'read'>;

interface Reading {
  readonly exercise: Exercise;
  readonly response: ResponseCopy;
  readonly isForThread: boolean;
}

/**
 * Runs copies of the plan's extractions and assertions on made-up documents, until `untilMs` at the latest. Only the real
 * responses will show which thread reads them, and V8 compiles for each thread separately, so costly readers run on both.
 */
export async function warmUpReaders(
  plan: Plan,
  needs: WarmUpNeeds,
  thread: Thread | null,
  untilMs: number,
  loop: EventLoop = systemLoop,
): Promise<void> {
  const variables = madeUpVariables();
  const readHere = localReader(variables, loop);
  const hasTime = (): boolean => loop.nowMs() < untilMs;
  let onThread = Promise.resolve();
  for (const reading of readingsOf(plan, needs)) {
    if (!hasTime()) return;
    // Pages and XML may come in any charset, and loading the decoder for the first one would delay other requests.
    if (readerKinds[reading.exercise.kind].format !== 'json') loadDecoder();
    if (readHere(reading) && reading.isForThread && thread !== null)
      // The thread gets one document at a time, so that no queue is left when the time is up.
      onThread = onThread.then(() => (hasTime() ? readOn(thread, reading, variables) : undefined));
    await nextTurn();
  }
  const timeout = deferred<undefined>();
  const cancel = loop.at(untilMs, () => timeout.resolve(undefined));
  await Promise.race([onThread, timeout.promise]).finally(cancel);
}

/** The kinds of readers take turns, so that each gets its part of the time. */
function readingsOf(plan: Plan, needs: WarmUpNeeds): readonly Reading[] {
  const exercises = plan.scenarios.flatMap(exercisesOf);
  const readings = [...new Set(exercises.map(({ kind }) => kind))].flatMap((kind) => {
    const { format, isCostly } = readerKinds[kind];
    const length = isCostly ? needs.costlyReadings : needs.cheapReadings;
    if (length === 0) return [];
    const own = exercises.filter((each) => each.kind === kind);
    const isForThread = isCostly && needs.hasRoomForThread && own.some(({ step }) => hasWholeResponse(step));
    const matching = matchingExercise(kind);
    const responses = madeUpResponses(format);
    return Array.from({ length }, (_, turn) => ({
      turn,
      exercise: turn % 2 === 0 ? own[(turn / 2) % own.length]! : matching,
      response: responses[turn % responses.length]!,
      isForThread,
    }));
  });
  return readings.sort((one, other) => one.turn - other.turn);
}

/** Every variable is 1, which fits into a selector, a path and a pattern, in quotes or not. */
function madeUpVariables(): Variables {
  const variables = new Variables({ unixMs: Date.now, uuid: randomUUID });
  variables.listener = { onRead: (name) => variables.set(name, '1', true) };
  return variables;
}

/** Returns a function that reads on this thread, and says whether the reader has stayed within `maxWorkUnits`. */
function localReader(variables: Variables, loop: EventLoop): (reading: Reading) => boolean {
  const compiled = new Map<Exercise, Readers | 'tooCostly'>();
  return ({ exercise, response }) => {
    const readers = compiled.get(exercise) ?? compileReaders(exercise);
    if (readers === 'tooCostly') return false;
    const read = (): void => {
      const view = new ResponseView(KeptResponse.from(response), 0.5, variables, chain);
      readResponse(readers, view, 'accepted', sink, new Stopwatch(loop));
      checkWork('the warm-up');
    };
    const isAffordable = orNull(() => withWorkLimit(read, maxWorkUnits)) !== null;
    compiled.set(exercise, isAffordable ? readers : 'tooCostly');
    return isAffordable;
  };
}

function readOn(thread: Thread, { exercise: source, response }: Reading, variables: Variables): Promise<void> {
  return new Promise((resolve) => {
    // The thread takes an urgent job even while it starts.
    if (!thread.prepare(Infinity)) return resolve();
    const onRead = (): void => resolve();
    // No scenario has this number, so no load waits for the job.
    thread.read({
      source,
      response,
      responseMs: 0.5,
      followsExtraction: false,
      chain,
      variables,
      sink,
      scenario: -1,
      expectedUs: () => 0,
      onRead,
    });
  });
}
