import { sumBy } from '../../../../node/src/lib/sum.ts';
import type { RunReport } from '../../../../node/src/load/result/schema/report.ts';
import { calmOf, Health } from './health.ts';
import { begunIn, groupsOf, hangMs, isOk, type Log, type Logged, overlaps, perSecond, type Window } from './log.ts';

/** A finding about the target, a stall or the outage of a region. */
export interface Claim extends Window {
  readonly code: string;
  readonly subject: string;
  readonly text: string;
  readonly figures: Readonly<Record<string, number>>;
}

/** The time from the first to the last occurrence. */
export const extentOf = ({ figures, fromMs, toMs }: Claim): Window => ({
  fromMs: figures.firstFromMs ?? fromMs,
  toMs: figures.lastToMs ?? toMs,
});

/** A time may be off by the period in which it falls, and by a neighbour that shows too little to decide. */
export const slackPeriods = 2;
/** A shorter trouble need not be told. */
export const minPeriods = 3;

/**
 * The claims of a report, and the log. Beyond the claims, it reads only names, periods and dropped iterations from the
 * report.
 */
export class Evidence {
  readonly report: RunReport;
  /** In order of arrival. */
  readonly log: Log;
  readonly calm: Log;
  readonly health: Health;
  readonly findings: readonly Claim[];
  readonly claims: readonly Claim[];
  readonly loadEndMs: number;
  readonly endMs: number;
  readonly steps: readonly {
    readonly subject: string;
    readonly first: string;
    readonly timeline: readonly Window[] | undefined;
  }[];
  readonly #bySubject = new Map<string, Log>();

  constructor(report: RunReport, log: Log) {
    this.report = report;
    this.log = log.toSorted((one, other) => one.startMs - other.startMs);
    this.calm = calmOf(this.log);
    this.health = new Health(this.calm);
    this.loadEndMs = report.run.durationMs;
    this.endMs = log.reduce((last, { endMs }) => Math.max(last, endMs), this.loadEndMs);
    this.steps = report.scenarios.flatMap(({ name, steps }) =>
      steps.map((step) => ({
        subject: `step:${name}/${step.name}`,
        first: `step:${name}/${steps[0]!.name}`,
        timeline: step.timeline,
      })),
    );
    this.findings = (report.findings ?? [])
      .filter(({ source }) => source === 'target')
      .map((each) => ({ ...each, fromMs: each.fromMs ?? 0, toMs: each.toMs ?? this.endMs }));
    this.claims = [
      ...this.findings,
      ...(report.stalls ?? []).map((each) => ({
        subject: 'run',
        ...each,
        code: 'stall',
        text: '',
        figures: { longestWaitMs: each.longestWaitMs },
      })),
      ...(report.outages ?? [])
        .filter(({ kind }) => kind !== 'lost')
        .map((each) => ({ ...each, code: 'outage', subject: `region:${each.region}`, text: '', figures: {} })),
    ];
  }

  /** A request that began after the load has not failed if the end of the run cut it off. */
  readonly hasFailed = (request: Logged): boolean =>
    !isOk(request) &&
    !(request.status === null && request.startMs > this.loadEndMs && request.endMs > this.endMs - hangMs / 10);

  of(subject: string): Log {
    if (!this.#bySubject.has(subject))
      this.#bySubject.set(
        subject,
        this.log.filter((each) => belongsTo(each, subject)),
      );
    return this.#bySubject.get(subject)!;
  }

  periodsOf(subject: string): readonly Window[] {
    const { regions, scenarios, timeline } = this.report;
    const part =
      this.steps.find((each) => each.subject === subject) ??
      regions.find(({ region }) => subject === `region:${region}`) ??
      scenarios.find(({ name }) => subject === `load:${name}`);
    return part?.timeline ?? timeline!;
  }

  periodMs(subject: string): number {
    return Math.max(...this.periodsOf(subject).map(({ fromMs, toMs }) => toMs - fromMs));
  }

  /** The windows that a claim may mean. An edge moves by at most a third, so that the middle stays in all of them. */
  readings({ subject, fromMs, toMs }: Window & { readonly subject: string }): readonly Window[] {
    const periodMs = this.periodMs(subject);
    const shifts = [0, -slackPeriods, -1, 1, slackPeriods].map((periods) =>
      Math.min(periods * periodMs, (toMs - fromMs) / 3),
    );
    return shifts.flatMap((start) => shifts.map((end) => ({ fromMs: Math.max(0, fromMs + start), toMs: toMs - end })));
  }

  /** The requests that no claim touches. */
  untroubled(log: Log): Log {
    const extents = this.claims.map(extentOf);
    return log.filter((each) => !extents.some((extent) => overlaps(each, extent)));
  }

  /** The iterations that reached the target. */
  iterationsIn(window: Window): number {
    return sumBy(this.steps, ({ subject, first }) => (subject === first ? begunIn(this.of(first), window).length : 0));
  }

  /** The requests in a second that were due for a subject, including those of dropped iterations. */
  offered(subject: string, window: Window): number {
    const dropped = sumBy(
      this.report.timeline!,
      (each) =>
        (each.dropped * Math.max(0, Math.min(each.toMs, window.toMs) - Math.max(each.fromMs, window.fromMs))) /
        (each.toMs - each.fromMs),
    );
    const iterations = sumBy(this.steps, (step) => (step.subject === step.first ? this.of(step.first).length : 0));
    const due = sumBy(this.steps, (step) => {
      if (subject.startsWith('step:') && subject !== step.subject) return 0;
      const starts = this.of(step.first).filter((each) => subject === step.subject || belongsTo(each, subject));
      return (
        begunIn(subject === step.subject ? this.of(subject) : starts, window).length +
        (dropped * starts.length) / iterations
      );
    });
    return perSecond(due, window);
  }

  /** Says where requests were clearly unwell: all together or in one step, throughout or for a few periods. */
  complaint(log: Log, health = this.health, factor?: number): string | null {
    for (const own of [log, ...groupsOf(log, ({ step }) => step)]) {
      const subject = own === log ? 'run' : `step:${own[0]!.step}`;
      const widthMs = minPeriods * this.periodMs(subject);
      const windows = [1, 4].flatMap((times) =>
        groupsOf(own, ({ startMs }) => Math.floor((this.loadEndMs - startMs) / widthMs / times)),
      );
      for (const part of [own, ...windows]) {
        const complaint = health.complaint(part, this.hasFailed, factor);
        if (complaint !== null)
          return `in ${subject} from ${Math.round(part[0]!.startMs)} to ${Math.round(part.at(-1)!.startMs)} ms, ${complaint}`;
      }
    }
    return null;
  }
}

export function belongsTo({ step, region }: Logged, subject: string): boolean {
  if (subject.startsWith('load:')) return subject.slice('load:'.length).split(', ').includes(step.split('/')[0]!);
  return subject === 'run' || subject === `step:${step}` || subject === `region:${region}`;
}
