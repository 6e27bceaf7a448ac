import { monotonicMs } from '../../node/src/lib/clock.ts';
import { systemLoop, type EventLoop } from '../../node/src/load/generator/event-loop.ts';

/** Returns the real event loop with a clock that the test controls. */
export function loopWith(nowMs: () => number): EventLoop {
  return { ...systemLoop, nowMs, at: (atMs, callback) => systemLoop.at(monotonicMs() + (atMs - nowMs()), callback) };
}
