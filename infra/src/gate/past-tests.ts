import { exitCodes } from '../../../node/src/lib/exit-codes.ts';
import type { Plan } from '../../../node/src/load/plan/plan.ts';
import type { RunReport } from '../../../node/src/load/result/schema/report.ts';
import { wasCleanedUp } from './earlier-outcome.ts';
import { completeResult } from './earlier-results.ts';
import { judgeTest } from './judge-test.ts';
import type { Storage, StoredObject } from '../google/storage.ts';
import { isOwnRun } from './deviation.ts';
import type { TestVersion } from './stack-tests.ts';
import { StatusLog, writtenSince } from '../operations/status-log.ts';
import { readResult, resultNameOf, resultNames } from '../operations/stored-results.ts';
import { identityMetadata } from '../plan/test-request.ts';
import {
  absenceIn,
  fingerprintOf,
  isBroken,
  isKept,
  type Kept,
  type Pass as AnyPass,
  recentCount,
  recentPasses,
} from '../../../node/src/load/baselines.ts';

/** A test that has passed, or was accepted. */
export interface Pass extends AnyPass {
  readonly version: TestVersion;
}
export type KeptPass = Kept<Pass>;

/** Whether a new test can be compared with this result. */
type IsComparable = (report: RunReport) => boolean;

/** Returns how many of the stack's passes a value of tutti:baseline stands for, or null if it names none of them. */
export const passCountOf = (baseline: string | undefined): number | null =>
  baseline === 'recent' ? recentCount : baseline === 'lastPassed' ? 1 : null;

interface Context {
  readonly storage: Storage;
  readonly unixMs: () => number;
}

/** Chooses the baseline among a stack's tests (ADR 161 and 164). The methods reject as Storage and `readResult` do. */
export class PastTests {
  readonly #context: Context;
  readonly #bucket: string;
  readonly #objects: readonly StoredObject[];
  readonly #tests: readonly TestVersion[];
  readonly #log: StatusLog;
  readonly #outcomes = new Map<TestVersion, Pass | 'unknown' | null>();
  /** Whether a clean-up may have deleted all that said what became of a test that was looked up. */
  #hasGap = false;

  /** `objects` are those of the results bucket, and `tests` begin with the oldest. */
  constructor(context: Context, bucket: string, objects: readonly StoredObject[], tests: readonly TestVersion[]) {
    this.#context = context;
    this.#bucket = bucket;
    this.#objects = objects;
    this.#tests = tests;
    this.#log = new StatusLog(context.storage, bucket);
  }

