/** How much a summary shows of what it can do without. Steps, failed thresholds and the headline are always shown. */
export interface Detail {
  /** Whether the table splits times by outcome and, if the load was sent as planned, into service time and lateness. */
  readonly splitsTimes: boolean;
  /** Whether empty lines separate all sections, and not only the headline from the rest. */
  readonly hasGaps: boolean;
  /** How many of the causes may show a response body. */
  readonly bodies: number;
  /** Whether a long cause takes several lines, instead of being cut off. */
  readonly wrapsCauses: boolean;
  /** If there are more thresholds than this, some of those that passed are only counted. */
  readonly thresholds: number;
  /** Whether "what failed" lists the problems that are no failed requests. */
  readonly hasLosses: boolean;
  readonly causes: number;
  readonly serverTimings: number;
  /** Whether a query with several series shows them all, and not only its worst. */
  readonly hasAllSeries: boolean;
  readonly stages: number;
  /** Of each split. */
  readonly splitRows: number;
}

/** With six thresholds, the summary of five steps without failures still fits a terminal of 24 rows. */
export const fullDetail: Detail = {
  splitsTimes: true,
  hasGaps: true,
  bodies: 5,
  wrapsCauses: true,
  thresholds: 6,
  hasLosses: true,
  causes: 5,
  serverTimings: 5,
  hasAllSeries: true,
  stages: 6,
  splitRows: 8,
};

type Omissions = readonly Partial<Detail>[];

/** Returns `fullDetail`, and then levels that each leave out one more thing. */
const levelsOf = (omissions: Omissions): readonly Detail[] =>
  omissions.reduce<readonly Detail[]>((levels, next) => [...levels, { ...levels.at(-1)!, ...next }], [fullDetail]);

const minor: Omissions = [{ hasGaps: false }, ...[4, 3, 2, 1, 0].map((bodies) => ({ bodies })), { wrapsCauses: false }];

/** For a summary that must fit the screen. Even without any cause, its headline names the most frequent one. */
export const levelsOfShort = levelsOf([
  { splitsTimes: false },
  ...minor,
  { hasAllSeries: false },
  { thresholds: 1 },
  { stages: 3 },
  { splitRows: 3 },
  { stages: 0 },
  { serverTimings: 0 },
  { splitRows: 0 },
  { hasLosses: false },
  ...[4, 3, 2, 1, 0].map((causes) => ({ causes })),
]);

/** For a summary that scrolls anyway, and so keeps its whole table and its causes. */
export const levelsOfLong = levelsOf([...minor, { thresholds: 1 }]);
