import { Random } from '../../world/random.ts';

/** A part of the plans does without these, so that the basic features also meet in simple plans. */
const advancedFeatures = [
  'defaults',
  'collections',
  'each',
  'nextRow',
  'clearCookies',
  'chains',
  'off',
  'newSources',
  'scenarioIteration',
  'namedSessions',
  'resources',
  'arrivals',
  'timestamps',
  'methods',
];

/** Without these, every iteration ends within the few seconds that a stop leaves it. */
const lengthyFeatures = ['slow', 'silent', 'retries', 'thinkTime', 'repeat', 'nextRow', 'forEach'];

/** Some rules apply only where many features come together, so most plans have a theme that brings them together. */
const themes = [
  { with: ['scenarios', 'cache', 'simpleRequests'], without: ['ownLoads', 'rates', 'auth'] },
  { with: ['onStart', 'durations', 'dataFile', 'simpleRequests'], without: ['scenarios'] },
  { with: ['spellings', 'expressions', 'filters', 'overrides'], without: ['scenarios', 'simpleRequests'] },
  { with: ['ownLoads', 'chains', 'flaky', 'stops', 'simpleRequests'], without: [] },
  { with: [], without: [] },
  { with: [], without: [] },
];

/** Each plan uses a random half of the features, but uses them often, so that any two of them meet in some plans. */
export class Dice extends Random {
  readonly mayStop: boolean;
  readonly #seed: number;
  readonly #excluded: readonly string[];
  readonly #theme: Record<'with' | 'without', readonly string[]> = this.pick(themes);
  #names = 0;

  constructor(seed: number, excluded: readonly string[]) {
    super(seed, 'plan');
    this.#seed = seed;
    this.#excluded = [...excluded, ...this.#theme.without, ...(this.chance(0.3) ? advancedFeatures : [])];
    this.mayStop = this.uses('stops', 0.3);
    if (this.mayStop) this.#excluded = [...this.#excluded, ...lengthyFeatures];
  }

  has(feature: string): boolean {
    return (
      !this.#excluded.includes(feature) &&
      (this.#theme.with.includes(feature) || new Random(this.#seed, feature).chance(0.5))
    );
  }

  uses(feature: string, probability = 1): boolean {
    return this.has(feature) && this.chance(probability);
  }

  /** Returns dice whose throws leave the rest of the plan as it is, so that the fixed sample keeps its rare cases. */
  apart(label: string): Dice {
    return new Dice(Math.floor(new Random(this.#seed, label).between(0, 1e9)), this.#excluded);
  }

  whole(min: number, max: number): number {
    return Math.floor(this.between(min, max + 1));
  }

  several<Item>(min: number, max: number, draw: (at: number) => Item): Item[] {
    return Array.from({ length: this.whole(min, max) }, (_item, at) => draw(at));
  }

  oneOf<Item>(...draws: readonly (() => Item)[]): Item {
    return this.pick(draws)();
  }

  name(prefix: string): string {
    return `${prefix}${++this.#names}`;
  }
}
