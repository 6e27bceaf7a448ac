/**
 * `scripts/test` is quick. CI (`--all`) adds the files named *.long.test.ts, and `--soak` those named *.soak.test.ts,
 * with new seeds and more rounds.
 */
export type Depth = 'quick' | 'all' | 'soak';

export const depth: Depth = (['all', 'soak'] as const).find((each) => each === process.env.TUTTI_TEST_DEPTH) ?? 'quick';

/** Returns the value for this run. Long tests need none for a quick run, which leaves them out. */
export function byDepth<Value>(values: { readonly quick?: Value; readonly all: Value; readonly soak: Value }): Value {
  return values[depth] ?? values.all;
}
