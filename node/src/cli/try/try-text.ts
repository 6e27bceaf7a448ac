import { isUtf8 } from 'node:buffer';
import { visibleText } from '../../lib/escape/terminal.ts';
import { sum } from '../../lib/sum.ts';
import { clip } from '../../lib/text/clip.ts';
import { withStatuses } from '../../load/figures/errors.ts';
import { addressWords } from '../../load/figures/names.ts';
import type { StepWords } from '../../load/measure/kinds/kind.ts';
import { reportedKind, wordsOfKind } from '../../load/measure/kinds/kinds.ts';
import { phases } from '../../load/measure/phases.ts';
import { defaultStepName } from '../../load/plan/steps.ts';
import type { Scenario } from '../../load/plan/plan.ts';
import type { TrafficMask } from '../../load/secrets/traffic-mask.ts';
import type {
  Decision,
  ExtractedValue,
  ReceivedResponse,
  RecordedValue,
  SentRequest,
  TranscriptEntry,
  TriedStep,
  Variables,
} from '../../load/trial.ts';
import { paddingOf, widthOf } from '../../report/text/width.ts';
import { formatBytes, formatCount, formatCounted, formatMs } from '../../lib/text/format-number.ts';
import type { Colors } from '../../report/text/layout.ts';
import { phaseBar, phaseGlyphs } from '../../report/text/phase-bars.ts';
import { phaseNames } from '../../report/content/phases.ts';

/** With `--verbose`, a response that explains a problem is shown at length. */
const shownCharacters = { brief: 1_000, atLength: 100_000 };
/** This much more text is masked than shown, because a secret may cross the end of the shown part. */
const maskedCharacters = 64 * 1024;

const maxValueLength = { verbose: 200, brief: 40 };

const shownValue = (name: string, value: string, mask: TrafficMask, length = maxValueLength.verbose): string =>
  clip(mask.value(name, value.slice(0, maskedCharacters)), length);

const indented = (lines: readonly string[]): string[] =>
  lines.map((line) => `   ${line.split('\t').map(visibleText).join('\t')}`.trimEnd());

const wordsOfStep = ({ steps }: Scenario, row: number): StepWords =>
  wordsOfKind(reportedKind(steps[row] ?? { kind: 'request' }));

/** Returns whether a step could not extract or record a value. That does not fail the step, but its response says why. */
export const lacksValue = ({ extracted, recorded = [] }: TriedStep): boolean =>
  extracted.some(({ value }) => value === null) || recorded.some(({ value }) => typeof value === 'string');

const hasProblem = (step: TriedStep): boolean => step.failure !== null || lacksValue(step);

/** Describes a step of `tutti try`: its requests and responses, the values that were extracted, and what failed. */
export const describeStep = (
  step: TriedStep,
  scenario: Scenario,
  mask: TrafficMask,
  colors: Colors,
): readonly string[] => [
  colors.bold(visibleText(`${step.row + 1}. ${mask.text(step.name)}`)),
  ...describeTraffic(step, mask, hasProblem(step) ? shownCharacters.atLength : shownCharacters.brief),
  ...indented([...endOf(step), ...describePhases(step)]),
  ...indented(step.extracted.map((each) => extractedText(each, mask, maxValueLength.verbose))),
  ...describeSplits(step),
  ...describeMetrics(step, colors),
  ...indented(describeFailure(step, scenario, mask)).map(colors.red),
  '',
];

/** A longer name pushes the rest of its line to the right, so that the other lines stay short. */
const maxNameWidth = 60;

