import { spawn, type ChildProcess } from 'node:child_process';
import { createInterface } from 'node:readline';
import type { FromGenerator, ToGenerator } from '../../generator/messages.ts';
import type { Log } from '../../../lib/log.ts';
import { withStreams } from '../../../lib/process/machine-limits.ts';
import { generatorEnvironment } from './generator-environment.ts';

/** A failing generator may write endlessly, but the first lines show the cause. */
const maxStderrLines = 50;
/** Generators exit when their channel closes. One that has not exited after this time is killed. */
const exitGraceMs = 1_000;

export interface GeneratorProcessEvents {
  onMessage(message: FromGenerator): void;
  /** Called once, when the process has ended or could not be started. */
  onExit(reason: string): void;
  /** Hides the secrets in a line of standard error, to which a plan's code can also write directly. */
  mask?(line: string): string;
}

/**
 * Runs a generator as a child process. It exits when this process ends, because that closes its channel. `command`
 * includes any `nice` prefix, and `code` is the code that the generator loads (generator/module-code.ts).
 */
export class GeneratorProcess {
  /** The name of the missing program, if the process could not start because that program does not exist. */
  missingProgram: string | null = null;
  /** Whether it may be waiting at a breakpoint. */
  isDebugged = false;
  readonly #child: ChildProcess;
  readonly #gone: Promise<void>;
  #isGone = false;
  #events: GeneratorProcessEvents | null = null;

  /** Throws EMFILE. Any other failure to start is reported to `onExit`. */
  constructor(command: readonly string[], code: Buffer, log: Log) {
    const child = spawn(command[0]!, command.slice(1), {
      // Without code, use no pipe: the generator would wait for it to close while this process is busy loading modules.
      stdio: [code.length === 0 ? 'ignore' : 'pipe', 'ignore', 'pipe', 'ipc'],
      serialization: 'advanced',
      env: generatorEnvironment(process.env),
    });
    this.#child = withStreams(child, 'all generators');
    // If a generator ends before it has read everything, 'exit' reports it.
    this.#child.stdin?.on('error', () => undefined).end(code);
    this.#gone = new Promise((resolve) => {
      const end = (reason: string): void => {
        if (this.#isGone) return;
        this.#isGone = true;
        resolve();
        this.#events?.onExit(reason);
      };
      this.#child.once('error', (error: NodeJS.ErrnoException) => {
        // Also emitted if a message cannot be sent. The process is then still alive, and 'exit' reports its end.
        if (this.#child.pid !== undefined) return;
        if (error.code === 'ENOENT') this.missingProgram = command[0]!;
        end(error.message);
      });
      this.#child.once('exit', (code, signal) => end(signal === null ? `exit code ${code ?? -1}` : `signal ${signal}`));
    });
    this.#child.on('message', (message) => this.#events?.onMessage(message as FromGenerator));
    let lines = 0;
    createInterface({ input: this.#child.stderr! }).on('line', (line) => {
      this.isDebugged ||= line === 'Debugger attached.';
      if (++lines <= maxStderrLines)
        log.warn({ generatorPid: this.#child.pid }, `generator: ${this.#events?.mask?.(line) ?? line}`);
    });
  }

  get pid(): number | undefined {
    return this.#child.pid;
  }

  get isAlive(): boolean {
    return !this.#isGone;
  }

  /** Call this before the first `send`. A generator sends nothing until it has received a message. */
  listen(events: GeneratorProcessEvents): void {
    this.#events = events;
  }

  send(message: ToGenerator): void {
    // The callback keeps a closed channel from being emitted as an 'error' event too. 'exit' already reports it.
    if (this.#child.connected) this.#child.send(message, () => undefined);
  }

  /** Kills a generator that hangs or is not needed. `onExit` is called once it has ended. */
  kill(): void {
    // A process that could not start has no id to send the signal to.
    if (this.#child.pid !== undefined) this.#child.kill('SIGKILL');
  }

  /** Closes the channel, so that the generator exits, and kills it if it does not. Resolves once it has ended. */
  async close(): Promise<void> {
    if (this.#isGone) return;
    if (this.#child.connected) this.#child.disconnect();
    const killer = setTimeout(() => this.#child.kill('SIGKILL'), exitGraceMs);
    await this.#gone;
    clearTimeout(killer);
  }
}
