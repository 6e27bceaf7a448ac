// The manual's rules for a baseline, for the histories of revisions.ts. It knows only what the service really did.
import type { Checkout } from './stack.ts';

export interface ExpectedPass {
  readonly checkout: Checkout;
  readonly run: string;
  /** What it was compared with. Empty if it was the first, or was accepted. */
  readonly had: readonly ExpectedPass[];
  /** The passes that count once it has passed, newest first. */
  readonly line: readonly ExpectedPass[];
  /** The last accepted revision, or the first that passed. */
  readonly origin: Checkout;
  readonly lacksRegion: boolean;
}

export interface Expectation {
  readonly kind: 'first' | 'not comparable' | 'compared' | 'rollback';
  readonly runs: readonly ExpectedPass[];
  readonly medianMs: number;
  /** The passes that go on counting if the test passes. */
  readonly line: readonly ExpectedPass[];
}

export class ExpectedGate {
  readonly #isRecent: boolean;
  readonly #hasResult: (run: string) => boolean;
  readonly #tests: { readonly revision: number | null; pass?: ExpectedPass }[] = [];
  line: readonly ExpectedPass[] = [];

  constructor(isRecent: boolean, hasResult: (run: string) => boolean) {
    this.#isRecent = isRecent;
    this.#hasResult = hasResult;
  }

  get passes(): readonly ExpectedPass[] {
    return this.#tests.flatMap(({ pass }) => pass ?? []);
  }

  /** Says what the next test must be compared with. */
  expect({ rate, revision }: Pick<Checkout, 'rate' | 'revision'>): Expectation {
    const usable = (passes: readonly ExpectedPass[]): readonly ExpectedPass[] =>
      passes.filter(({ checkout, run }) => this.#hasResult(run) && checkout.rate === rate);
    const at = this.#tests.findLastIndex((test) => test.revision === revision && test.pass !== undefined);
    const pass = this.#tests[at]?.pass;
    if (pass !== undefined && this.#tests.slice(at).some((test) => test.revision !== revision)) {
      const then = usable(pass.had).length > 0 ? usable(pass.had) : usable(pass.lacksRegion ? [] : [pass]);
      if (then.length > 0) return expectation('rollback', then, pass.line);
    }
    const runs = usable(this.line.slice(0, this.#isRecent ? 5 : 1));
    const kind = this.line.length === 0 ? 'first' : runs.length === 0 ? 'not comparable' : 'compared';
    return expectation(kind, runs, this.line);
  }

  /** Null stands for a test from a checkout without the revision. */
  noteTest(revision: number | null): void {
    this.#tests.push({ revision });
  }

  /** Notes that the last test has passed, or was accepted. */
  notePass(
    { checkout, run, lacksRegion }: Pick<ExpectedPass, 'checkout' | 'run' | 'lacksRegion'>,
    expected: Expectation,
    isAccepted: boolean,
  ): void {
    const startsAnew = isAccepted || expected.kind === 'first';
    const counts = isAccepted || !lacksRegion;
    const line: ExpectedPass[] = startsAnew ? [] : [...expected.line];
    const had = startsAnew ? [] : expected.runs;
    const pass = { checkout, run, had, line, origin: had[0]?.origin ?? checkout, lacksRegion: !counts };
    this.#tests.at(-1)!.pass = pass;
    if (!counts) return;
    line.unshift(pass);
    this.line = line;
  }
}

function expectation(
  kind: Expectation['kind'],
  runs: readonly ExpectedPass[],
  line: readonly ExpectedPass[],
): Expectation {
  const times = runs.map(({ checkout }) => checkout.responseMs).sort((one, other) => one - other);
  const middle = (times.length - 1) / 2;
  return { kind, runs, line, medianMs: (times[Math.floor(middle)]! + times[Math.ceil(middle)]!) / 2 };
}
