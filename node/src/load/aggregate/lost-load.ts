import { groupBy } from '../../lib/collections.ts';
import { sumBy } from '../../lib/sum.ts';
import { accountedIn } from '../measure/merge.ts';
import type { LoadSpan, Timeline } from '../measure/timeline/timeline.ts';
import type { Plan } from '../plan/plan.ts';
import { commonTimes, type TimeSpan, unitedTimes } from '../result/rates.ts';
import type { LostLoad } from '../result/schema/verdict-shapes.ts';
import { tablesOf } from '../schedule/schedule-tables.ts';
import { agentKey } from '../schedule/stripes.ts';
import type { StripeTable } from '../schedule/types.ts';
import { type CrucialTime, crucialTimes } from './crucial-times.ts';
import { PlannedAmounts } from './planned-amounts.ts';
import type { ReportedLoad, ReportInput, ReportNode } from './report-input.ts';

/** Spans in order and apart. */
type Times = readonly TimeSpan[];
type Counted = TimeSpan & Pick<LoadSpan, 'started' | 'dropped' | 'inFlight'>;

interface Load extends ReportedLoad {
  readonly amounts: PlannedAmounts;
  /** What all nodes together have reported of this load. */
  readonly counted: readonly Counted[];
  /** The times without a majority. */
  readonly standstills: Times;
  readonly nodes: readonly ReportNode[];
}

interface Run extends Pick<ReportInput, 'nodes' | 'withoutMajority' | 'timeline'> {
  readonly plan: Plan;
  readonly tables: readonly StripeTable[];
  readonly loads: readonly ReportedLoad[];
  readonly termsOfLoads: NonNullable<ReportInput['termsOfLoads']>;
}

type Loss = Omit<LostLoad, 'allowedShare'>;

const shareOf = (part: number, whole: () => number): number => (part <= 0 ? 0 : Math.min(1, part / whole()));
const worstOf = (losses: readonly Loss[]): Loss =>
  losses.reduce((worst, each) => (each.share > worst.share ? each : worst), { share: 0 });

/**
 * Finds the region that lacks the largest share of any load: in the whole run, in the window of a threshold, or at the
 * load's peak. No whole load lacks more than its worst region.
 */
export function worstLoss(run: Run): Loss {
  const { plan, tables, loads, nodes, termsOfLoads } = run;
  const regions = [...groupBy(nodes, ({ region }) => region)];
  const losses = loads.flatMap((reported) => {
    const load = loadIn(run, reported);
    const crucial = crucialTimes(plan, loads, reported, termsOfLoads[load.schedule.index]!);
    return regions.map(([region, own]) => {
      // A region with a weight keeps its slots, so its absence is already counted as lost.
      const absences = load.schedule.load.regions ? [] : absencesOf(own, tables);
      const lossIn = (times: Times, missing: number): Loss => {
        const absent = shareOf(load.amounts.within(commonTimes(times, absences)), () => load.amounts.within(times));
        const share = absent + (1 - absent) * missing;
        return { share, ...(absent > share / 2 && { hadNoNode: true }) };
      };
      const missingIn = missingAmount(load, own);
      const ofParts = crucial.flatMap((part) =>
        countedTimes(load, part.spans).map((times) => ({
          ...lossIn(
            times,
            shareOf(missingIn(times), () => load.amounts.within(times, own)),
          ),
          ...placeOf(part),
        })),
      );
      return {
        ...worstOf([lossIn([load], missingShare(load, own)), ...ofParts]),
        ...(loads.length > 1 && { load: load.schedule.name }),
        ...(regions.length > 1 && { region }),
      };
    });
  });
  return worstOf(losses);
}

function loadIn({ plan, tables, termsOfLoads, timeline, nodes, withoutMajority }: Run, load: ReportedLoad): Load {
  const { schedule } = load;
  return {
    ...load,
    amounts: new PlannedAmounts(load, tablesOf(plan, schedule, tables), termsOfLoads[schedule.index]!),
    counted: countedOf(timeline, schedule.index),
    standstills: unitedTimes(withoutMajority),
    nodes,
  };
}

const countedOf = ({ loads, run }: Timeline, load: number): readonly Counted[] =>
  (loads?.[load] ?? run.flatMap(({ from, to, iterations }) => (iterations ? { from, to, ...iterations } : []))).map(
    ({ from, to, ...counts }) => ({ fromMs: from * 1_000, toMs: to * 1_000, ...counts }),
  );

const placeOf = ({ during, spans: [first, ...others] }: CrucialTime): Omit<Loss, 'share'> => ({
  during,
  ...(others.length === 0 && { fromMs: Math.round(first!.fromMs), toMs: Math.round(first!.toMs) }),
});

/**
 * An iteration that began earlier still sends requests in these times, so a rate is judged both with and without the
 * average iteration's length before them. That length is the number in flight divided by the rate (Little's law).
 */
