import { getOrAdd } from '../../../../lib/collections.ts';
import { hashOfText } from '../../../../lib/text/hash.ts';
import { SparseHistogram } from '../../../measure/histogram/sparse-histogram.ts';
import type { StepMeasurements } from '../../../measure/measurements.ts';
import { withoutPrivate } from '../../../measure/split-values.ts';
import { createRow, isSlower, otherValues, type SplitRow, type SplitRows } from '../../../measure/split-rows.ts';
import { StepSplits } from '../../../measure/splits.ts';
import type { Plan } from '../../../plan/plan.ts';
import {
  addressSplit,
  isCacheHit,
  kindOfSplit,
  type Split,
  splitLimits,
  splitsOf,
  valueLimitOf,
} from '../../../plan/splits.ts';
import type { TrafficMask } from '../../../secrets/traffic-mask.ts';
import { parseTemplate, type Template } from '../../../syntax/template.ts';
import type { Response } from '../../response.ts';
import type { Variables } from '../values/variables.ts';

/** Two requests are of the same time if they end within this. */
const maxPairGapMs = 5_000;
const maxKnownTexts = 1_000;

/** How an attempt has ended. */
export interface SplitOutcome {
  response: Pick<Response, 'headers' | 'fields'> | null;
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
  /** A small number, by which its row is found faster than by its id. */
  readonly slot: number;
}

/** What a recorder knows of one step: the rows of this second, and the previous request. */
interface StepState {
  splits: StepSplits | null;
  rows: (SplitRow | undefined)[];
  slot: number;
  hasFailed: boolean;
  /** NaN if the time says nothing, as that of an error. */
  ms: number;
  atMs: number;
  user: number;
  /** By the slot of a value: the user of its latest pair that was slower, and that failed alone. */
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
  /** A bit for each of `#splits`: by its header, and for those that have none. Most responses have none of the headers. */
  readonly #bitsOfHeaders = new Map<string, number>();
  #bitsOfValues = 0;
  #bitOfAddress = 0;

  constructor(plan: Plan) {
    const all = splitsOf(plan);
    const written = all.filter(({ value }) => value !== undefined);
    const stepCount = plan.scenarios.flatMap(({ steps }) => steps).length;
    this.neededHeaders = all.flatMap(({ header }) => header ?? []);
    this.#templates = written.map(({ value }) => parseTemplate(value!));
    this.#splits = all
      .map((split) => new SplitRecorder(split, written.indexOf(split), stepCount, plan.showBodies === true))
      .sort((one, other) => Number(other.isOfCache) - Number(one.isOfCache));
    for (const [at, { name, header }] of this.#splits.entries()) {
      if (header !== undefined) this.#bitsOfHeaders.set(header, 1 << at);
      else if (name === addressSplit) this.#bitOfAddress = 1 << at;
      else this.#bitsOfValues |= 1 << at;
    }
  }

