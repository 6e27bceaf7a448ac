interface StepCounter {
  /** Makes the encoded form include the counter even if it is zero. */
  readonly isAlwaysEncoded?: true;
  /**
   * Marks a counter that explains other errors, but does not count failed requests itself. Tables show `brief` if it is
   * present.
   */
  readonly loss?: { readonly what: string; readonly meaning: string; readonly brief?: string };
}

const counters = {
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
} satisfies Record<string, StepCounter>;

/** The counters that every step has besides its requests. Measurements and reports use the same names. */
export type StepCounts = { [Name in keyof typeof counters]: number };

/** In the order of the JSON. */
export const stepCounters = Object.entries(counters).map(
  ([name, counter]): StepCounter & { readonly name: keyof StepCounts } => ({
    name: name as keyof StepCounts,
    ...counter,
  }),
);

export const lossCounters = stepCounters.flatMap(({ name, loss }) => (loss ? [{ name, ...loss }] : []));

/** Returns an object with a value for each counter. */
export function stepCounts(valueOf: (counter: (typeof stepCounters)[number]) => number): StepCounts {
  return Object.fromEntries(stepCounters.map((counter) => [counter.name, valueOf(counter)])) as StepCounts;
}
