// Each row here declares a counter. Its type, merging, encoding and place in the result follow from the
// row. A counter has the same name everywhere, and the order of the rows is the order in JSON.

interface Declaration {
  /** Makes the encoded form include the counter even if it is zero. */
  readonly isAlwaysEncoded?: true;
  /**
   * Marks a counter that explains other errors, but does not count failed requests itself. Tables show `brief` if it is
   * present.
   */
  readonly loss?: { readonly what: string; readonly meaning: string; readonly brief?: string };
}

const ofStep = {
  extractionsFailed: {
    isAlwaysEncoded: true,
    loss: { what: 'not extracted', meaning: 'the response had no such value, or several for a JSONPath' },
  },
  /** Requests sent again because the target had not taken them. `requests` counts them once. */
  resent: {},
  /** Redirects that were followed. `requests` and `statuses` count only the last response of each request. */
  redirects: {},
  /** Cookies that were not kept, because a browser would refuse them. */
  cookiesRefused: {
    loss: {
      what: 'cookies refused',
      meaning:
        'browsers would not keep them either, because they are for another domain, exceed the limit of 180 for a site or, if marked Secure, need https',
      brief: 'a browser would not keep them either',
    },
  },
} satisfies Record<string, Declaration>;

const ofScenario = {
  /** Iterations that the end of the run cut short through no fault of the target. */
  cutShort: {},
  /** Users whose `onStop` had not begun or not ended when the run ended. */
  unfinishedStops: {},
} satisfies Record<string, Declaration>;

export type StepCounts = { [Name in keyof typeof ofStep]: number };
export type ScenarioCounts = { [Name in keyof typeof ofScenario]: number };
export type Counter<Name> = Declaration & { readonly name: Name };

const listOf = <Name extends string>(table: Record<Name, Declaration>): readonly Counter<Name>[] =>
  (Object.keys(table) as Name[]).map((name) => ({ name, ...table[name] }));

export const stepCounters = listOf(ofStep);
export const scenarioCounters = listOf(ofScenario);
export const lossCounters = stepCounters.flatMap(({ name, loss }) => (loss ? [{ name, ...loss }] : []));

/** Returns an object with a value for each counter. */
export function byCounter<Name extends string>(
  counters: readonly Counter<Name>[],
  valueOf: (counter: Counter<Name>) => number,
): Record<Name, number> {
  const counts = {} as Record<Name, number>;
  for (const counter of counters) counts[counter.name] = valueOf(counter);
  return counts;
}