  /** Returns the values of the plan with which an attempt begins. It changes no variable, and never fails. */
  valuesOf(variables: Variables): Context['splitValues'] {
    if (this.#templates.length === 0) return null;
    return this.#templates.map((template) => variables.peek(template));
  }

  record(context: UserContext, outcome: SplitOutcome): void {
    const fields = outcome.response?.fields;
    let bits = this.#bitsOfValues | (outcome.address === null ? 0 : this.#bitOfAddress);
    if (fields === undefined) bits = (1 << this.#splits.length) - 1;
    else for (let at = 0; at < fields.length; at += 2) bits |= this.#bitsOfHeaders.get(fields[at]!) ?? 0;
    let isHit = false;
    for (; bits !== 0; bits &= bits - 1) {
      const split = this.#splits[31 - Math.clz32(bits & -bits)]!;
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
  readonly header: string | undefined;
  /** The position among the `splitValues` of an attempt, or -1. */
  readonly #position: number;
  readonly #limit: number;
  readonly #showsPrivate: boolean;
  /** The values with the smallest ids so far, by their text. `known` also has some that are left out. */
  readonly #kept = new Map<string, Value>();
  #known = new Map<string, Value>();
  #firstLeftOut = Infinity;
  #slots = 0;
  readonly #steps = new Map<StepMeasurements, StepState>();

  constructor(split: Split, position: number, stepCount: number, showsPrivate: boolean) {
    this.name = split.name;
    this.isOfCache = kindOfSplit(split) === 'cache';
    this.header = split.header;
    this.#position = position;
    this.#limit = valueLimitOf(split.name, stepCount);
    this.#showsPrivate = showsPrivate;
  }

  textOf({ splitValues }: Context, { response, address }: Pick<SplitOutcome, 'response' | 'address'>): string | null {
    if (this.#position >= 0) return splitValues?.[this.#position] ?? null;
    if (this.header === undefined) return address;
    const values = response?.headers(this.header);
    if (values === undefined || values.length === 0) return null;
    return (values.length === 1 ? values[0] : values.join(', ')) || null;
  }

  /** Returns whether the value says that a cache has answered. */
  record(context: UserContext, text: string, outcome: SplitOutcome, isCompared: boolean): boolean {
    const value = this.#known.get(text) ?? this.#learn(context, text);
    const { measured } = context;
    const step = this.#steps.get(measured) ?? getOrAdd(this.#steps, measured, createState);
    const row =
      (step.splits === measured.splits ? step.rows[value.slot] : undefined) ?? this.#rowOf(measured, step, value);
    const { isRequest, hasFailed, timedAs, responseMs } = outcome;
    if (isRequest) row.requests++;
    if (hasFailed) row.failed++;
    if (timedAs === 'broken') (row.brokenUs ??= new SparseHistogram()).record(responseMs * 1000);
    else if (timedAs !== null) row.timesUs.record(responseMs * 1000);
    if (timedAs === 'unanswered') row.timesUs.unanswered++;
    if (isRequest && isCompared) this.#compare(step, context.user, value.slot, row, outcome);
    else if (isRequest) row.hits++;
    return value.isHit;
  }

  #rowOf(measured: StepMeasurements, step: StepState, { id, label, slot }: Value): SplitRow {
    const splits = (measured.splits ??= new StepSplits());
    if (step.splits !== splits) [step.splits, step.rows] = [splits, []];
    const rows = getOrAdd(splits.recorded, this.name, (): SplitRows => new Map());
    return (step.rows[slot] = getOrAdd(rows, id, () => createRow(label)));
  }

  #compare(previous: StepState, user: number, slot: number, row: SplitRow, outcome: SplitOutcome): void {
    const { hasFailed, timedAs, serviceMs, nowMs } = outcome;
    const ms = timedAs === 'unanswered' || (timedAs === 'answered' && !hasFailed) ? serviceMs : NaN;
    if (previous.slot !== slot && nowMs - previous.atMs <= maxPairGapMs) {
      row.pairs++;
      if (hasFailed !== previous.hasFailed) row[hasFailed ? 'failedAlone' : 'succeededAlone']++;
      if (!Number.isNaN(ms + previous.ms)) row.timed++;
      const isWorse = isSlower(ms, previous.ms);
      if (isWorse) row.slower++;
      else if (isSlower(previous.ms, ms)) row.quicker++;
      // A value of the plan may well stand for one user.
      if (this.#position < 0 && user !== previous.user) {
        if (isWorse) blame(row, 'slowerAgain', previous, slot, user);
        if (hasFailed && !previous.hasFailed) blame(row, 'failedAgain', previous, slot, user);
      }
    }
    previous.slot = slot;
    previous.hasFailed = hasFailed;
    previous.ms = ms;
    previous.atMs = nowMs;
    previous.user = user;
  }

  #learn(context: Context, text: string): Value {
    const id = idOf(text);
    const isHit = this.isOfCache && isCacheHit(text);
    const isKept = id < this.#firstLeftOut;
    const value = isKept
      ? { id, label: this.labelOf(context.mask(), text), isHit, slot: ++this.#slots }
      : { id: otherValues, label: '', isHit, slot: 0 };
    if (this.#known.size >= maxKnownTexts) this.#known = new Map(this.#kept);
    if (isKept || text.length <= splitLimits.valueLength) this.#known.set(text, value);
    if (isKept) this.#kept.set(text, value);
    if (this.#kept.size > this.#limit) {
      const [last, { id: lastId }] = [...this.#kept].reduce((one, other) => (other[1].id > one[1].id ? other : one));
      this.#kept.delete(last);
      this.#known.delete(last);
      this.#firstLeftOut = lastId;
    }
    return value;
  }

  readonly labelOf = (mask: TrafficMask, text: string): string => {
    // Each character of a header is one byte.
    const decoded = this.header === undefined ? text : Buffer.from(text, 'latin1').toString();
    const masked = mask.excerpt(decoded);
    const shown = this.#showsPrivate ? masked : withoutPrivate(this.name, masked);
    const { valueLength } = splitLimits;
    return (shown.length > valueLength ? `${shown.slice(0, valueLength - 1)}…` : shown).toWellFormed();
  };
}

const createState = (): StepState => ({
  splits: null,
  rows: [],
  slot: -1,
  hasFailed: false,
  ms: NaN,
  atMs: -Infinity,
  user: 0,
  blamed: { slowerAgain: new Map(), failedAgain: new Map() },
});

function blame(
  row: SplitRow,
  count: keyof StepState['blamed'],
  { blamed }: StepState,
  slot: number,
  user: number,
): void {
  if (blamed[count].get(slot) === user) row[count]++;
  else blamed[count].set(slot, user);
}

/** Returns a whole number above 0 with 52 bits, so that a million values hardly ever hit one of those that are kept. */
function idOf(text: string): number {
  const mixed = (hash: number): number => Math.imul(hash ^ (hash >>> 15), 0x2c1b3c6d) >>> 0;
  return 1 + mixed(hashOfText(text)) * 2 ** 20 + (mixed(hashOfText(`\n${text}`)) >>> 12);
}
