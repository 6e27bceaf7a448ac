// Preloaded into nodes and their generators as slow-time.ts?N: makes their monotonic clocks and timers N times slower.
const slowdown = Number(new URL(import.meta.url).search.slice(1));
const now = performance.now.bind(performance);
const nanoseconds = process.hrtime.bigint.bind(process.hrtime);

performance.now = () => now() / slowdown;
process.hrtime.bigint = () => nanoseconds() / BigInt(slowdown);
for (const name of ['setTimeout', 'setInterval'] as const) {
  const start = globalThis[name];
  const slowly = (callback: (...given: unknown[]) => void, ms = 0, ...given: unknown[]): NodeJS.Timeout =>
    start(callback, Math.min(ms * slowdown, 2 ** 31 - 1), ...given);
  Object.assign(globalThis, { [name]: slowly });
}
