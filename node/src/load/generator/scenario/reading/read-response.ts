import { whyEvaluationFailed, withWorkLimit } from '../../../../lib/work-limit.ts';
import { readerKeys } from '../../../measure/readers.ts';
import { loadsResources } from '../../../plan/steps.ts';
import type { Step } from '../../../plan/plan.ts';
import { compileRecords, type Records, type RecordSink } from '../metrics/records.ts';
import { Extractor } from '../response/extractor.ts';
import { ResponseChecker } from '../response/response-checker.ts';
import type { ResponseView } from '../response/response-view.ts';
import { compileCondition, type Condition } from '../values/expressions.ts';
import type { Stopwatch } from './reading-cost.ts';
import { findResources, type FoundResources } from '../response/html/find-resources.ts';

/** The parts of a step that read its responses. */
export interface Readers {
  readonly checker: ResponseChecker;
  readonly extractor: Extractor;
  readonly records: Records | null;
  readonly repeat: { readonly until: Condition | null } | null;
  /** Null unless the step loads the resources of its page. */
  readonly resources: object | null;
}

/** What it takes to compile the readers of a step once more, such as on another thread. */
export interface ReaderSource {
  readonly step: Step;
  readonly until: string | null;
}

export const compileReaders = ({ step, until }: ReaderSource): Readers => ({
  checker: new ResponseChecker(step),
  extractor: new Extractor(step.extract),
  records: compileRecords(step),
  resources: loadsResources(step) ? step.resources : null,
  repeat: until === null ? null : { until: compileCondition(until, 'response') },
});

/** What follows from the status alone. Only `record` reads a response whose request is retried. */
type StatusOutcome = 'accepted' | 'failed' | 'retried';

/** What a response has shown, as plain data. Texts are not masked yet. */
export interface Checked {
  /** Whether `until` holds, or why it has no value. Null if it was not tested. */
  until: boolean | string | null;
  /** The positions of the assertions that fail. Null if the assertions were not checked. */
  failedAssertions: readonly number[] | null;
  /** How many extractions found nothing. Null if they did not run. */
  missing: number | null;
  /** Why the reading broke off. */
  problem: string | null;
  cut: 'cutBodies' | 'cutPages' | null;
  resources?: FoundResources;
}

/**
 * Reads a response, on the generator's event loop or on its reading thread. It changes only the variables of the view
 * and the sink, which a step needs only if it has `record`. Never throws.
 */
export function readResponse(
  readers: Readers,
  view: ResponseView,
  status: StatusOutcome,
  sink: RecordSink | null,
  watch: Stopwatch | null,
): Checked {
  const { records } = readers;
  const findings: Checked = { until: null, failedAssertions: null, missing: null, problem: null, cut: null };
  const earlier = records?.earlierValues(view.variables);
  try {
    if (status !== 'retried') withWorkLimit(() => check(readers, view, status === 'accepted', findings, watch));
  } catch (error) {
    findings.problem = whyEvaluationFailed(error);
  }
  if (records !== null) {
    watch?.begin(readerKeys.record);
    records.run(sink!, view.variables, view, earlier);
  }
  watch?.begin(null);
  findings.cut = view.hasReadCutBody ? 'cutBodies' : view.isPageCut ? 'cutPages' : null;
  return findings;
}

function check(
  { checker, extractor, repeat, resources }: Readers,
  view: ResponseView,
  isAccepted: boolean,
  findings: Checked,
  watch: Stopwatch | null,
): void {
  const { variables } = view;
  if (resources !== null && isAccepted) {
    watch?.begin(readerKeys.resources);
    findings.resources = findResources(view);
  }
  if (repeat !== null && repeat.until !== null) {
    // The condition and the next round may need the values, such as the cursor of a page.
    if (isAccepted) findings.missing = extractor.extract(view, variables, watch);
    watch?.begin(readerKeys.until);
    findings.until = repeat.until.test(variables, view) ?? variables.problem;
    if (findings.until !== true) return;
  }
  findings.failedAssertions = checker.failing(view, watch);
  if (isAccepted && findings.failedAssertions.length === 0)
    findings.missing ??= extractor.extract(view, variables, watch);
}
