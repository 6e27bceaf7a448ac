import { clip } from '../../../lib/text/clip.ts';
import { formatCount } from '../../../lib/text/format-number.ts';
import { maxDistinct } from '../../measure/sent.ts';
import { nodesOf } from '../../plan/flow.ts';
import type { FlowNode, Plan } from '../../plan/plan.ts';
import type { RunReport } from '../../result/schema/report.ts';
import { type SequenceUses, type Use, usesOf } from '../../validate/warnings/variable-uses.ts';
import { type DataUse, dataUsesOf } from '../build-sent.ts';
import type { ReportInput } from '../report-input.ts';
import { summaryOf } from '../report-summary.ts';
import { areTooFew } from './too-few.ts';

/** Warns of test data whose rows were repeated while other rows stayed unused. */
export function rowWarnings(report: RunReport, input: ReportInput): readonly string[] {
  const plan = input.observedPlan;
  if (plan === undefined) return [];
  return dataUsesOf(plan, summaryOf(input).whole).flatMap((use) =>
    use.source.strategy === 'unique' ? repeatedInLoop(use, plan, report) : fewRows(use, plan),
  );
}

const titleOf = ({ isSet, name }: DataUse): string => (isSet ? `the set "${clip(name)}"` : clip(name, 200));

/** A run that has used more than this share of the rows it could have used is varied enough. */
const enoughRows = 0.75;

function fewRows(use: DataUse, plan: Plan): readonly string[] {
  const { source, isSet, rows, users, iterations } = use;
  // A warning about the plan has already named the cause.
  if (isSet && plan.warnings?.some((warning) => warning.includes(titleOf(use)))) return [];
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
    : 'check whether only some iterations read their row, or write "strategy: random"';
  return [`${who} used only ${rows} of the ${formatCount(source.rowCount)} rows of ${titleOf(use)}; ${remedy}`];
}

/** A row that is also read outside the loop, such as an account, is meant to last for the whole iteration. */
function repeatedInLoop(use: DataUse, plan: Plan, report: RunReport): readonly string[] {
  if (use.source.isPerUser) return [];
  return use.source.scenarios.flatMap((at) => {
    const { name, steps, succeeded, failed, duringLoad } = report.scenarios[at]!;
    const iterations = Math.min(use.iterations, Math.max(succeeded + failed, duringLoad?.begun ?? 0));
    const rounds = steps.map(({ requests, retries }) => requests - (retries?.requests ?? 0));
    if (iterations === 0 || rounds.every((count) => count <= iterations)) return [];
    const uses = usesOf(plan, plan.scenarios[at]!);
    const readers = uses.all.filter(({ reads }) => reads.some((each) => use.variables.includes(each)));
    if (!readers.every((reader) => isRepeatedAlike(reader, uses))) return [];
    const row = readers
      .flatMap(({ node }) => ('step' in node ? [node.step] : []))
      .find((each) => rounds[each]! > iterations);
    if (row === undefined) return [];
    return (
      `"${steps[row]!.name}" of "${name}" ran ${formatCount(rounds[row]!)} times with only ${formatCount(iterations)} of the unique rows of ${titleOf(use)}, ` +
      'because all rounds of a loop have the row of their iteration; run more iterations instead of the loop'
    );
  });
}

/** A loop that polls, or a step that combines the row with each element of a list, repeats the row on purpose. */
function isRepeatedAlike({ node, reads }: Use, { all }: SequenceUses): boolean {
  const repeatsAlike = (loop: FlowNode): boolean =>
    loop.type === 'repeat' ? loop.until === null && loop.max > 1 : loop.type === 'forEach' && !reads.includes(loop.as);
  return all.some(({ node: loop }) => loop !== node && repeatsAlike(loop) && nodesOf([loop]).includes(node));
}
