import { errorCategories } from '../plan/statuses.ts';
import { failuresOf, maxExamples, slowestOf } from './examples.ts';
import {
  countsByNumber,
  exampleList,
  type FieldType,
  fineHistogram,
  optional,
  plainCount,
  sparseHistogram,
  times,
  timesByPhase,
} from './field-types.ts';
import { responseBins } from './response-bins.ts';
import { sentValues } from './sent.ts';
import { stepSplits } from './splits.ts';

interface Declaration {
  readonly storedAs: string;
  readonly type: FieldType<unknown>;
}

/** The measurements of a step that are stored only if they have values, in the order in which they are stored. */
const details = {
  /** Wait times of the requests that timed out, or were still open at the end of the run. */
  unanswered: { storedAs: 'unanswered', type: optional(times) },
  /** Wait times of the requests that have been open for more than a second. Only the timeline needs them. */
  longWaitsUs: { storedAs: 'longWaits', type: optional(sparseHistogram) },
  /** The timeouts that are no sign of a stall, because a feed was quiet or tutti had paused. They are still failures. */
  excusedTimeouts: { storedAs: 'excusedTimeouts', type: plainCount },
  /** Wait times of the requests that failed without a response, except timeouts and immediate failures. */
  broken: { storedAs: 'broken', type: optional(times) },
  /**
   * For each request that was abandoned when the graceful stop ran out, how long its iteration had taken. `requests`,
   * `failed` and `errors` count these requests as timeouts, but their iterations have not ended.
   */
  givenUpUs: { storedAs: 'givenUp', type: optional(fineHistogram) },
  /** The durations of the iterations that failed at this step. They are part of the scenario's `durationUs`. */
  failedIterationsUs: { storedAs: 'failedIterations', type: optional(fineHistogram) },
  /** How many requests were seen waiting longer than a threshold's limit. The key is that limit in microseconds. */
  overdue: { storedAs: 'overdue', type: optional(countsByNumber) },
  /** The phases of successful requests. */
  phasesUs: { storedAs: 'phases', type: timesByPhase },
  /** The phases of the failed requests that have a time. */
  failedPhasesUs: { storedAs: 'failedPhases', type: timesByPhase },
  /** The phase in which each request in `broken` broke off. Its completed phases are in `failedPhasesUs`. */
  brokenPhasesUs: { storedAs: 'brokenPhases', type: timesByPhase },
  examples: { storedAs: 'examples', type: exampleList(failuresOf, maxExamples * errorCategories.length) },
  slowest: { storedAs: 'slowest', type: exampleList(slowestOf, maxExamples) },
  sent: { storedAs: 'sent', type: optional(sentValues) },
  /** The processor time of reading responses, by `readerKeys`. It leaves out the responses that were cheap to read. */
  readingUs: { storedAs: 'reading', type: optional(countsByNumber) },
  /** Where the successful responses ended, and how large they were. */
  responseBins: { storedAs: 'bins', type: optional(responseBins) },
  /** The requests by the values of each split. */
  splits: { storedAs: 'splits', type: optional(stepSplits) },
} satisfies Record<string, Declaration>;

export type StepDetails = { [Name in keyof typeof details]: ReturnType<(typeof details)[Name]['type']['create']> };
/** A step as a loop over `stepDetails` sees it. */
export type AnyDetails = Record<keyof StepDetails, unknown>;

export const stepDetails = Object.entries<Declaration>(details).map(([name, declared]) => ({
  name: name as keyof StepDetails,
  ...declared,
}));
