import { ConnectionError, errorCode } from './frames.ts';

/** Ten frames for each stream of a full connection. */
const maxFrames = 10_000;
/** A quiet stream may get any number of keepalive pings over the hours, so only a high rate is a flood. */
const periodMs = 10_000;

/** Detects a server that keeps the client busy with frames that advance no request, whatever their type. */
export class FloodGuard {
  readonly #nowMs: () => number;
  #frames = 0;
  #progress = -1;
  #sinceMs = 0;

  constructor(nowMs: () => number) {
    this.#nowMs = nowMs;
  }

  /**
   * Counts a received frame. `progress` is a number that grows whenever a request or a response advances, and
   * `stalledFrames` wait for the server to read them. @throws ConnectionError
   */
  count(progress: number, stalledFrames: number): void {
    if (stalledFrames > maxFrames) throw flood();
    if (++this.#frames < maxFrames) return;
    const nowMs = this.#nowMs();
    if (progress === this.#progress && nowMs - this.#sinceMs < periodMs) throw flood();
    this.#frames = 0;
    this.#progress = progress;
    this.#sinceMs = nowMs;
  }
}

const flood = (): Error => new ConnectionError('it floods the connection with frames', errorCode.ENHANCE_YOUR_CALM);
