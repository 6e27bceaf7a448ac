import { isDeepStrictEqual } from 'node:util';
import { Random } from '../world/random.ts';
import { type Pipeline, type Platform, Repository } from './repository.ts';
import { marker, planWith, serviceWith } from './service.ts';
import type { StandIn } from './stand-in.ts';

/** The truth about a revision. Each level is slower by half than the one below. */
interface Revision {
  readonly level: number;
  readonly step: string;
  readonly rate: number;
  readonly margin: number;
}

interface Change {
  readonly revision: Revision;
  readonly isMarked: boolean;
  readonly pipeline: Pipeline;
}

/** Noise decides some of the first three. `slowAgain` is a further job of a regression that the main branch has seen. */
export type Kind = 'sound' | 'slow' | 'slowAgain' | 'outage' | 'changed' | 'accepted' | 'fork';

export interface Judged {
  readonly kind: Kind;
  readonly hasFailed: boolean;
  /** What no noise can explain. */
  readonly faults: readonly string[];
}

const allowedCodes: Readonly<Record<Kind, readonly (number | null)[]>> = {
  sound: [0, 99],
  slow: [0, 99],
  slowAgain: [0, 99],
  outage: [99],
  changed: [104],
  accepted: [0],
  fork: [0],
};

/** A team that pushes, proposes, repeats and accepts changes. It judges each job by the truth, and never reads a result. */
class History {
  readonly judged: Judged[] = [];
  readonly #seed: number;
  readonly #random: Random;
  readonly #repository: Repository;
  readonly #tutti: StandIn;
  readonly #pushes: Change[] = [];
  readonly #seenOnMain = new Set<Revision>();
  #agreed: Revision = { level: 0, step: 'home', rate: 40, margin: 25 };
  #agreedId = 0;

  constructor(seed: number, platform: Platform, tutti: StandIn) {
    this.#seed = seed;
    this.#random = new Random(seed, 'history');
    this.#repository = new Repository(platform, { PATH: tutti.path });
    this.#tutti = tutti;
  }

  async play(jobs: number): Promise<void> {
    await this.#run(this.#push(this.#agreed));
    const episodes = [
      () => this.#soundWork(),
      () => this.#soundWork(),
      () => this.#regression(),
      () => this.#regression(),
      () => this.#outage(),
      () => this.#changedPlan(),
      () => this.#changedMargin(),
      () => this.#run(this.#random.pick(this.#pushes)),
      () => this.#run(this.#request(this.#random.pick([this.#slower(), this.#otherPlan()]), { isFork: true })),
    ];
    while (this.judged.length < jobs) for (const episode of this.#random.shuffled(episodes)) await episode();
  }

  async #soundWork(): Promise<void> {
    await this.#run(this.#request(this.#agreed));
    await this.#pushOften(this.#agreed);
  }

  async #regression(): Promise<void> {
    const slower = this.#slower();
    await this.#run(this.#request(slower));
    await this.#pushOften(slower);
    await this.#run(this.#pushes.at(-1)!);
    await (slower.level < 5 && this.#random.chance(0.3) ? this.#accept(slower) : this.#run(this.#push(this.#agreed)));
  }

