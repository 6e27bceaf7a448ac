/** Measures how long each key has been present without interruption. */
export class PresenceTimer {
  readonly #since = new Map<string, number>();

  /** Takes the keys that are present now. */
  update(keys: readonly string[], nowMs: number): void {
    for (const key of [...this.#since.keys()]) if (!keys.includes(key)) this.#since.delete(key);
    for (const key of keys) if (!this.#since.has(key)) this.#since.set(key, nowMs);
  }

  durationsMs(nowMs: number): ReadonlyMap<string, number> {
    return new Map([...this.#since].map(([key, sinceMs]) => [key, nowMs - sinceMs]));
  }
}
