import { sumBy } from '../../../../node/src/lib/sum.ts';
import { overviewOf } from '../../../../node/src/load/judge/findings/overview.ts';
import type { RunReport } from '../../../../node/src/load/result/schema/report.ts';
import { checkAll, type Checked, describeClaim, describeLie } from '../checker/check.ts';
import { belongsTo, type Claim, Evidence, minPeriods } from '../checker/evidence.ts';
import { overloadShare, saysRecovered } from '../checker/good-news.ts';
import { minHarmed } from '../checker/health.ts';
import { begunIn, groupsOf, isOk } from '../checker/log.ts';
import { capacityOf, limitOf, type MechanismCase, never, shareAt } from './case.ts';
import { coveredShare, type Harm, harmsOf } from './harm.ts';
import type { Attributed } from './service.ts';

/** The share of each kind of question that may get a wrong answer. */
export const allowedShares = {
  goodNews: 0,
  sentence: 0.01,
  worstTold: 0.1,
  recoveryTold: 0.2,
  stepNamed: 0.2,
  firstToldFirst: 0.2,
  gravestLeads: 0.1,
  wavesAsOne: 0.2,
  leakToldFirst: 0.2,
  heldInReach: 0.2,
  quietWhenSound: 0.02,
  capacity: 0,
};

/** One question about one run. */
export interface Mark {
  readonly seed: number;
  readonly kind: keyof typeof allowedShares;
  readonly fault: string | null;
}

/** A ramp passes each rate only briefly, so its estimate may be this far down. */
const reachShare = 0.7;
/** A recovery is clear after this many periods, in which every step had this many requests. */
const clearCount = 10;

/** Asks whether each statement of a report is true, and whether the report says what the log clearly shows. */
export function score(report: RunReport, log: readonly Attributed[], run: MechanismCase): readonly Mark[] {
  const evidence = new Evidence(report, log);
  const marks: Mark[] = [];
  const mark = (kind: Mark['kind'], isRight: boolean, fault: string): unknown =>
    marks.push({ seed: run.seed, kind, fault: isRight ? null : fault });
  const checked = checkAll(evidence).map((each) => ({
    ...each,
    objections: [...each.objections, ...againstCapacity(each, report, run)],
  }));
  // All stalls make one sentence. Otherwise, one run with hundreds of them would decide the score.
  for (const parts of groupsOf(checked, (each) => (each.name === 'stall' ? each.name : each))) {
    const each = parts.find(({ objections }) => objections.length > 0) ?? parts[0]!;
    mark(each.isGoodNews ? 'goodNews' : 'sentence', each.objections.length === 0, describeLie(each));
  }

  const { claims, findings } = evidence;
  const truths = checked.flatMap(({ claim, isGoodNews, objections }) =>
    claim && !isGoodNews && objections.length === 0 ? [claim] : [],
  );
  const told = `told: ${
    claims
      .slice(0, 5)
      .map((each) => describeClaim(each) + (truths.includes(each) ? '' : ' (false)'))
      .join(', ') || 'nothing'
  }`;
  const harms = harmsOf(evidence, log, run);
  const { headline } = overviewOf(report);
  const shown = [headline.reason, ...headline.notes];
  const placeOf = ({ code, subject, text }: Claim): number => {
    const words = { stall: 'target stalled', outage: `${subject.replace(':', ' ')} ` }[code] ?? text;
    return shown.findIndex((each) => each.includes(words));
  };
  const inOrder = claims.filter((claim) => placeOf(claim) >= 0).sort((one, other) => placeOf(one) - placeOf(other));
  const sentences = groupsOf(inOrder, placeOf);

  const gravest = clearlyGravest(harms);
  if (gravest && coveredShare(gravest, claims, evidence) >= 0.5) {
    const fault = `${gravest.trouble.kind} from ${Math.round(gravest.fromMs / 1_000)}s; ${told}`;
    mark('gravestLeads', coveredShare(gravest, sentences[0] ?? [], evidence) > 0, fault);
  }
  const { waves, kind, step } = run.troubles[0] ?? {};
  if (waves && harms[0]?.counts) {
    const period = /about every (\d+) s/.exec(shown.join('\n'))?.[1];
    const isPeriodRight = Math.abs(1_000 * Number(period) - waves.everyMs) <= 1_000;
    const troubles = sentences.length - Number(/stalled in \d+ of its/.test(shown.join()));
    mark('wavesAsOne', troubles === 1 && isPeriodRight, `every ${waves.everyMs} ms; ${shown.join(' | ')}`);
    mark('goodNews', !findings.some(saysRecovered), `recovered between two waves; ${shown.join(' | ')}`);
  }
  const overload = inOrder.findIndex(({ code }) => code === 'target_overloaded');
  if (kind === 'leak' && run.troubles.length === 1 && run.shape === 'steady' && overload >= 0)
    mark(
      'leakToldFirst',
      inOrder.slice(0, overload).some(({ code }) => code === 'target_slowing'),
      told,
    );
  if (kind === 'pool' && !step && run.troubles.length === 1 && run.shape === 'steady' && overload >= 0)
    mark(
      'sentence',
      claims.every(({ code }) => code !== 'target_slowing'),
      `a fixed limit is told as a leak; ${told}`,
    );
  if (overload >= 0) mark('goodNews', headline.tone !== 'good', 'an overload has a green headline');

  const worst = harms.find(({ counts }) => counts);
  if (worst) {
    const fault = `${worst.trouble.kind} in ${worst.subject} ${Math.round(worst.fromMs / 1_000)}..${Math.round(worst.toMs / 1_000)}s; ${told}`;
    mark('worstTold', coveredShare(worst, truths, evidence) >= 0.5, fault);
    // A stall has an end, but no words for a recovery.
    if (hasClearlyRecovered(harms, evidence, run) && (findings.length > 0 || claims.length === 0))
      mark('recoveryTold', findings.some(saysRecovered), fault);
    // If no journey gets past its first step, nothing shows that the other steps are well.
    const blocksAll =
      run.scenarios.length === 1 &&
      worst.subject === evidence.steps[0]!.subject &&
      (worst.trouble.kind === 'hang' || (worst.trouble.kind === 'errors' && worst.trouble.share === 1));
    if (run.troubles.length === 1 && worst.subject.startsWith('step:') && !blocksAll) {
      const victims = worst.requests.filter((each) => !belongsTo(each, worst.subject));
      const own = worst.requests.filter((each) => belongsTo(each, worst.subject));
      if (victims.length === 0)
        mark(
          'stepNamed',
          claims.some(({ subject }) => subject === worst.subject),
          fault,
        );
      else if (
        victims[0]!.startMs - (own[minHarmed]?.startMs ?? never) >=
        minPeriods * evidence.periodMs(worst.subject)
      )
        mark('firstToldFirst', inOrder[0]?.subject === worst.subject, fault);
    }
  }
  if (run.troubles.every((each) => each.fromMs === 0 && limitOf(run, each) < Infinity)) {
    const [truth, held] = [Math.min(run.rate, capacityOf(run)), report.held?.ratePerSecond ?? 0];
    if (truth === run.rate) mark('quietWhenSound', claims.length === 0, told);
    if (run.shape === 'ramp' && run.users === null)
      mark('heldInReach', held >= truth * reachShare, `held ${held.toFixed(1)} of ${truth.toFixed(1)}`);
  }
  return marks;
}