  /** Not even the marker may make an outage the baseline. */
  async #outage(): Promise<void> {
    const change = this.#push(this.#agreed, this.#random.chance(0.3));
    await this.#run(change, this.#random.pick([0.3, 1]));
    await this.#run(this.#random.chance(0.5) ? change : this.#push(this.#agreed));
  }

  async #changedPlan(): Promise<void> {
    const changed = this.#otherPlan();
    await this.#run(this.#random.chance(0.5) ? this.#request(changed) : this.#push(changed));
    if (this.#random.chance(0.6)) await this.#accept(changed);
  }

  async #changedMargin(): Promise<void> {
    const changed = { ...this.#agreed, margin: 26 };
    await this.#pushOften(changed);
    await this.#run(this.#push({ ...changed, level: changed.level + 1 }));
  }

  async #accept(revision: Revision): Promise<void> {
    await this.#run(this.#request(revision, { isMarked: true }));
    // The marker of a request must not change what others are compared with.
    await this.#run(this.#request(revision));
    await this.#run(this.#push(revision, true));
  }

  async #pushOften(revision: Revision): Promise<void> {
    for (let left = this.#random.pick([1, 2, 3]); left > 0; left--) await this.#run(this.#push(revision));
  }

  #slower(): Revision {
    return { ...this.#agreed, level: this.#agreed.level + 1 };
  }

  #otherPlan(): Revision {
    const { rate } = this.#agreed;
    const change = this.#random.pick([{ step: `page${this.judged.length}` }, { rate: rate === 40 ? 50 : 40 }]);
    return { ...this.#agreed, ...change };
  }

  #push(revision: Revision, isMarked = false): Change {
    const [one, other] = this.#random.shuffled([`Merge a branch\n\nChange it ${isMarked ? marker : ''}`, 'Fix a typo']);
    this.#pushes.push({ revision, isMarked, pipeline: this.#repository.push(planWith(revision), one!, other!) });
    return this.#pushes.at(-1)!;
  }

  #request(revision: Revision, { isMarked = false, isFork = false } = {}): Change {
    const title = `Change it ${isMarked ? marker : ''}`;
    return { revision, isMarked, pipeline: this.#repository.request(planWith(revision), title, { isFork }) };
  }

  #kindOf({ revision, isMarked, pipeline }: Change, failedShare: number): Kind {
    if (failedShare > 0) return 'outage';
    if (pipeline.request?.isFork) return 'fork';
    if (isMarked || this.judged.length === 0) return 'accepted';
    if (revision.step !== this.#agreed.step || revision.rate !== this.#agreed.rate) return 'changed';
    if (revision.level <= this.#agreed.level) return 'sound';
    return this.#seenOnMain.has(revision) ? 'slowAgain' : 'slow';
  }

  async #run(change: Change, failedShare = 0): Promise<void> {
    const { revision, pipeline } = change;
    const [kind, name] = [this.#kindOf(change, failedShare), `job ${this.judged.length}`];
    const [{ platform }, tutti] = [this.#repository, this.#tutti];
    const [cachedBefore, runsBefore] = [platform.cached, tutti.runs];
    tutti.site = serviceWith(new Random(this.#seed, name), 1.5 ** revision.level, failedShare);
    const { code, summary } = await this.#repository.run(pipeline);
    const isMain = pipeline.push !== undefined;
    const faults = [
      !allowedCodes[kind].includes(code) && `ended with ${code}`,
      kind === 'changed' && tutti.runs > runsBefore && 'sent load',
      kind === 'fork' && !summary.includes('from a fork') && 'did not say that it compared nothing',
      code !== 0 && !change.isMarked && !summary.includes(marker) && 'did not say how to accept',
      (code !== 0 || !isMain) && !isDeepStrictEqual(platform.cached, cachedBefore) && 'changed the cache',
      Object.keys(platform.cached).length > 12 && 'let the cache grow',
    ].flatMap((fault) => (fault === false ? [] : `seed ${this.#seed}, ${name} (${kind}) ${fault}`));
    this.judged.push({ kind, hasFailed: code !== 0, faults });
    if (isMain) this.#seenOnMain.add(revision);
    if (isMain && kind === 'accepted' && pipeline.id > this.#agreedId)
      [this.#agreed, this.#agreedId] = [revision, pipeline.id];
  }
}

/** Runs at least this many jobs of a new repository. */
export async function playHistory(
  seed: number,
  jobs: number,
  platform: Platform,
  tutti: StandIn,
): Promise<readonly Judged[]> {
  const history = new History(seed, platform, tutti);
  await history.play(jobs);
  return history.judged;
}