/** Returns one line with the step's status, time and extracted values. Adds the request and response if the step failed. */
export function summarizeStep(
  step: TriedStep,
  scenario: Scenario,
  mask: TrafficMask,
  colors: Colors,
): readonly string[] {
  const { row, exchanges, status, ms, failure } = step;
  const { steps } = scenario;
  const name = visibleText(mask.text(step.name));
  const nameWidth = Math.min(maxNameWidth, Math.max(...steps.map((each) => widthOf(each.name))));
  const redirects = exchanges.slice(0, -1).flatMap(({ request, response }, at) => {
    const { method } = exchanges[at + 1]!.request;
    return response ? [response.status, ...(method === request.method ? [] : [method])] : [];
  });
  // A stream or a call that stays open has a response, but no status yet in its measurements.
  const last =
    status ?? exchanges.at(-1)?.response?.status ?? (failure ? 'failed' : wordsOfStep(scenario, row).succeeded);
  const result = [...redirects, last].join(' → ');
  const [first] = exchanges;
  const written = steps.slice(0, row + 1).filter(({ kind }) => kind !== 'resources');
  const isUnnamed = step.name === defaultStepName(written, 'steps');
  const showsUrl = first !== undefined && (isUnnamed || steps[row]!.kind === 'resources');
  const parts = [
    `${String(row + 1).padStart(String(steps.length).length)}. ${name}${paddingOf(name, nameWidth)}`,
    colors[failure ? 'red' : 'green'](result),
    (ms === undefined ? '' : formatMs(ms)).padStart(7),
    ...(showsUrl ? [colors.dim(clip(`${first.request.method} ${mask.sent(first.request.url)}`, 100))] : []),
    ...endOf(step),
    ...step.extracted.map((each) => {
      const text = visibleText(extractedText(each, mask, maxValueLength.brief));
      return each.value === null ? colors.yellow(text) : text;
    }),
  ];
  const line = parts.join('  ').trimEnd();
  const lines = [line, ...describeSplits(step), ...describeMetrics(step, colors)];
  if (failure === null) return lines;
  return [...lines, ...describeTraffic(step, mask), ...indented(describeFailure(step, scenario, mask)).map(colors.red)];
}

/** Names the page that has answered, if redirects led to another one than the step asked for. */
function endOf({ bins: [bin] = [] }: TriedStep): readonly string[] {
  const address = bin?.[7];
  return address ? [`ended at ${visibleText(addressWords(address))}`] : [];
}

/** Describes what a step sent and received. */
export function describeTraffic(step: TriedStep, mask: TrafficMask, length = shownCharacters.brief): readonly string[] {
  const entries = (direction: TranscriptEntry['direction']): readonly string[] =>
    step.transcript.flatMap((entry) => (entry.direction === direction ? describeEntry(entry, mask, length) : []));
  // A step that sends messages has no redirects, so its messages are listed only once.
  const exchanges = step.exchanges.flatMap(({ request, response }) => [
    ...describeRequest(request, mask),
    ...entries('sent'),
    ...(response === null ? [] : describeResponse(response, mask, length)),
  ]);
  const lines = [...(step.exchanges.length === 0 ? entries('sent') : exchanges), ...entries('received')];
  const isCut = lines.some((line) => line.startsWith(`< ${cutNoteStart(shownCharacters.brief)}`));
  return indented(isCut && hasProblem(step) ? [...lines, 'Add --verbose to see more of the response.'] : lines);
}

function recordedText({ name, type, value }: RecordedValue): string {
  if (typeof value === 'string') return `${name} not recorded: ${value}`;
  const isFlag = type === 'share' && Number.isInteger(value);
  return `${name}: ${type === 'time' ? formatMs(value) : isFlag ? value === 1 : value}`;
}

/** Returns one line with the recorded values, and one for each value that could not be recorded. */
function describeMetrics({ recorded = [] }: TriedStep, colors: Colors): readonly string[] {
  const texts = (kind: string): string[] => recorded.filter(({ value }) => typeof value === kind).map(recordedText);
  const values = texts('number').join(', ');
  return [...indented(values === '' ? [] : [values]), ...indented(texts('string')).map(colors.yellow)];
}

function describeSplits({ splits }: TriedStep): readonly string[] {
  const values = splits?.map(([name, value]) => (value === null ? `${name} has no value` : `${name} = ${value}`));
  return indented(values === undefined ? [] : [`splits: ${values.join(', ')}`]);
}