  /** Returns the newest pass that the stack trusts, whatever its load was. Null means that certainly none has passed. */
  async newestPass(plan: Plan): Promise<Pass | 'gone' | null> {
    const since = this.#tests.filter(isSinceStrict);
    const before = this.#tests.slice(0, this.#tests.length - since.length).toReversed();
    const loadThen = since[0]?.test?.load ?? fingerprintOf(plan).load;
    const withLoadThen = before.filter(({ test }) => test?.load === loadThen);
    // A stack that was lenient, or had no thresholds on a baseline, starts from the baseline that it had then.
    const found = await this.#find([...since.toReversed(), ...withLoadThen, ...before], counts);
    if (found !== null) return found;
    // The stack's first pass may have had no threshold on the baseline. No test after a known baseline is the first.
    const knownAt = since.findIndex(({ test }) => /^(?:compared|impossible)$/.test(test?.comparison?.kind ?? ''));
    const first = await this.#find(knownAt < 0 ? since : since.slice(0, knownAt), hasAllRegions);
    if (this.#hasGap) return 'gone';
    return first ?? (knownAt < 0 ? null : 'gone');
  }

  /** Yields this pass and the trusted ones before it, newest first. It leaves out those that a rollback has undone. */
  async *upTo(newest: Pass): AsyncGenerator<Pass> {
    for (let pass: Pass | null = newest; pass !== null; pass = await this.#passBefore(pass.version)) yield pass;
  }

  /** Returns the last pass of a revision if another revision has been tested since, and otherwise null. */
  async earlierPassOf(revision: string): Promise<Pass | null> {
    const { triggers } = identityMetadata({ text: '', files: [], triggers: [revision] });
    // Before the key existed, a revision was the label or the only trigger.
    const isOfRevision = ({ test }: TestVersion): boolean =>
      test?.revision === undefined
        ? test?.label === revision || test?.triggers === triggers
        : test.revision === revision;
    const pass = await this.#find(this.#tests.filter(isOfRevision).toReversed(), isTrusted);
    return pass === null || this.#tests.slice(this.#tests.indexOf(pass.version)).every(isOfRevision) ? null : pass;
  }

  /** Returns the baseline that a pass had. If it had none, did not meet it, or that is gone, the pass stands in for it. */
  async baselineOf(pass: Pass, isComparable: IsComparable): Promise<readonly KeptPass[]> {
    const { isAccepted, version } = pass;
    const itself = isKept(pass) && isComparable(pass.report) && hasAllRegions(pass) ? [pass] : [];
    if (isAccepted || version.test?.comparison?.kind !== 'compared') return itself;
    const returnedTo = this.#tests[this.#rollbackOf(version)];
    const before = await (returnedTo ? this.#passOf(returnedTo) : this.#newestBefore(this.#tests.indexOf(version)));
    if (before === null) return itself;
    const count = passCountOf(version.test.baseline) ?? 1;
    const found = await (returnedTo
      ? this.baselineOf(before, isComparable)
      : recentPasses(this.upTo(before), isComparable, count));
    return found.length > 0 && isComparable(found[0]!.report) ? found : itself;
  }

  /** Resolves with whether no node has read the newest test, as when its update was cancelled while the machines booted. */
  async isNewestUnread(): Promise<boolean> {
    const newest = this.#tests.at(-1);
    // A test of a release up to 0.6.0 has left no sign that nodes were at work.
    if (newest?.test === undefined || (await this.#outcomeOf(newest)) !== 'unknown') return false;
    return !(await wasCleanedUp(this.#context, { ...newest, bucket: this.#bucket }));
  }

  /** Returns the position of the test to which this one has rolled back, or -1. */
  #rollbackOf({ test }: TestVersion): number {
    return this.#tests.findIndex(({ submission }) => submission === test?.comparison?.rollsBackTo);
  }

  /** Returns the newest pass that counts before a test. A rollback undoes the tests since the one to which it returns. */
  async #passBefore(version: TestVersion): Promise<Pass | null> {
    const returnedTo = this.#rollbackOf(version);
    if (returnedTo < 0) return this.#newestBefore(this.#tests.indexOf(version));
    // That test may be a rollback too, and what it has undone stays undone even if its own pass does not count.
    const earlier = this.#tests[returnedTo]!;
    return (await this.#find([earlier], counts)) ?? this.#passBefore(earlier);
  }

  #newestBefore(end: number): Promise<Pass | null> {
    return this.#find(this.#tests.slice(0, end).toReversed(), counts);
  }

  async #find(versions: readonly TestVersion[], fits: (pass: Pass) => boolean): Promise<Pass | null> {
    for (const version of versions) {
      const pass = await this.#passOf(version);
      if (pass !== null && fits(pass)) return pass;
    }
    return null;
  }

  async #passOf(version: TestVersion): Promise<Pass | null> {
    const outcome = await this.#outcomeOf(version);
    if (outcome !== 'unknown') return outcome;
    const next = this.#nextTo(version);
    const isUnread = next === undefined ? await this.isNewestUnread() : next.test?.comparison?.followsUnread;
    if (!isUnread) this.#hasGap = true;
    return null;
  }

  #nextTo(version: TestVersion): TestVersion | undefined {
    return this.#tests[this.#tests.indexOf(version) + 1];
  }

  /** Resolves with null if the test has not passed, and with 'unknown' if it has left neither a record nor a result. */
  async #outcomeOf(version: TestVersion): Promise<Pass | 'unknown' | null> {
    if (!this.#outcomes.has(version)) this.#outcomes.set(version, await this.#readOutcome(version));
    return this.#outcomes.get(version)!;
  }

  async #readOutcome(version: TestVersion): Promise<Pass | 'unknown' | null> {
    // A run that lasted into the next deployment has measured two revisions.
    const next = this.#nextTo(version);
    const meanwhile = writtenSince(this.#objects, version.uploadedAt).filter(
      ({ updated }) => next === undefined || Date.parse(updated) <= Date.parse(next.uploadedAt),
    );
    const records = (await this.#log.read(version.ended ? [] : meanwhile)).filter(
      ({ plan }) => plan === version.submission,
    );
    const ended = version.ended ?? records.find(({ state }) => state === 'ended');
    if (ended?.run === undefined) return records.length === 0 ? this.#withoutRecords(version, meanwhile) : null;
    const isAccepted = version.acceptedRuns?.has(ended.run) === true;
    if (ended.exitCode !== exitCodes.ok && !isAccepted) return null;
    const name = resultNameOf(this.#objects, ended.run);
    return name === null ? { version, isAccepted, report: null } : passIn(await this.#read(name), version);
  }

  async #withoutRecords(version: TestVersion, meanwhile: readonly StoredObject[]): Promise<Pass | 'unknown' | null> {
    for (const name of resultNames(meanwhile)) {
      const report = await this.#read(name);
      if (isOwnRun(report, version)) return passIn(report, version);
    }
    return 'unknown';
  }

  async #read(name: string): Promise<RunReport> {
    return (await readResult(this.#context.storage, this.#bucket, name)).report;
  }
}

const isSinceStrict = ({ test, followsStrictUpdate }: TestVersion): boolean =>
  followsStrictUpdate === true || test?.comparison?.isStrict === true;

/** Since a stack is strict, a pass counts only if it was accepted, was the first, or has met the strict baseline. */
const isTrusted = ({ isAccepted, version }: Pass): boolean =>
  isAccepted || !isSinceStrict(version) || wasGated(version);

const wasGated = ({ test }: TestVersion): boolean =>
  test?.comparison?.isStrict === true &&
  !test.comparison.lacksThreshold &&
  ['first', 'compared'].includes(test.comparison.kind);

/** Without its most distant region, a run is too quick for later ones, and without its nearest, too slow. */
const hasAllRegions = ({ isAccepted, report }: Pass): boolean =>
  isAccepted || report === null || absenceIn(report) === null;

const counts = (pass: Pass): boolean => isTrusted(pass) && hasAllRegions(pass);

function passIn(stored: RunReport, version: TestVersion): Pass | null {
  const { exitCode, acceptedAt } = judgeTest(stored, version);
  const report = completeResult(stored, version);
  if (exitCode !== exitCodes.ok || isBroken(report)) return null;
  return { version, report, isAccepted: acceptedAt !== undefined };
}
