import { sumBy } from '../../lib/sum.ts';
import { stepsOf } from '../../load/figures/steps.ts';
import { type Cause, causesOf, causeText } from '../../load/figures/causes.ts';
import { wordsOf } from '../../load/measure/kinds/kinds.ts';
import type { RequestExample, RunReport, StepReport } from '../../load/result/schema/report.ts';
import {
  bodiesNote,
  exampleReason,
  exampleText,
  sentTime,
  slowestRequests,
  whichRequest,
} from '../content/examples.ts';
import { formatCount, formatCounted } from '../../lib/text/format-number.ts';
import type { Detail } from './detail.ts';
import { losses } from '../content/problems.ts';
import { clip } from './width.ts';
import { type Colors, wrap, type TextLines } from './layout.ts';
import { notableSteps, statusesText } from '../content/figures.ts';

/** The sections of the text report that say what went wrong in each step, and which requests were the slowest. */

/** A plan may have hundreds of steps, and a step a hundred assertions. The JSON result lists them all. */
const maxSteps = 10;
const maxAssertions = 5;

/** Lists the most frequent causes of failures with their steps, and the problems that often lead to failures. */
export function whatFailed(report: RunReport, colors: Colors, width: number, detail: Detail): TextLines {
  const causes = causesOf(report);
  const shown = causes.slice(0, detail.causes);
  const bodies = shown.map(bodyOf);
  const entries = [
    ...shown.map((cause, at) => ({
      count: cause.count,
      text: `${cause.step.title}: ${causeText(cause)} (${cause.category})`,
      example:
        at < detail.bodies && bodies[at] !== '' && bodies.indexOf(bodies[at]!) === at
          ? [bodies[at]!, ...sentLines(cause.example!)]
          : [],
    })),
    ...(detail.hasLosses ? losses(report) : []).map(({ what, count, meaning }) => ({
      count,
      text: `${what}: ${meaning}`,
      example: [],
    })),
  ];
  if (entries.length === 0) return [];
  const countWidth = Math.max(...entries.map(({ count }) => formatCount(count).length));
  const indent = ' '.repeat(countWidth + 4);
  const fit = (line: string): TextLines => (detail.wrapsCauses ? wrap(line, width, indent) : [clip(line, width)]);
  const lines = entries.flatMap(({ count, text, example }) => [
    ...fit(`  ${formatCount(count).padStart(countWidth)}  ${text}`),
    ...example.map((line) => colors.dim(clip(indent + line, width))),
  ]);
  const rest = sumBy(causes.slice(detail.causes), ({ count }) => count);
  const more = rest === 0 ? [] : [`  and ${formatCounted(rest, 'more failure')}, in other steps or with other causes`];
  return [colors.bold('what failed'), ...lines, ...more];
}

/** Returns the start of a response that failed with this cause, or an empty text. */
const bodyOf = ({ step, example }: Cause): string => (example?.body ? `${bodyLabelOf(step)}: ${example.body}` : '');

/** Says when the request was sent, and which one it was. The examples of earlier releases do not know. */
function sentLines(example: RequestExample): TextLines {
  if (example.sentAt === undefined) return [];
  return [[`sent ${sentTime(example)} UTC`, whichRequest(example)].filter((part) => part !== '').join(': ')];
}

const requestLines = (example: RequestExample): TextLines => [
  ...sentLines(example),
  ...(example.url === undefined ? [] : [`address: ${example.url}`]),
];

const bodyLabelOf = (step: StepReport): string => (wordsOf(step).awaited === 'response' ? 'body' : 'message');

/** Lists the steps that failed, with their statuses, failed assertions and examples. */
export function failuresByStep(report: RunReport, colors: Colors, width: number): TextLines {
  const failing = stepsOf(report).filter(({ failed, assertions }) => failed > 0 || assertions.failures !== undefined);
  if (failing.length === 0) return [];
  const lines = notableSteps(failing, maxSteps).flatMap((step) => [
    ...wrap(`  step ${step.title}: ${formatCount(step.failed)} failed`, width, '      '),
    ...[...statusLines(step), ...reasonLines(step, report), ...assertionLines(step)].flatMap((line) =>
      wrap(`    ${line}`, width, '      '),
    ),
    ...exampleLines(step).flatMap((line) => wrap(`    ${line}`, width, '        ')),
  ]);
  const note = bodiesNote(report);
  const more = failing.length - maxSteps;
  return [
    colors.bold('failures by step'),
    ...lines,
    ...(more > 0 ? [`  and ${formatCounted(more, 'more step')} (see the JSON result)`] : []),
    ...(note === null ? [] : wrap(note, width, '').map(colors.dim)),
  ];
}

const statusLines = ({ statuses }: StepReport): TextLines =>
  Object.keys(statuses).length === 0 ? [] : [`statuses: ${statusesText(statuses)}`];

/** The section "errors" gives only one reason for each cause. This adds the reasons of a step that differ from it. */
const reasonLines = ({ errorReasons }: StepReport, { totals }: RunReport): TextLines =>
  (['template_error', 'auth_error', 'code_error', 'assertion_failed'] as const).flatMap((error) => {
    const reason = errorReasons?.[error];
    return reason === undefined || reason === totals.errorReasons?.[error] ? [] : [`${error}: ${reason}`];
  });

/** Lists the failed assertions of a step, the most frequent first, each with an example of the value that was found. */
export function assertionLines({ assertions: { failures = [] } }: StepReport, most = maxAssertions): TextLines {
  const lines = failures
    .toSorted((one, other) => other.failed - one.failed)
    .slice(0, most)
    .map(
      ({ number, expected, failed, example }) =>
        `assertion ${number} failed ${formatCounted(failed, 'time')}: ${expected}; found, for example, ${example}`,
    );
  const more = failures.length - lines.length;
  return more > 0 ? [...lines, `${formatCounted(more, 'more assertion')} failed`] : lines;
}

/** Lists the examples of a step's failures. It omits a body that equals the body of the previous example. */
export function exampleLines(step: StepReport): TextLines {
  const { examples = [] } = step;
  const words = wordsOf(step);
  const label = bodyLabelOf(step);
  return examples.flatMap((example, at) => {
    const { body = '' } = example;
    const isNew = body !== '' && body !== examples[at - 1]?.body;
    const reason = exampleReason(example);
    const details = [
      ...requestLines(example),
      ...(reason === '' ? [] : [`reason: ${reason}`]),
      ...(isNew ? [`${label}: ${body}`] : []),
    ];
    return [`example: ${exampleText(example, words)}`, ...details.map((line) => `  ${line}`)];
  });
}

const maxSlowest = 5;

export function slowest(report: RunReport, colors: Colors, width: number): TextLines {
  const lines = slowestRequests(report, maxSlowest).flatMap((each) => [
    ...wrap(`  step ${each.step}: ${exampleText(each, each.words)}`, width, '    '),
    ...requestLines(each).flatMap((line) => wrap(`    ${line}`, width, '      ')),
    // A terminal cannot open an address that is broken into lines.
    ...(each.link === null ? [] : [`    ${each.link}`]),
  ]);
  return lines.length === 0 ? [] : [colors.bold('slowest requests'), ...lines];
}
