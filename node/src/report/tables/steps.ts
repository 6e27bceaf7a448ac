import { groupsOf, type NamedStep, stepsOf } from '../../load/figures/steps.ts';
import { requestRateOf } from '../../load/result/rates.ts';
import type { GroupReport, RunReport, ScenarioReport } from '../../load/result/schema/report.ts';
import { type RequestRow, requestsOfRegion, requestsOfRun } from './requests.ts';
import { formatCount, formatCounted, formatRate } from '../../lib/text/format-number.ts';
import { briefOf } from '../kinds/kinds.ts';
import type { Scope } from '../limits.ts';

/** The rows of the one table of steps, which the HTML report and the live page share. */

export interface StepRow extends RequestRow {
  /** Consists of a letter and digits, and stays the same throughout a run. */
  readonly id: string;
  readonly kind: 'step' | 'group' | 'scenario' | 'region' | 'total';
  /** Unlike `title`, this never includes the scenario. */
  readonly name: string;
  /** The ids of the scenario and the groups around this row, the outermost first. */
  readonly parents: readonly string[];
  /** Whether the rows that follow belong to this row, and fold into it. */
  readonly hasChildren?: boolean;
  /** The position of a step among all steps of the plan, or of a region among the regions. */
  readonly position?: number;
  readonly step?: NamedStep;
}

/**
 * Lists the steps in the order of the plan, each below its groups, and then their total. Scenarios have rows only if
 * there are several. A result that does not say which steps a group holds lists the group after the scenario's steps.
 */
export function stepRows(report: RunReport): readonly StepRow[] {
  const steps = stepsOf(report);
  const groups = groupsOf(report).map((group, position) => ({ ...group, id: `g${position}` }));
  let [stepCount, groupCount] = [0, 0];
  const rows = report.scenarios.flatMap((scenario, index) => {
    const firstPosition = stepCount;
    const ownSteps = steps.slice(stepCount, (stepCount += scenario.steps.length));
    const ownGroups = groups.slice(groupCount, (groupCount += scenario.groups?.length ?? 0));
    const head = report.scenarios.length > 1 ? [scenarioRow(scenario, `c${index}`)] : [];
    const outer = head.map(({ id }) => id);
    const nested = ownSteps.flatMap((step, at): readonly StepRow[] => {
      const around = ownGroups.filter(({ firstStep = Infinity, lastStep = -1 }) => firstStep <= at && at <= lastStep);
      const parents = [...outer, ...around.map(({ id }) => id)];
      const position = firstPosition + at;
      return [
        ...around.flatMap((group, depth) =>
          group.firstStep === at ? [groupRow(group, parents.slice(0, outer.length + depth), true)] : [],
        ),
        { ...step, id: `s${position}`, kind: 'step', parents, position, step },
      ];
    });
    const placed = new Set(nested.map(({ id }) => id));
    const others = ownGroups.filter(({ id }) => !placed.has(id)).map((group) => groupRow(group, outer, false));
    return [...head, ...nested, ...others];
  });
  const total = { ...requestsOfRun(report), timeline: report.timeline, name: 'All steps', title: 'All steps' };
  return steps.length > 1 ? [...rows, { ...total, id: 't0', kind: 'total', parents: [] }] : rows;
}

type Passes = Omit<GroupReport, 'firstStep' | 'lastStep'>;

const passesOf = ({ name, succeeded, failed, duration, duringLoad }: Passes): RequestRow & Pick<StepRow, 'name'> => ({
  name,
  title: name,
  countsPasses: true,
  requests: succeeded + failed,
  failed,
  response: duration,
  ...(duringLoad && { duringLoad }),
});

export const scenarioLabel = ({ name, measured }: Pick<ScenarioReport, 'name' | 'measured'>): string =>
  measured === false ? `${name} (not in totals)` : name;

function scenarioRow(scenario: ScenarioReport, id: string): StepRow {
  return {
    ...passesOf({ ...scenario, name: scenarioLabel(scenario) }),
    id,
    kind: 'scenario',
    parents: [],
    hasChildren: true,
  };
}

function groupRow(
  group: Passes & Pick<StepRow, 'id' | 'title'>,
  parents: readonly string[],
  hasChildren: boolean,
): StepRow {
  return { ...passesOf(group), id: group.id, title: group.title, kind: 'group', parents, hasChildren };
}

/** Lists the regions, or nothing if the run has only one. */
export const regionRows = ({ regions }: RunReport): readonly StepRow[] =>
  (regions.length > 1 ? regions : []).map((each, position) => ({
    ...requestsOfRegion(each),
    id: `r${position}`,
    kind: 'region',
    name: each.region,
    title: each.region,
    parents: [],
    position,
    timeline: each.timeline,
  }));

/** Returns the scope of the row of a step or a region. */
export const scopeOf = ({ step, name }: StepRow): Scope =>
  step ? { scenario: step.scenario, step: name } : { region: name };

/** Groups and scenarios have no details beyond their row. */
export const hasDetails = ({ kind }: StepRow): boolean => kind !== 'group' && kind !== 'scenario';

/** Returns the small text after the name of a row, such as "scenario, 600 iterations (10.0/s)". It may be empty. */
export function asideOf(row: StepRow, { run }: RunReport): string {
  if (!row.countsPasses) return row.step ? briefOf(row.step) : '';
  // The rate, the first steps and the test data count the passes that began, and so must this.
  const begun = Math.max(row.requests, row.duringLoad?.begun ?? 0);
  const count = formatCounted(begun, row.kind === 'scenario' ? 'iteration' : 'time');
  const rate = run.durationMs > 0 ? ` (${formatRate(requestRateOf(row, run))}/s)` : '';
  const open = begun > row.requests ? `, ${formatCount(begun - row.requests)} not ended` : '';
  return `${row.kind}, ${count}${rate}${open}`;
}

/** About a screen of rows. */
export const rowsAtFirst = 40;

/** Returns the ids of the rows that begin folded: in a long table, the groups in which no step failed. */
export function foldedAtFirst(
  rows: readonly StepRow[],
  isFailing = (row: StepRow): boolean => row.failed > 0,
): ReadonlySet<string> {
  if (rows.length <= rowsAtFirst) return new Set();
  const failing = new Set(rows.flatMap((row) => (isFailing(row) ? row.parents : [])));
  return new Set(rows.flatMap(({ id, kind }) => (kind === 'group' && !failing.has(id) ? [id] : [])));
}

/**
 * A sorted table lists its rows without nesting, so that the slowest step comes first whatever its group. The kinds
 * stay apart in this order, because the time of a group is not comparable with that of a request.
 */
export const sortRank = ({ kind }: StepRow): number => ['region', 'step', 'group', 'scenario', 'total'].indexOf(kind);

/** Explains the rows that do not count requests. Returns null if there are none. */
export function passesNote(rows: readonly StepRow[]): string | null {
  const notes = Object.entries({
    group: 'The row of a group shows how often the whole group failed, and how long it took without think time.',
    scenario: 'The row of a scenario shows failed iterations, and how long an iteration took, including think time.',
  });
  return notes.flatMap(([kind, note]) => (rows.some((row) => row.kind === kind) ? [note] : [])).join(' ') || null;
}

/** The first heading of a table of `stepRows` or `regionRows`. */
export const rowHeadings = { steps: 'Step', regions: 'Region' } as const;
