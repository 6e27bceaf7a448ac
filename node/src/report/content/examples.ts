import type { RequestExample, RunReport } from '../../load/result/schema/report.ts';
import { formatRunTime } from '../../lib/text/format-number.ts';
import { stepsOf } from '../../load/result/steps.ts';
import { formatBound } from '../../load/result/times.ts';

/** Describes single requests. Their texts come from the target, so the caller must escape them. */

export interface StepExample extends RequestExample {
  readonly step: string;
}

/** Returns the examples of failed requests, starting with the steps that failed most often. */
export const failedExamples = (report: RunReport): readonly StepExample[] =>
  stepsOf(report)
    .toSorted((one, other) => other.failed - one.failed)
    .flatMap(({ title, examples = [] }) => examples.map((example) => ({ ...example, step: title })));

/** Returns the slowest requests of the steps, the slowest first. */
export const slowestRequests = (report: RunReport, count: number): readonly StepExample[] =>
  stepsOf(report)
    .flatMap(({ title, slowest = [] }) => slowest.map((example) => ({ ...example, step: title })))
    .sort((one, other) => other.ms - one.ms)
    .slice(0, count);

export const exampleTime = ({ ms, unanswered }: RequestExample): string => formatBound(ms, unanswered);

/** Returns, for example, "status 500, server_error" or "timeout_error". */
export function exampleResult({ grpcStatus, error, ...example }: RequestExample): string {
  const status = grpcStatus ?? example.status;
  const parts = [...(status === undefined ? [] : [`status ${status}`]), ...(error === undefined ? [] : [error])];
  // A step that receives a message on an open connection has no status.
  return parts.join(', ') || (example.unanswered ? 'unanswered' : 'answered');
}

/** Returns, for example, "status 500, server_error after 12.0 ms (at 3.2 s, node a)". */
export function exampleText(example: RequestExample): string {
  const { atMs, node, traceId } = example;
  const trace = traceId === undefined ? '' : `, trace ${traceId}`;
  return `${exampleResult(example)} after ${exampleTime(example)} (at ${formatRunTime(atMs)}, node ${node}${trace})`;
}

const bodyNotes = {
  withheld: 'Bodies are left out, because they may hold personal data. config.showBodies adds them.',
  terminal: 'Bodies appear only here. config.showBodies adds them to reports.',
  shown: 'The plan has config.showBodies, so this report holds the start of real responses.',
} as const;

/** Returns a note on whether the report contains response bodies, or null if no failed request got a response. */
export function bodiesNote(report: RunReport): string | null {
  const { bodies } = report.run;
  const hasResponses = failedExamples(report).some(({ status }) => status !== undefined);
  return bodies === undefined || !hasResponses ? null : bodyNotes[bodies];
}
