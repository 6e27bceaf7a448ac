import { Histogram, wholeOf } from './histogram/histogram.ts';

/** The response and service times of the same requests. */
export interface Times {
  readonly responseUs: Histogram;
  readonly serviceUs: Histogram;
}

export const createTimes = (): Times => ({ responseUs: new Histogram(), serviceUs: new Histogram() });

export function addTimes(into: Times, from: Times): Times {
  into.responseUs.add(from.responseUs);
  into.serviceUs.add(from.serviceUs);
  return into;
}

const failedKinds = 1_000;

/**
 * Combines the status and the outcome of a response into one number, its kind. A successful 200 has the kind 200, and a
 * 200 that failed an assertion has the kind 1200.
 */
export const kindOf = (status: number, hasFailed: boolean): number => (hasFailed ? failedKinds + status : status);
export const statusOfKind = (kind: number): number => kind % failedKinds;
export const isFailedKind = (kind: number): boolean => kind >= failedKinds;

type Extremes = [minResponseUs: number, maxResponseUs: number, minServiceUs: number, maxServiceUs: number];

/**
 * Splits the times of a step's responses by kind (see `kindOf`). Nearly all responses are of the lowest kind, so that
 * kind has no histograms: its times are `all`, the times of all responses, minus the times of the other kinds. This
 * makes the split almost free for the leader.
 */
export class AnswerTimes {
  /** Infinity until the first response is recorded. */
  lowestKind = Infinity;
  /** The shortest and longest times of the lowest kind. */
  extremes: Extremes = [Infinity, 0, Infinity, 0];
  readonly others = new Map<number, Times>();

  /** Records a response here and in `all`. */
  record(all: Times, kind: number, responseUs: number, serviceUs: number): void {
    if (kind < this.lowestKind) this.#lower(all, kind);
    const response = wholeOf(responseUs);
    const service = wholeOf(serviceUs);
    all.responseUs.record(response);
    all.serviceUs.record(service);
    if (kind === this.lowestKind) return this.#widen(response, response, service, service);
    const times = this.#other(kind);
    times.responseUs.record(response);
    times.serviceUs.record(service);
  }

  /** Adds the responses of another step here and to `all`. */
  add(all: Times, from: AnswerTimes, allFrom: Times): void {
    if (from.lowestKind < this.lowestKind) this.#lower(all, from.lowestKind);
    if (from.lowestKind === this.lowestKind) this.#widen(...from.extremes);
    else if (from.lowestKind < Infinity) addTimes(this.#other(from.lowestKind), from.#lowest(allFrom));
    for (const [kind, times] of from.others) addTimes(this.#other(kind), times);
    addTimes(all, allFrom);
  }

  /** Returns the times of the chosen kinds. */
  of(all: Times, isChosen: (kind: number) => boolean): Times {
    const chosen = createTimes();
    if (this.lowestKind < Infinity && isChosen(this.lowestKind)) addTimes(chosen, this.#lowest(all));
    for (const [kind, times] of this.others) if (isChosen(kind)) addTimes(chosen, times);
    return chosen;
  }

  /** The caller must reset `all` itself. */
  reset(): void {
    this.lowestKind = Infinity;
    this.extremes = [Infinity, 0, Infinity, 0];
    this.others.clear();
  }

  #lowest(all: Times): Times {
    if (this.others.size === 0) return all;
    const others = createTimes();
    for (const times of this.others.values()) addTimes(others, times);
    const [minResponse, maxResponse, minService, maxService] = this.extremes;
    return {
      responseUs: all.responseUs.without(others.responseUs, { min: minResponse, max: maxResponse }),
      serviceUs: all.serviceUs.without(others.serviceUs, { min: minService, max: maxService }),
    };
  }

  #lower(all: Times, kind: number): void {
    if (this.lowestKind < Infinity) {
      const times = this.#lowest(all);
      addTimes(this.#other(this.lowestKind), times);
      this.extremes = [Infinity, 0, Infinity, 0];
    }
    this.lowestKind = kind;
  }

  #widen(minResponse: number, maxResponse: number, minService: number, maxService: number): void {
    const { extremes } = this;
    if (minResponse < extremes[0]) extremes[0] = minResponse;
    if (maxResponse > extremes[1]) extremes[1] = maxResponse;
    if (minService < extremes[2]) extremes[2] = minService;
    if (maxService > extremes[3]) extremes[3] = maxService;
  }

  #other(kind: number): Times {
    let times = this.others.get(kind);
    if (times === undefined) this.others.set(kind, (times = createTimes()));
    return times;
  }
}