function extractedText(extracted: ExtractedValue, mask: TrafficMask, length: number): string {
  const { name, value, problem = 'not found in the response' } = extracted;
  return value === null ? `${name}: ${mask.text(problem)}` : `${name} = ${shownValue(name, value, mask, length)}`;
}

function describeFailure(step: TriedStep, scenario: Scenario, mask: TrafficMask): readonly string[] {
  const { category, reason } = step.failure ?? { category: null, reason: null };
  const meanings = wordsOfStep(scenario, step.row).errors;
  const statuses = step.status === undefined ? [] : [step.status];
  const failure =
    category === null ? [] : [`FAILED: ${category}: ${reason ?? withStatuses(meanings[category], statuses)}`];
  const assertions = step.failedAssertions.map(
    (failed) => `FAILED: assertion ${failed.number}: ${mask.text(failed.expected)}; found ${failed.found}`,
  );
  // The assertions say more than their category.
  return category === 'assertion_failed' && reason === null ? assertions : [...failure, ...assertions];
}

/** Describes a reply, a heartbeat or an early end, which may happen during any step or think time. */
export const describeAutomatic = (entry: TranscriptEntry, mask: TrafficMask): readonly string[] => [
  ...describeEntry(entry, mask).map((line) => `   ${visibleText(line)}`),
  '',
];

/** Describes what the flow did between two steps. */
export function describeDecision(
  decision: Decision,
  scenario: Scenario,
  variables: Variables,
  mask: TrafficMask,
  colors: Colors,
): string {
  const valueOf = (name: string): string => {
    const { text, isSecret = false } = variables.lookUp(name)!;
    return `${name} = ${shownValue(isSecret ? 'secret' : name, text, mask)}`;
  };
  const words = visibleText(wordsOf(decision, scenario, valueOf, mask));
  if (decision.type === 'flow') return colors.dim(words);
  const line = `- ${words}`;
  return decision.type === 'failed' ? colors.red(line) : line;
}

function wordsOf(decision: Decision, scenario: Scenario, valueOf: (name: string) => string, mask: TrafficMask): string {
  switch (decision.type) {
    case 'flow':
      return `${decision.key === 'flow' ? 'steps' : decision.key}:`;
    case 'row':
      return `${decision.row === 0 ? 'first row' : `row ${decision.row + 1}`} of ${decision.set}: ${decision.names.map(valueOf).join(', ')}`;
    case 'thinkTime':
      return `think for ${formatMs(decision.ms)}`;
    case 'set':
      return `set ${decision.names.map(valueOf).join(', ')}`;
    case 'recorded':
      return recordedText(decision.recorded);
    case 'effect':
      return decision.words;
    case 'resources': {
      const { requests, cached, skippedHosts } = decision;
      const hosts = clip(mask.text([...new Set(skippedHosts)].join(', ')), 300);
      return [
        `resources: ${formatCounted(requests, 'request')}, ${formatCount(cached)} cached`,
        ...(hosts === ''
          ? []
          : [`${formatCount(skippedHosts.length)} skipped, because resources.hosts lacks ${hosts}`]),
      ].join('; ');
    }
    case 'call':
      return `call ${decision.function}${decision.as === undefined ? '' : `: ${valueOf(decision.as)}`}`;
    case 'if':
      return `if ${mask.text(decision.source)}: ${decision.holds}`;
    case 'forEach': {
      const { source, rounds, isCut } = decision;
      return `forEach in ${mask.text(source)}: ${formatCounted(rounds, 'element')}${isCut ? '; the rest exceed max and are skipped' : ''}`;
    }
    case 'element':
      return `element ${decision.round} of ${decision.of}: ${valueOf(decision.name)}`;
    case 'round': {
      const { round, max, until } = decision;
      if (until === null) return `round ${round} of ${max} ended`;
      return `round ${round} of at most ${max}, until ${mask.text(until.source)}: ${until.holds}`;
    }
    case 'retry':
      return `retry ${decision.retry} of ${decision.of}, after ${formatMs(decision.waitMs)}`;
    case 'parallel':
      return `${decision.branches} in parallel`;
    case 'group':
      return `${mask.text(scenario.groups![decision.group]!.name)} ${decision.hasFailed ? 'failed after' : 'took'} ${formatMs(decision.ms)}`;
    case 'continued':
      return `step ${decision.row + 1} failed; the iteration continues (onFailure: continue)`;
    case 'failed': {
      const { row, category, reason, isAfterInnerSteps } = decision.failure;
      const place = isAfterInnerSteps ? ` in step ${row + 1} (${mask.text(scenario.steps[row]!.name)})` : '';
      return `FAILED${place}: ${category}: ${mask.text(reason) || wordsOfStep(scenario, row).errors[category]}`;
    }
  }
}

