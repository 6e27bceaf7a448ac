interface KnownSeed {
  readonly seed: number;
  readonly showed: string;
}

/**
 * Seeds that always run: they failed once, or reach a rare situation. A change of the simulator changes the meaning of
 * a seed, so the reason matters most, and each should have a unit test with its scenario code.
 */
export const knownSeeds: readonly KnownSeed[] = [
  {
    seed: 19,
    showed: 'reordering with a deep pipeline resent the window over and over: three million steps (core)',
  },
  { seed: 34, showed: 'a member lost its disk before it was bound, and the old content counted for the new disk (M9)' },
  {
    seed: 801125,
    showed: 'a member that was behind refused forever a leader that the others had admitted again with a new disk (M9)',
  },
  { seed: 500104, showed: 'a removed member whose log began after its removal never learned of it' },
  { seed: 1565, showed: 'the simulator took a membership change during a full queue for an excess proposal' },
  { seed: 15_877, showed: 'a snapshot of a later term was acknowledged to the leader of an earlier one' },
];

/** The same for whole members (`--whole`). */
export const knownWholeSeeds: readonly KnownSeed[] = [
  { seed: 30_074, showed: 'a refused session command ran because of a later copy' },
  { seed: 30_255, showed: "a founder that lost the race refused the cluster's snapshot forever" },
];
