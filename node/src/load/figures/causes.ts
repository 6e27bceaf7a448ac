import { groupBy } from '../../lib/collections.ts';
import { sumBy } from '../../lib/sum.ts';
import { clip } from '../../lib/text/clip.ts';
import { withDetail } from '../../lib/text/with-detail.ts';
import { formatCounted } from '../../lib/text/format-number.ts';
import type { ErrorCategory } from '../measure/measurements.ts';
import { findingsOf } from '../result/findings.ts';
import type { RunReport, StepReport } from '../result/schema/report.ts';
import { type NamedStep, stepsOf } from './steps.ts';
import { type Evidence, evidenceOf, statusOfExample } from './evidence.ts';
import { givenUpMeaning, errorsByCount, failingStatuses, meaningFor } from './errors.ts';

/** The failures of one step that have the same status, the same failed assertion, or else the same category. */
export interface Cause extends Pick<Evidence, 'detail' | 'example'> {
  readonly step: NamedStep;
  readonly category: ErrorCategory;
  readonly count: number;
  readonly status?: string;
  /** Equal for the same cause in different steps. */
  readonly id: string;
  /** These count as timeouts, but the run ended before their timeout did. */
  readonly isGivenUp?: true;
  /** Such as "status 409" or "a timeout". */
  readonly name: string;
}

export const categoryNames: Readonly<Record<ErrorCategory, string>> = {
  dns_error: 'an unresolved host name',
  connect_error: 'a failure to connect',
  tls_error: 'a TLS error',
  timeout_error: 'a timeout',
  reset_error: 'a closed connection',
  protocol_error: 'a protocol error',
  client_error: 'a client error',
  server_error: 'a server error',
  assertion_failed: 'a failed assertion',
  template_error: 'a missing or unusable value',
  local_error: 'a problem on the load generator',
  auth_error: 'a missing token',
  code_error: "an error in the plan's code",
};

/** Lists the causes of a run's failures, the most frequent first. Their texts may contain what users wrote. */
export const causesOf = (report: RunReport): readonly Cause[] =>
  stepsOf(report)
    .flatMap((step) => errorsByCount(step.errors).flatMap(([category, count]) => causesIn(step, category, count)))
    .sort((one, other) => other.count - one.count);

export function causesIn(step: NamedStep, category: ErrorCategory, count: number): readonly Cause[] {
  const interrupted = category === 'reset_error' ? interruptedIn(step) : null;
  const statuses = failingStatuses(step, category);
  const examples = (step.examples ?? []).filter(({ error }) => error === category);
  const { assertion, ...evidence } = evidenceOf(step, category, examples, true);
  const general = {
    step,
    category,
    count,
    id: [category, interrupted, assertion?.expected].filter(Boolean).join(' '),
    name: interrupted === null ? nameOf(category) : `an interrupted ${interrupted}`,
    ...evidence,
  };
  const givenUp = category === 'timeout_error' ? (step.givenUp ?? 0) : 0;
  let left = count - givenUp;
  const byStatus = statuses.map(([status, responses]): Cause => {
    const own = Math.min(left, responses);
    left -= own;
    const ofStatus = examples.filter((each) => statusOfExample(each) === status);
    const { detail, example } = evidenceOf(step, category, ofStatus, statuses.length === 1);
    return { ...general, count: own, status, id: status, name: `status ${status}`, detail, example };
  });
  const atEnd: Cause = {
    ...general,
    count: givenUp,
    isGivenUp: true,
    id: 'givenUp',
    name: 'a wait cut off by the end of the run',
    detail: '',
    example: undefined,
  };
  return [...byStatus, { ...general, count: left }, atEnd].filter((cause) => cause.count > 0);
}

/** Describes a cause for a list of failures. */
export function causeText({ step, category, status, isGivenUp, name, detail }: Cause): string {
  if (status !== undefined) return detail === '' ? name : `${name}: ${detail}`;
  return isGivenUp ? givenUpMeaning : detail || meaningFor({ ...step, givenUp: 0 }, category) || name;
}

/** A call, a conversation and a stream, also that of a request over HTTP/2, can end while their connection stays open. */
function interruptedIn({ kind, stream, httpVersions }: StepReport): 'call' | 'conversation' | 'stream' | null {
  if (kind === 'grpc') return 'call';
  if (kind === 'send' || kind === 'receive') return 'conversation';
  return kind === 'stream' || stream !== undefined || httpVersions?.['2'] ? 'stream' : null;
}

/** A later release may know further categories. */
const nameOf = (category: ErrorCategory): string =>
  Object.hasOwn(categoryNames, category) ? categoryNames[category] : category;

/** Keeps a headline short, however long an assertion is. */
const maxDetailLength = 100;

interface MainCause {
  /** Equal for the same cause in the same steps. */
  readonly id: string;
  /** The cause, its step and its `detail`, as in "status 409 in step Comment". */
  readonly text: string;
  readonly detail: string;
  /** Whether all failures have this cause. */
  readonly isOnly: boolean;
  /** Whether a sentence about the target names the cause, so that no other sentence should. */
  readonly isTold: boolean;
}

/** Returns the most frequent cause of a run's failures, or null if nothing failed. `isCounted` selects the failures. */
export function mainCause(
  report: RunReport,
  isCounted = ({ step }: Cause): boolean => step.measured !== false,
): MainCause | null {
  // A cause that is spread over many steps can outweigh the most frequent cause of a single step.
  const causes = causesOf(report);
  const measured = causes.filter(isCounted);
  const groups = groupBy(measured, ({ id }) => id);
  const total = (group: readonly Cause[]): number => sumBy(group, ({ count }) => count);
  const [[first, ...others] = []] = [...groups.values()].sort((one, other) => total(other) - total(one));
  if (first === undefined) return null;
  const more = others.length === 0 ? '' : ` and ${formatCounted(others.length, 'other step')}`;
  const place = stepsOf(report).length > 1 ? ` in step ${first.step.title}${more}` : '';
  const detail = clip(first.detail, maxDetailLength);
  return {
    id: [first.id, ...[first, ...others].map(({ step }) => step.title)].join('\n'),
    text: withDetail(first.name + place, detail),
    detail,
    isOnly: groups.size === 1,
    isTold: isTold(first, causes, report),
  };
}

function isTold(cause: Cause, all: readonly Cause[], report: RunReport): boolean {
  const told = findingsOf(report, 'target').filter(({ figures }) => 'failedShare' in figures);
  if (Number(cause.status) > 0) return told.some(({ figures }) => figures['status'] === Number(cause.status));
  // A finding has no figure for any other cause, so it is known to mean this one only if there is no second.
  const others = all.filter(({ id, status, isGivenUp }) => id !== cause.id && !(Number(status) > 0) && !isGivenUp);
  return !cause.isGivenUp && others.length === 0 && told.some(({ figures }) => !('status' in figures));
}