function describeEntry(entry: TranscriptEntry, mask: TrafficMask, length?: number): readonly string[] {
  const { direction, title, headers = [], body = '' } = entry;
  const maskBody = (text: string): string => (direction === 'sent' ? mask.sent(text) : mask.text(text));
  const bodyLines = body === '' ? [] : describeBody(body, Buffer.byteLength(body), maskBody, length);
  const lines = [mask.text(title), ...headers.map((line) => mask.header(line)), ...bodyLines];
  return lines.map((line) => `${direction === 'sent' ? '>' : '<'} ${line}`);
}

const barWidth = 40;

function describePhases({ phases: times = {} }: TriedStep): readonly string[] {
  const totalMs = sum(Object.values(times));
  if (totalMs === 0) return [];
  const parts = phases.flatMap((phase) =>
    times[phase] === undefined ? [] : [`${phaseGlyphs[phase]} ${phaseNames[phase]} ${formatMs(times[phase])}`],
  );
  return [`${phaseBar((phase) => times[phase] ?? 0, barWidth / totalMs)} ${formatMs(totalMs)}`, parts.join('  ')];
}

function describeRequest({ method, url, headers, body, streamedBytes }: SentRequest, mask: TrafficMask): string[] {
  const text = isUtf8(body) ? body.toString('utf8') : null;
  return [
    `${method} ${mask.sent(url)}`,
    ...headers.map((line) => mask.header(line)),
    ...(streamedBytes === undefined ? [] : ['', `(${formatBytes(streamedBytes)}, streamed from disk)`]),
    ...(body.length === 0 ? [] : ['', ...describeBody(text, body.length, (each) => mask.sent(each))]),
  ].map((line) => `> ${line}`);
}

function describeResponse(
  { status, httpVersion, ms, headers, body, bodyProblem }: ReceivedResponse,
  mask: TrafficMask,
  length: number,
): string[] {
  const text = body.includes('\ufffd') || body.includes('\0') ? null : body;
  return [
    `${status} in ${formatMs(ms)}${httpVersion === 2 ? ', over HTTP/2' : ''}`,
    ...headers.map((line) => mask.header(line)),
    ...(bodyProblem === null ? [] : [`(${mask.text(bodyProblem)})`]),
    ...(body === '' ? [] : ['', ...describeBody(text, Buffer.byteLength(body), (each) => mask.text(each), length)]),
  ].map((line) => `< ${line}`);
}

const cutNoteStart = (length: number): string => `(the first ${formatCount(length)} of `;

function describeBody(
  text: string | null,
  bytes: number,
  mask: (text: string) => string,
  length = shownCharacters.brief,
): readonly string[] {
  if (text === null) return [`(${formatBytes(bytes)} of binary data)`];
  const masked = mask(text.slice(0, length + maskedCharacters));
  const lines = masked.slice(0, length).split(/\r?\n/);
  if (masked.length <= length) return lines;
  return [...lines, `${cutNoteStart(length)}${formatCount(text.length)} characters)`];
}
