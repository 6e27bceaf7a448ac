import { measuredSteps, type NamedStep, stepsOf } from '../../load/figures/steps.ts';
import { formatBound } from '../../load/figures/times.ts';
import type { StepWords } from '../../load/measure/kinds/kind.ts';
import { wordsOf } from '../../load/measure/kinds/kinds.ts';
import type { RequestExample, RunReport } from '../../load/result/schema/report.ts';
import { clockTime } from '../../lib/text/format-number.ts';

/** Describes single requests. Their texts come from the target, so the caller must escape them. */

export interface StepExample extends RequestExample {
  readonly step: string;
  readonly words: StepWords;
  readonly link: string | null;
}

/** Returns the address of a request's trace, or null. A saved result may come from anywhere, so it is checked again. */
export function traceLink({ traceId = '' }: RequestExample, { run: { traceUrl = '' } }: RunReport): string | null {
  const url = traceUrl.replaceAll('${traceId}', () => traceId);
  return /^[\da-f]{32}$/.test(traceId) && /^https?:/i.test(url) && URL.canParse(url) ? new URL(url).href : null;
}

const examplesOf = (
  report: RunReport,
  step: NamedStep,
  examples: readonly RequestExample[] = [],
): readonly StepExample[] =>
  examples.map((example) => ({ ...example, step: step.title, words: wordsOf(step), link: traceLink(example, report) }));

/** Returns the examples of failed requests, starting with the steps that failed most often. */
export const failedExamples = (report: RunReport): readonly StepExample[] =>
  stepsOf(report)
    .toSorted((one, other) => other.failed - one.failed)
    .flatMap((step) => examplesOf(report, step, step.examples));

/** Returns the slowest requests of the steps, the slowest first. */
export const slowestRequests = (report: RunReport, count: number): readonly StepExample[] =>
  measuredSteps(report)
    .flatMap((step) => examplesOf(report, step, step.slowest))
    .sort((one, other) => other.ms - one.ms)
    .slice(0, count);

export const exampleTime = ({ ms, unanswered }: RequestExample): string => formatBound(ms, unanswered);

/** Returns, for example, "status 500, server_error", "timeout_error" or "received". */
export function exampleResult({ grpcStatus, error, ...example }: RequestExample, words: StepWords): string {
  const status = grpcStatus ?? example.status;
  const parts = [...(status === undefined ? [] : [`status ${status}`]), ...(error === undefined ? [] : [error])];
  return parts.join(', ') || (example.unanswered ? 'still waiting' : words.succeeded);
}

/** Returns, for example, "status 500, server_error after 12.0 ms (at 3.2 s, node a)". */
export function exampleText(example: RequestExample, words: StepWords): string {
  const { atMs, node, traceId } = example;
  const trace = traceId === undefined ? '' : `, trace ${traceId}`;
  return `${exampleResult(example, words)} after ${exampleTime(example)} (at ${clockTime(atMs)}, node ${node}${trace})`;
}

/** Returns, for example, "2027-01-08 21:26:34.120". */
export const sentTime = ({ sentAt = '' }: RequestExample): string => sentAt.replace('T', ' ').replace('Z', '');

/** Says which request it was, as in "GET /items/${item.id}, row 7 of item, instance b". Empty for earlier releases. */
export function whichRequest({ request, rows = [], splits = [] }: RequestExample): string {
  const values = [
    ...rows.map(({ name, row }) => `row ${row} of ${name}`),
    ...splits.map(({ name, value }) => `${name} ${value}`),
  ];
  return [...(request === undefined ? [] : [request]), ...values].join(', ');
}

/** Returns why this very request has failed, or an empty text. */
export const exampleReason = ({ reason, assertions = [] }: RequestExample): string =>
  reason ?? assertions.map(({ number, found }) => `assertion ${number} found ${found}`).join('; ');

const bodyNotes = {
  withheld: 'Bodies are left out, because they may hold personal data. config.showBodies adds them.',
  terminal: 'Bodies appear only here. config.showBodies adds them to reports.',
  shown: 'The plan has config.showBodies, so this report holds the start of real responses.',
} as const;

/** Returns a note on whether the report contains response bodies, or null if no failed step got a response or a message. */
export function bodiesNote(report: RunReport): string | null {
  const { bodies } = report.run;
  const hasResponses = failedExamples(report).some(
    ({ status, grpcStatus, body, error }) =>
      (status ?? grpcStatus ?? body) !== undefined || error === 'assertion_failed',
  );
  return bodies === undefined || !hasResponses ? null : bodyNotes[bodies];
}