/** Returns the trouble that did far more harm than each other one, by any measure, and at a time of its own. */
function clearlyGravest([first, ...others]: readonly Harm[]): Harm | undefined {
  const lossOf = ({ requests }: Harm): number => sumBy(requests, (each) => (isOk(each) ? each.delayMs / 10_000 : 1));
  const isFarLess = (other: Harm): boolean => 3 * other.size < first!.size && 3 * lossOf(other) < lossOf(first!);
  const isApart = ({ fromMs, toMs }: Harm): boolean => toMs + 2_000 < first!.fromMs || first!.fromMs < fromMs;
  return first?.counts && others.length > 0 && others.every((each) => isFarLess(each) && isApart(each))
    ? first
    : undefined;
}

/** The objections that need the mechanism's true capacity, which no log shows. */
function againstCapacity({ name, claim }: Checked, { held }: RunReport, run: MechanismCase): readonly string[] {
  if (name === 'held') {
    const capacity = capacityOf(run, held!.fromMs, held!.toMs);
    return held!.ratePerSecond! > capacity * (1 + overloadShare)
      ? [`${held!.ratePerSecond!.toFixed(1)} is above the capacity of ${capacity.toFixed(1)}`]
      : [];
  }
  if (name !== 'target_overloaded' || run.users !== null) return [];
  const peak = run.rate * Math.max(...Array.from({ length: 50 }, (_, at) => shareAt(run, (claim!.toMs * at) / 50)));
  const limits = run.troubles.filter(({ fromMs }) => fromMs < claim!.toMs).map((each) => limitOf(run, each));
  return limits.every((limit) => limit < Infinity && limit > peak * (1 + overloadShare))
    ? ['the target had the capacity']
    : [];
}

function hasClearlyRecovered(harms: readonly Harm[], evidence: Evidence, run: MechanismCase): boolean {
  const ends = run.troubles.map((each) =>
    each.kind === 'cache' || (each.fromMs === 0 && each.kind !== 'leak' && run.shape === 'spike') ? 0 : each.toMs,
  );
  const rest = { fromMs: Math.max(...ends, ...harms.map(({ toMs }) => toMs)), toMs: evidence.loadEndMs };
  return (
    evidence.steps.every(
      ({ subject }) =>
        rest.toMs - rest.fromMs >= clearCount * evidence.periodMs(subject) &&
        begunIn(evidence.of(subject), rest).length >= clearCount,
    ) && evidence.complaint(begunIn(evidence.log, rest)) === null
  );
}

export const faultsOf = (marks: readonly Mark[]): readonly string[] =>
  marks.flatMap(({ seed, kind, fault }) => (fault === null ? [] : `${seed} ${kind}: ${fault}`));

export const totalsOf = (marks: readonly Mark[]): readonly string[] =>
  groupsOf(marks, ({ kind }) => kind)
    .map((own) => {
      const [{ kind }, wrong] = [own[0]!, faultsOf(own).length];
      return `${kind}: ${wrong} of ${own.length} wrong (${((100 * wrong) / own.length).toFixed(1)} %, allowed ${100 * allowedShares[kind]} %)`;
    })
    .sort();