function countedTimes({ schedule, counted }: Load, times: Times): readonly Times[] {
  if (schedule.isClosed) return [times];
  const started = sumBy(counted, (each) => each.started);
  const lengthMs = (1_000 * sumBy(counted, ({ inFlight }) => inFlight)) / Math.max(1, started);
  return [times, unitedTimes(times.map(({ fromMs, toMs }) => ({ fromMs: fromMs - lengthMs, toMs })))];
}

/** Returns the times in which other regions stood in for these nodes. */
function absencesOf(nodes: readonly ReportNode[], tables: readonly StripeTable[]): Times {
  const own = new Set(nodes.map(agentKey));
  const absences = tables.flatMap(({ fromMs, slots }, at) =>
    slots.some((slot) => own.has(slot)) ? [] : { fromMs, toMs: tables[at + 1]?.fromMs ?? Infinity },
  );
  return absences.length === tables.length ? [] : absences;
}

const countsOf = ({ schedule }: Load, node: ReportNode): Pick<ReportNode, 'books' | 'inFlight' | 'lost'> =>
  node.loads?.[schedule.index] ?? node;

/** Returns the share of the whole load that these nodes did not send and measure, from their accounts. */
function missingShare(load: Load, nodes: readonly ReportNode[]): number {
  let [planned, measured, heldUserMs] = [0, 0, 0];
  for (const node of nodes) {
    const { books, inFlight, lost } = countsOf(load, node);
    planned += accountedIn(books) + (lost?.arrivals ?? 0);
    measured += books.fired - (node.lost === null ? 0 : inFlight);
    heldUserMs += books.heldUserMs;
  }
  const missingUserMs = load.schedule.isClosed ? heldUserMs + lostIn(load, [load], nodes) : 0;
  return Math.max(
    shareOf(planned - measured, () => planned),
    shareOf(missingUserMs, () => load.amounts.within([load], nodes)),
  );
}

/**
 * Returns a function that says how much of a load these nodes did not send and measure at certain times. Their accounts
 * do not say when load failed to start. What the standstills do not explain counts wherever it may have been.
 */
function missingAmount(load: Load, nodes: readonly ReportNode[]): (times: Times) => number {
  const unstarted = sumBy(nodes, (node) => {
    const { books, lost } = countsOf(load, node);
    if (load.schedule.isClosed) return books.heldUserMs;
    // A lost node may never have reported the arrivals that it missed before its measurements end.
    return books.notFired + Math.max(0, (lost?.arrivals ?? 0) - lostIn(load, [load], [node]));
  });
  const unexplained = unstarted - stoodIn(load, [load], nodes);
  return (times) =>
    lostIn(load, times, nodes) +
    inFlightFrom(load, times, nodes) +
    Math.min(unstarted, stoodIn(load, times, nodes)) +
    (unexplained > 0 ? Math.min(unexplained, load.amounts.within(times, nodes), mostUnexplainedIn(load, times)) : 0);
}

/** Returns the amount that these nodes had after their measurements ended. */
const lostIn = (load: Load, times: Times, nodes: readonly ReportNode[]): number =>
  sumBy(nodes, (node) => {
    const { lost } = countsOf(load, node);
    return lost === null ? 0 : load.amounts.within(commonTimes(times, [lost]), node);
  });

/** Returns the amount that these nodes had during standstills, unless it counts as lost. */
function stoodIn(load: Load, times: Times, nodes: readonly ReportNode[]): number {
  const stood = commonTimes(times, load.standstills);
  return load.amounts.within(stood, nodes) - lostIn(load, stood, nodes);
}

/** Counts the arrivals of these times that were in flight on lost nodes, taking them to be the last of their node. */
function inFlightFrom(load: Load, times: Times, nodes: readonly ReportNode[]): number {
  if (load.schedule.isClosed) return 0;
  return sumBy(nodes, (node) => {
    if (node.lost === null) return 0;
    const endMs = (node.lastInterval + 1) * 1_000;
    const { inFlight } = countsOf(load, node);
    const openSince = (fromMs: number): number =>
      Math.min(inFlight, load.amounts.within([{ fromMs, toMs: endMs }], node));
    let open = 0;
    for (const { fromMs, toMs } of times.filter((each) => each.fromMs < endMs).toReversed()) {
      if (openSince(toMs) === inFlight) break;
      open += openSince(fromMs) - openSince(toMs);
    }
    return open;
  });
}

/** The timeline shows how many arrivals started around these times. It cannot show whether users were held back. */
function mostUnexplainedIn(load: Load, times: Times): number {
  if (load.schedule.isClosed) return Infinity;
  const touched = commonTimes(
    load.counted.map((span) => ({ ...span, span })),
    times,
  );
  const counted = [...new Set(touched.map(({ span }) => span))];
  const around = unitedTimes([...times, ...counted]);
  const explained = lostIn(load, around, load.nodes) + stoodIn(load, around, load.nodes);
  return Math.max(
    0,
    load.amounts.within(around) - sumBy(counted, ({ started, dropped }) => started + dropped) - explained,
  );
}
