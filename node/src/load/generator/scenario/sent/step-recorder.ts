import { createHmac } from 'node:crypto';
import type { StepMeasurements } from '../../../measure/measurements.ts';
import {
  addDistinct,
  type DistinctName,
  maxDistinct,
  type SentCount,
  type SentValues,
  sentValues,
} from '../../../measure/sent.ts';
import { type ComparedRequest, Fingerprinter } from './fingerprint.ts';

const valuesOf = (measured: StepMeasurements): SentValues => (measured.sent ??= sentValues.create());

/** Records each value only in the interval in which this generator first sees it, so that later intervals stay small. */
export class DistinctRecorder {
  isFull = false;
  readonly #seen = new Set<number>();
  readonly #measured: StepMeasurements;
  readonly #name: DistinctName;
  readonly #convert: (value: number) => number;

  constructor(measured: StepMeasurements, name: DistinctName, convert = (value: number): number => value) {
    this.#measured = measured;
    this.#name = name;
    this.#convert = convert;
  }

  add(value: number): void {
    if (this.isFull || this.#seen.has(value)) return;
    this.isFull = this.#seen.add(value).size > maxDistinct;
    addDistinct(valuesOf(this.#measured), this.#name, this.isFull ? 'many' : [this.#convert(value)]);
  }
}

/** Records what one step sends. */
export class StepRecorder {
  readonly #measured: StepMeasurements;
  readonly #fingerprinter: Fingerprinter;
  readonly #requests: DistinctRecorder | null;
  /** A request without variables is the same object each time. One with a body is not kept, because it may be large. */
  #previous: ComparedRequest | null = null;

  /** `key` must be the same for this step on all nodes. Without it, requests are not compared. */
  constructor(measured: StepMeasurements, key: string | null, comparesMethods = false) {
    this.#fingerprinter = new Fingerprinter(comparesMethods);
    this.#measured = measured;
    this.#requests = key === null ? null : new DistinctRecorder(measured, 'requests', (value) => digestOf(key, value));
  }

  /** Records a request with its cookies and credentials, a message, or the input of a call. */
  request(sent: ComparedRequest): void {
    const requests = this.#requests;
    if (sent === this.#previous || requests?.isFull === true) return;
    const fingerprint = requests && this.#fingerprinter.of(sent);
    if (fingerprint === null) return this.count('uncompared');
    if (sent.body === null) this.#previous = sent;
    requests!.add(fingerprint);
  }

  count(name: SentCount): void {
    const { counts } = valuesOf(this.#measured);
    counts.set(name, (counts.get(name) ?? 0) + 1);
  }
}

const digestOf = (key: string, fingerprint: number): number =>
  createHmac('sha256', key).update(String(fingerprint)).digest().readUInt32BE();
