import crypto from 'node:crypto';
import { EventEmitter } from 'node:events';
import { syncBuiltinESMExports } from 'node:module';
import net, { type OnReadOpts } from 'node:net';
import type { EventLoop } from '../../../../node/src/load/generator/event-loop.ts';
import type { World } from '../../cluster-run/world.ts';
import type { Target } from '../target.ts';

export type Server = Pick<Target, 'accept' | 'stop'>;

interface Timer {
  cancel(): void;
  unref(): Timer;
}

let world: World | undefined;
let target: Server;
let uuids = 0;

/** From now on, timers belong to this world, and every connection leads to this target. */
export function enter(nextWorld: World, nextTarget: Server, seed: number): void {
  [world, target, uuids] = [nextWorld, nextTarget, seed];
}

/** Sets the clocks to 0. A build compares them as it loads, and at another time a rounding error would decide its ties. */
export function leave(): void {
  world = undefined;
}

const nowMs = (): number => world?.nowMs ?? 0;

/** A generator's event loop, on which work takes no time. Each turn takes a little, so that polling comes to an end. */
export const idleLoop: Omit<EventLoop, 'nowMs'> = {
  at: (atMs: number, callback: () => void) => world!.after(Math.max(0.001, atMs - nowMs()), callback),
  busyMs: () => 0,
  cpuMs: () => 0,
};

function startTimer(callback: () => void, ms: number, repeats: boolean): Timer {
  const fire = (): void => {
    if (repeats) timer.cancel = world!.after(ms, fire);
    callback();
  };
  const timer: Timer = { cancel: idleLoop.at(nowMs() + ms, fire), unref: () => timer };
  return timer;
}

function connect({ onread }: { onread: OnReadOpts }): EventEmitter {
  const buffer = onread.buffer as Buffer;
  let isOpen = true;
  const receive = target.accept({
    write: (text) => isOpen && onread.callback(buffer.write(text), buffer),
    end: () => isOpen && socket.emit('close'),
  });
  const socket: EventEmitter = Object.assign(new EventEmitter(), {
    writableLength: 0,
    destroy: () => (isOpen = false),
    write(bytes: Buffer, onWritten?: () => void) {
      receive(bytes);
      if (onWritten) queueMicrotask(onWritten);
    },
  });
  // Releases connect at different moments. Any delay would shift their timers apart, and so decide ties between users.
  world!.after(0, () => isOpen && socket.emit('connect'));
  return socket;
}

/**
 * Replaces the clocks, timers, sockets and randomness of this process for good. Replacing those of Node.js lets earlier
 * releases run unchanged. Call it before the product is loaded, and never in a worker of Vitest.
 */
export function simulateMachine(): void {
  const cancel = (timer?: Timer | null): void => timer?.cancel();
  Object.assign(globalThis, {
    setTimeout: (callback: () => void, ms = 0) => startTimer(callback, ms, false),
    setInterval: (callback: () => void, ms: number) => startTimer(callback, ms, true),
    clearTimeout: cancel,
    clearInterval: cancel,
  });
  performance.now = nowMs;
  process.hrtime.bigint = () => BigInt(Math.round(nowMs() * 1e6));
  Date.now = () => 1_800_000_000_000 + Math.floor(nowMs());
  Math.random = () => world?.random.next() ?? 0.5;
  crypto.randomUUID = () => `${(uuids++).toString(16).padStart(8, '0')}-0000-4000-8000-000000000000`;
  Object.assign(net, { connect });
  syncBuiltinESMExports();
}
