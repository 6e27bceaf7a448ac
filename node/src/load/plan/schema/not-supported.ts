/** Keys of the Rust tool that tutti does not support yet. A plan with one is refused, so that nobody relies on it. */
export const notSupported = ['config.pool.metricsReuseThresholdMs', 'config.pool.newConnectionThresholdMs'].map(
  (at) => ({
    at,
    what: 'guessing connection reuse from latency',
    instead: 'remove it',
  }),
);

/** Returns the message for a key in the list above, or null. */
export function notSupportedMessage(path: readonly (string | number)[]): string | null {
  const entry = notSupported.find(({ at }) => at === path.join('.'));
  return entry === undefined ? null : `"${String(path.at(-1))}" (${entry.what}) is not supported yet; ${entry.instead}`;
}
