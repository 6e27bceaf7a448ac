import { hashOfText } from '../../../../lib/text/hash.ts';
import { SparseHistogram } from '../../../measure/histogram/sparse-histogram.ts';
import type { StepMeasurements } from '../../../measure/measurements.ts';
import { withoutPrivate } from '../../../measure/split-values.ts';
import { createRow, isSlower, otherValues, type SplitRow } from '../../../measure/split-rows.ts';
import { StepSplits } from '../../../measure/splits.ts';
import type { Plan } from '../../../plan/plan.ts';
import { isCacheHit, kindOfSplit, type Split, splitLimits, splitsOf, valueLimitOf } from '../../../plan/splits.ts';
import type { TrafficMask } from '../../../secrets/traffic-mask.ts';
import { parseTemplate, type Template } from '../../../syntax/template.ts';
import type { Response } from '../../response.ts';
import { evaluateBetweenSteps } from '../values/expressions.ts';
import type { Variables } from '../values/variables.ts';

/** Two requests are of the same time if they end within this. */
const maxPairGapMs = 5_000;

/** How an attempt has ended. */
export interface SplitOutcome {
  response: Pick<Response, 'headers'> | null;
  /** The server's address, if its host has several. */
  address: string | null;
  /** False for a wait that the end of the run has cut off, and that counts only with its time. */
  isRequest: boolean;
  hasFailed: boolean;
  /** Among which times of its step the attempt counts. Null if it has none. */
  timedAs: 'answered' | 'unanswered' | 'broken' | null;
  responseMs: number;
  serviceMs: number;
  nowMs: number;
}

export interface SplitText {
  readonly name: string;
  readonly text: string;
  readonly labelOf: (mask: TrafficMask, text: string) => string;
}

interface Value {
  readonly id: number;
  readonly label: string;
  readonly isHit: boolean;
}

interface Previous {
  id: number;
  hasFailed: boolean;
  /** NaN if the time says nothing, as that of an error. */
  ms: number;
  atMs: number;
  user: number;
  /** By the id of a value: the user of its latest pair that was slower, and that failed alone. */
  readonly blamed: Readonly<Record<'slowerAgain' | 'failedAgain', Map<number, number>>>;
}

/** The part of a `StepContext` that splits need. */
interface Context {
  readonly measured: StepMeasurements;
  readonly splitValues: readonly (string | null)[] | null;
  mask(): TrafficMask;
}

type UserContext = Context & { readonly user: number };

/** Records the splits of a plan, for all its steps on one generator. */
export class Splitter {
  readonly neededHeaders: readonly string[];
  readonly needsBody = false;
  readonly #templates: readonly Template[];
  /** Those of caches come first, because the others need to know of a hit. */
  readonly #splits: readonly SplitRecorder[];

  constructor(plan: Plan) {
    const all = splitsOf(plan);
    const written = all.filter(({ value }) => value !== undefined);
    const stepCount = plan.scenarios.flatMap(({ steps }) => steps).length;
    this.neededHeaders = all.flatMap(({ header }) => header ?? []);
    this.#templates = written.map(({ value }) => parseTemplate(value!));
    this.#splits = all
      .map((split) => new SplitRecorder(split, written.indexOf(split), stepCount, plan.showBodies === true))
      .sort((one, other) => Number(other.isOfCache) - Number(one.isOfCache));
  }

  /** Returns the values of the plan with which an attempt begins. It changes no variable, and never fails. */
  valuesOf(variables: Variables): Context['splitValues'] {
    if (this.#templates.length === 0) return null;
    return this.#templates.map((template) => evaluateBetweenSteps(() => variables.peek(template), variables));
  }

  record(context: UserContext, outcome: SplitOutcome): void {
    let isHit = false;
    for (const split of this.#splits) {
      const text = split.textOf(context, outcome);
      // A hit carries the headers of the instance that has filled the cache, but not its time.
      if (text !== null) isHit = split.record(context, text, outcome, split.isOfCache || !isHit) || isHit;
    }
  }

  /** Lists the values that an attempt has, before they are masked. */
  textsOf(context: Context, outcome: Pick<SplitOutcome, 'response' | 'address'>): readonly SplitText[] {
    return this.#splits.flatMap((split) => {
      const text = split.textOf(context, outcome);
      return text === null ? [] : { name: split.name, text, labelOf: split.labelOf };
    });
  }

  /** Returns the masked value of each split that an attempt has, by name. */
  labelsOf(context: Context, outcome: Pick<SplitOutcome, 'response' | 'address'>): Readonly<Record<string, string>> {
    let mask: TrafficMask | undefined;
    return Object.fromEntries(
      this.textsOf(context, outcome).map(({ name, text, labelOf }) => [name, labelOf((mask ??= context.mask()), text)]),
    );
  }
}

class SplitRecorder {
  readonly name: string;
  readonly isOfCache: boolean;
  readonly #header: string | undefined;
  /** The position among the `splitValues` of an attempt, or -1. */
  readonly #position: number;
  readonly #limit: number;
  readonly #showsPrivate: boolean;
  /** The values with the smallest ids so far, by their text. */
  readonly #kept = new Map<string, Value>();
  #firstLeftOut = Infinity;
  readonly #previous = new Map<StepMeasurements, Previous>();

