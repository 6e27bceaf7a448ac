import { statSync } from 'node:fs';
import { getPriority } from 'node:os';
import { extname } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { Log } from '../../../lib/log.ts';
import type { GeneratorProcess } from './generator-process.ts';

/** The extension is that of this file: `.ts` in a clone, `.js` in the installed package. */
const entryName = `main${extname(import.meta.url)}`;
export const generatorEntry = fileURLToPath(new URL(`../../generator/${entryName}`, import.meta.url));

/** Returns the path of the running Node.js. If npm has deleted or replaced the file, this is a path in /proc. */
function nodePath(): string {
  if (process.platform !== 'linux') return process.execPath;
  const running = `/proc/${process.pid}/exe`;
  const { dev, ino } = statSync(running, { throwIfNoEntry: false }) ?? {};
  if (ino === undefined) return process.execPath;
  const installed = statSync(process.execPath, { throwIfNoEntry: false });
  return installed?.ino === ino && installed.dev === dev ? process.execPath : running;
}

/**
 * Returns the command that starts a generator. Each generator has one V8 helper thread, like the node itself
 * (bin/tutti): with more, garbage collection would occupy all cores of a small machine, and generators scale by
 * processes anyway. They do not get `--initial-old-space-size`, which made their frequent small collections slower on
 * an overloaded machine. Without a limit, Node.js 24 lets the young generation grow to 100 MB and more. V8's memory
 * reducer would compact the heap every 100 seconds, in a pause of about 20 ms.
 */
export function generatorCommand(entry = generatorEntry): readonly string[] {
  return [nodePath(), '--v8-pool-size=1', '--max-semi-space-size=8', '--no-memory-reducer', entry];
}

/**
 * Half the range of nice. When both want the same core, the kernel gives the consensus nine times as much CPU time as a
 * generator.
 */
const niceIncrement = 10;

/**
 * Starts generators at a lower priority, so that the load does not compete with the consensus. If that is not possible,
 * it logs a warning once. Without a command, generators keep the priority of this process.
 */
export class NiceCommand {
  readonly #niceCommand: string | null;
  readonly #log: Log;
  #hasLogged = false;
  #missing = false;

  constructor(niceCommand: string | null, log: Log) {
    this.#niceCommand = niceCommand;
    this.#log = log;
  }

  command(entry: string): readonly string[] {
    const node = generatorCommand(entry);
    return this.#niceCommand === null || this.#missing
      ? node
      : [this.#niceCommand, '-n', String(niceIncrement), ...node];
  }

  /** Handles a failed start. Returns true if `nice` was missing, so that a retry without it may succeed. */
  failed({ missingProgram }: GeneratorProcess, reason: string): boolean {
    if (missingProgram === null || missingProgram !== this.#niceCommand) return false;
    this.#missing = true;
    this.#logOnce(reason);
    return true;
  }

  check(pid: number): void {
    if (this.#niceCommand === null || this.#missing) return;
    const expected = Math.min(19, getPriority() + niceIncrement);
    try {
      const actual = getPriority(pid);
      if (actual < expected) this.#logOnce(`a generator runs at priority ${actual}`);
    } catch {
      // The generator has ended since it sent its message. Its exit is reported elsewhere.
    }
  }

  #logOnce(why: string): void {
    if (this.#hasLogged) return;
    this.#hasLogged = true;
    this.#log.warn(
      { why },
      `generators compete with this process for CPU: '${this.#niceCommand} -n ${niceIncrement}' had no effect`,
    );
  }
}
