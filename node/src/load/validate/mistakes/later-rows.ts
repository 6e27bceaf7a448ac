import { clip } from '../../../lib/text/clip.ts';
import { loginWords } from '../../generator/scenario/users/logins.ts';
import { rowsPerIteration } from '../../plan/steps.ts';
import { columnVariables } from '../../plan/flow.ts';
import type { Plan } from '../../plan/plan.ts';
import { predecessorsOf, scheduleOf } from '../../plan/schedules.ts';
import { sampleText, scanTemplate } from '../../syntax/template.ts';
import { isOpenEnded } from '../../schedule/choose-scenario.ts';
import { type RowSource, rowSourcesOf } from '../../schedule/row-sources.ts';
import { readersOf, type SequenceUses } from '../variable-uses.ts';
import type { Mistake } from '../../plan/mistake.ts';
import { usersOf, iterationsOf } from '../row-shortages.ts';

/** Finds a load that creates something for each of its rows, while a later load looks for it with other rows. */
export function laterRowMistakes(plan: Plan, uses: readonly SequenceUses[]): readonly Mistake[] {
  const { files, sets } = rowSourcesOf(plan);
  return [...files, ...sets].flatMap((source, id) =>
    source?.id === id && source.schedules.length > 1 && source.strategy !== 'random'
      ? otherRows(plan, source, uses)
      : [],
  );
}

function otherRows(plan: Plan, source: RowSource, uses: readonly SequenceUses[]): readonly Mistake[] {
  const position = source.id - plan.scenarios.length;
  const set = plan.sets?.[position];
  const table = plan.tables![(set ?? plan.scenarios[source.id]!.data!).table]!;
  // What the setup has found exists already.
  if (table.from !== undefined) return [];
  const columns = set ? [...columnVariables(plan, [position])] : table.columns;
  const takers = source.scenarios.map((at) => {
    const own = uses.find(({ sequence }) => sequence === plan.scenarios[at])!;
    return { at, name: own.sequence.name, requests: requestsWith(columns, own) };
  });
  return takers.flatMap((later) => {
    const creators = takers.filter(
      ({ at, requests }) => endsBefore(plan, at, later.at) && createsFor(requests, later.requests),
    );
    if (
      creators.length === 0 ||
      mayUseAllRows(
        plan,
        source,
        creators.map(({ at }) => at),
      )
    )
      return [];
    const [title, remedy] = set
      ? [`the set "${clip(set.name)}"`, 'give it a second set with the same data']
      : [clip(table.name, 200), 'replace each "dataFile" with a set of its own under "data"'];
    return {
      sequence: plan.scenarios[later.at],
      keys: ['load'],
      message: `"${later.name}" runs after "${creators[0]!.name}", but does not get the same rows of ${title}, because loads divide the rows; ${remedy}, or with the rows that it should get`,
    };
  });
}

/** These words mark a POST that creates nothing for its row. */
const readingWords = /search|query|token|session|log[-_ ]?out/i;
const signUpWords = /regist(?:er|ration)|sign[-_ ]?up|\/(?:user|account|customer|member)s?$/i;

interface RowRequest {
  /** Has `*` for each variable. */
  readonly path: string;
  /** The path without an id at its end. */
  readonly collection: string;
  readonly mayCreate: boolean;
  readonly isSignUp: boolean;
}

const requestsWith = (columns: readonly string[], uses: SequenceUses): readonly RowRequest[] =>
  readersOf(columns, uses).flatMap(({ step }) => {
    if (step?.kind !== 'request') return [];
    const path = sampleText(scanTemplate(step.path).parts, '*').split('?', 1)[0]!;
    const collection = path.replace(/(?:\/\*)?\/?$/, '');
    const words = `${step.name} ${collection}`;
    const mayCreate = /^(?:POST|PUT)$/.test(step.method) && !loginWords.test(words) && !readingWords.test(words);
    return { path, collection, mayCreate, isSignUp: mayCreate && signUpWords.test(words) };
  });

/** A POST alone proves nothing: it may as well use up its row, such as a voucher, or put a product into a cart. */
function createsFor(earlier: readonly RowRequest[], later: readonly RowRequest[]): boolean {
  const writes = earlier.filter(({ mayCreate }) => mayCreate);
  // A load that creates the same things again, as after a warm-up, needs other rows.
  const isRepeated = ({ path, isSignUp }: RowRequest): boolean =>
    later.some((each) => each.mayCreate && (each.path === path || (isSignUp && each.isSignUp)));
  const isNeeded = ({ collection, isSignUp }: RowRequest): boolean =>
    isSignUp || later.some((each) => each.collection === collection || each.path.startsWith(`${collection}/*`));
  return writes.some(isNeeded) && !writes.some(isRepeated);
}

function endsBefore(plan: Plan, earlier: number, later: number): boolean {
  const [first, second] = [scheduleOf(plan, earlier), scheduleOf(plan, later)];
  return first.endMs <= second.startMs || predecessorsOf(plan, second).some(({ index }) => index === first.index);
}

/** A later load starts over once the rows are used up, unless they are unique. */
function mayUseAllRows(
  plan: Plan,
  { id, strategy, isPerUser, rowCount }: RowSource,
  takers: readonly number[],
): boolean {
  if (strategy === 'unique') return false;
  const loads = takers.map((at) => scheduleOf(plan, at));
  if (isPerUser && loads.every(({ isClosed }) => isClosed)) return usersOf(plan, takers) >= rowCount;
  const rowsEach = (at: number): number => rowsPerIteration(plan, plan.scenarios[at]!, id - plan.scenarios.length).most;
  return (
    loads.some((each) => isOpenEnded(each) || each.load.countedTable !== undefined) ||
    iterationsOf(plan, takers, rowsEach) >= rowCount
  );
}