  constructor(split: Split, position: number, stepCount: number, showsPrivate: boolean) {
    this.name = split.name;
    this.isOfCache = kindOfSplit(split) === 'cache';
    this.#header = split.header;
    this.#position = position;
    this.#limit = valueLimitOf(split.name, stepCount);
    this.#showsPrivate = showsPrivate;
  }

  textOf({ splitValues }: Context, { response, address }: Pick<SplitOutcome, 'response' | 'address'>): string | null {
    if (this.#position >= 0) return splitValues?.[this.#position] ?? null;
    if (this.#header === undefined) return address;
    const values = response?.headers(this.#header);
    if (values === undefined || values.length === 0) return null;
    return (values.length === 1 ? values[0] : values.join(', ')) || null;
  }

  /** Returns whether the value says that a cache has answered. */
  record(context: UserContext, text: string, outcome: SplitOutcome, isCompared: boolean): boolean {
    const { id, label, isHit } = this.#kept.get(text) ?? this.#learn(context, text);
    const splits = (context.measured.splits ??= new StepSplits()).recorded;
    let rows = splits.get(this.name);
    if (rows === undefined) splits.set(this.name, (rows = new Map()));
    let row = rows.get(id);
    if (row === undefined) rows.set(id, (row = createRow(label)));
    const { isRequest, hasFailed, timedAs, responseMs } = outcome;
    if (isRequest) row.requests++;
    if (hasFailed) row.failed++;
    if (timedAs === 'broken') (row.brokenUs ??= new SparseHistogram()).record(responseMs * 1000);
    else if (timedAs !== null) row.timesUs.record(responseMs * 1000);
    if (timedAs === 'unanswered') row.timesUs.unanswered++;
    if (isRequest && isCompared) this.#compare(context, id, row, outcome);
    else if (isRequest) row.hits++;
    return isHit;
  }

  #compare({ measured: step, user }: UserContext, id: number, row: SplitRow, outcome: SplitOutcome): void {
    const { hasFailed, timedAs, serviceMs, nowMs } = outcome;
    const ms = timedAs === 'unanswered' || (timedAs === 'answered' && !hasFailed) ? serviceMs : NaN;
    let previous = this.#previous.get(step);
    if (previous === undefined) {
      const blamed = { slowerAgain: new Map(), failedAgain: new Map() };
      this.#previous.set(step, (previous = { id, hasFailed, ms, atMs: nowMs, user, blamed }));
    }
    if (previous.id !== id && nowMs - previous.atMs <= maxPairGapMs) {
      row.pairs++;
      if (hasFailed !== previous.hasFailed) row[hasFailed ? 'failedAlone' : 'succeededAlone']++;
      if (!Number.isNaN(ms + previous.ms)) row.timed++;
      const isWorse = isSlower(ms, previous.ms);
      if (isWorse) row.slower++;
      else if (isSlower(previous.ms, ms)) row.quicker++;
      // A value of the plan may well stand for one user.
      if (this.#position < 0 && user !== previous.user) {
        if (isWorse) blame(row, 'slowerAgain', previous, id, user);
        if (hasFailed && !previous.hasFailed) blame(row, 'failedAgain', previous, id, user);
      }
    }
    previous.id = id;
    previous.hasFailed = hasFailed;
    previous.ms = ms;
    previous.atMs = nowMs;
    previous.user = user;
  }

  #learn(context: Context, text: string): Value {
    const id = idOf(text);
    const isHit = this.isOfCache && isCacheHit(text);
    if (id >= this.#firstLeftOut) return { id: otherValues, label: '', isHit };
    const value = { id, label: this.labelOf(context.mask(), text), isHit };
    this.#kept.set(text, value);
    if (this.#kept.size > this.#limit) {
      const [last, { id: lastId }] = [...this.#kept].reduce((one, other) => (other[1].id > one[1].id ? other : one));
      this.#kept.delete(last);
      this.#firstLeftOut = lastId;
    }
    return value;
  }

  readonly labelOf = (mask: TrafficMask, text: string): string => {
    // Each character of a header is one byte.
    const decoded = this.#header === undefined ? text : Buffer.from(text, 'latin1').toString();
    const masked = mask.excerpt(decoded);
    const shown = this.#showsPrivate ? masked : withoutPrivate(this.name, masked);
    const { valueLength } = splitLimits;
    return (shown.length > valueLength ? `${shown.slice(0, valueLength - 1)}…` : shown).toWellFormed();
  };
}

function blame(row: SplitRow, count: keyof Previous['blamed'], { blamed }: Previous, id: number, user: number): void {
  if (blamed[count].get(id) === user) row[count]++;
  else blamed[count].set(id, user);
}

/** Returns a whole number above 0 with 52 bits, so that a million values hardly ever hit one of those that are kept. */
function idOf(text: string): number {
  const mixed = (hash: number): number => Math.imul(hash ^ (hash >>> 15), 0x2c1b3c6d) >>> 0;
  return 1 + mixed(hashOfText(text)) * 2 ** 20 + (mixed(hashOfText(`\n${text}`)) >>> 12);
}
