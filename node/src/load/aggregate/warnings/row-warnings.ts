import { clip } from '../../../lib/text/clip.ts';
import { formatCount } from '../../../lib/text/format-number.ts';
import type { Measurements } from '../../measure/measurements.ts';
import { maxDistinct, sentCount } from '../../measure/sent.ts';
import { nodesOf, hasNextRow } from '../../plan/flow.ts';
import type { FlowNode, Plan } from '../../plan/plan.ts';
import { isRandom, namesIn } from '../../syntax/expression-text.ts';
import { hasVariableMethod } from '../../syntax/values/methods.ts';
import type { RunReport } from '../../result/schema/report.ts';
import { readersOf, type SequenceUses, type Use, usesOf } from '../../validate/variable-uses.ts';
import { type DataUse, dataUsesOf } from '../build-sent.ts';
import type { ReportInput } from '../report-input.ts';
import { summaryOf } from '../report-summary.ts';
import { areTooFew } from './too-few.ts';
import { type Subject, type Warning, warning } from '../../plan/warning.ts';
import { mayBeCounted } from '../../validate/row-advice.ts';

/** Warns of test data whose rows were repeated while other rows stayed unused. */
export function rowWarnings(report: RunReport, input: ReportInput): readonly Warning[] {
  const plan = input.observedPlan;
  if (plan === undefined) return [];
  return dataUsesOf(plan, summaryOf(input).whole).flatMap((use) => [
    ...repeatedInLoop(use, plan, report, summaryOf(input).whole),
    ...(use.source.strategy === 'unique' ? [] : fewRows(use, plan)),
  ]);
}

const titleOf = ({ isSet, name }: DataUse): string => (isSet ? `the set "${clip(name)}"` : clip(name, 200));

/** A run that has used more than this share of the rows it could have used is varied enough. */
const enoughRows = 0.75;

function fewRows(use: DataUse, plan: Plan): readonly Warning[] {
  const { source, isSet, rows, users, iterations } = use;
  const hasCache = source.scenarios.some((at) =>
    plan.scenarios[at]!.steps.some(({ cacheMs }) => cacheMs !== undefined),
  );
  // Under a rate, users that return with a cached login keep their row of a file, but not their number.
  if (!isSet && hasCache && source.schedules.some(({ isClosed }) => !isClosed)) return [];
  const draws = source.isPerUser ? users : iterations;
  if (rows > enoughRows * Math.min(draws, source.rowCount)) return [];
  if (!areTooFew(rows, source.rowCount, draws, source.strategy === 'random')) return [];
  const who = source.isPerUser
    ? `${users > maxDistinct ? `over ${maxDistinct}` : users} users`
    : `${formatCount(iterations)} iterations`;
  const remedy = source.isPerUser
    ? 'write "strategy: unique" to give each user its own row'
    : `check whether only some iterations read their row${source.strategy === 'random' || mayBeCounted(source) ? '' : ', or write "strategy: random"'}`;
  // Each scenario goes through its `dataFile` independently.
  const subject: Subject = isSet ? `set:${use.name}` : `file:${use.name}#${plan.scenarios[source.scenarios[0]!]!.name}`;
  return [
    warning(
      'few_rows_used',
      subject,
      `${who} used only ${rows} of the ${formatCount(source.rowCount)} rows of ${titleOf(use)}; ${remedy}`,
      { usedRows: rows, rows: source.rowCount, iterations },
    ),
  ];
}

/** A row that is also read outside the loop, such as an account, is meant to last for the whole iteration. */
function repeatedInLoop(use: DataUse, plan: Plan, report: RunReport, measured: Measurements): readonly Warning[] {
  const { isPerUser, strategy, rowCount } = use.source;
  const isUnique = strategy === 'unique';
  if (isPerUser || (!isUnique && use.iterations > enoughRows * rowCount)) return [];
  return use.source.scenarios.flatMap((at) => {
    if (hasNextRow(plan.scenarios[at]!, use.source.id - plan.scenarios.length)) return [];
    const { name, steps, succeeded, failed, duringLoad } = report.scenarios[at]!;
    const iterations = Math.min(use.iterations, Math.max(succeeded + failed, duringLoad?.begun ?? 0));
    const rounds = steps.map(({ requests, retries }) => requests - (retries?.requests ?? 0));
    if (iterations === 0 || rounds.every((count) => count <= iterations)) return [];
    const uses = usesOf(plan, plan.scenarios[at]!);
    const readers = readersOf(use.variables, uses);
    if (!readers.every((reader) => isRepeatedAlike(reader, uses))) return [];
    const writes = (row: number): boolean => {
      const step = plan.scenarios[at]!.steps[row]!;
      if (step.kind !== 'request') return false;
      const { sent } = measured.scenarios[at]!.steps[row]!;
      return hasVariableMethod(step) ? sentCount(sent, 'submissions') > 0 : step.method !== 'GET';
    };
    const row = readers
      // Reading the same item again is ordinary, unless the plan has asked for unique rows.
      .flatMap(({ node }) => ('step' in node && (isUnique || writes(node.step)) ? [node.step] : []))
      .find((each) => rounds[each]! > iterations);
    if (row === undefined) return [];
    // Only one of several parallel branches may take rows.
    const hasBranches = readers.length > 1 && uses.all.some(({ node }) => node.type === 'parallel');
    const takesNextRow = use.isSet && !hasBranches && !mayBeCounted(use.source);
    return warning(
      'row_repeated_in_loop',
      `step:${name}/${steps[row]!.name}#${use.name}`,
      `"${steps[row]!.name}" of "${name}" ran ${formatCount(rounds[row]!)} times with only ${formatCount(iterations)} of the ${isUnique ? 'unique' : formatCount(rowCount)} rows of ${titleOf(use)}, ` +
        'because all rounds of a loop have the row of their iteration; ' +
        (takesNextRow
          ? `begin the loop's steps with "nextRow: ${clip(use.name)}"`
          : mayBeCounted(use.source)
            ? 'remove the loop to send each row once'
            : 'run more iterations instead of the loop'),
      { rounds: rounds[row]!, iterations, rows: rowCount },
    );
  });
}

const hasFreshValue = ({ placeholders, reads }: Use): boolean =>
  reads.some((name) => ['uuid', 'newUuid', 'timestamp'].includes(name)) ||
  placeholders.flatMap((each) => namesIn(each).calls).some((name) => isRandom(name) || name === 'now');

/**
 * A loop repeats the row on purpose if it polls, or if something else changes from round to round: the row of another
 * set, an element, a counter, a value from a response, or a random value.
 */
function isRepeatedAlike(reader: Use, uses: SequenceUses): boolean {
  const loops = uses.all
    .map(({ node }) => node)
    .filter((node) => (node.type === 'repeat' || node.type === 'forEach') && nodesOf(node.steps).includes(reader.node));
  if (hasFreshValue(reader) || nodesOf(loops).some(({ type }) => type === 'nextRow')) return false;
  const changing = uses.all
    .filter(({ node, isInLoop }) => isInLoop || node.type === 'forEach')
    .flatMap((use) =>
      use.writes.filter((name) => use.node.type !== 'set' || hasFreshValue(use) || use.reads.includes(name)),
    );
  const repeats = (loop: FlowNode): boolean => loop.type !== 'repeat' || (loop.until === null && loop.max > 1);
  return loops.some(repeats) && !readersOf(changing, uses).includes(reader);
}
