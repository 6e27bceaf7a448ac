import type { Log } from '../../../lib/log.ts';
import { generatorEntry, NiceCommand } from './generator-command.ts';
import { GeneratorProcess, type GeneratorProcessEvents } from './generator-process.ts';

export interface GeneratorLauncherOptions {
  readonly log: Log;
  /** The module that generator processes run. Tests replace it. */
  readonly entry?: string;
  /**
   * The command that lowers the priority, by default `nice`. Pass null if this process has no consensus to protect,
   * because generators with a lower priority starve beside any other busy program.
   */
  readonly niceCommand?: string | null;
}

/** Starts generator processes. They can be started in advance, so that they load their code while the plan is read. */
export class GeneratorLauncher {
  readonly priority: NiceCommand;
  readonly #options: GeneratorLauncherOptions;
  readonly #code: Buffer;
  #spares: GeneratorProcess[] = [];

  /** Without `code` (generator/module-code.ts), generators read their modules from disk. */
  constructor(options: GeneratorLauncherOptions, code: Buffer = Buffer.alloc(0)) {
    const { niceCommand = 'nice', log } = options;
    this.priority = new NiceCommand(niceCommand, log);
    this.#options = options;
    this.#code = code;
  }

  /** Starts processes for later calls of `launch`. They keep this process alive until `closeSpares` is called. */
  startAhead(count: number): void {
    for (let started = 0; started < count; started++) this.#spares.push(this.#start());
  }

  /** Returns a spare process, or else a new one. Fails as the constructor of `GeneratorProcess` does. */
  launch(events: GeneratorProcessEvents): GeneratorProcess {
    this.#spares = this.#spares.filter((spare) => spare.isAlive);
    const child = this.#spares.shift() ?? this.#start();
    child.listen(events);
    return child;
  }

  /** Kills the spare processes that were not used. */
  closeSpares(): void {
    for (const spare of this.#spares.splice(0)) spare.kill();
  }

  #start(): GeneratorProcess {
    const { entry = generatorEntry, log } = this.#options;
    return new GeneratorProcess(this.priority.command(entry), this.#code, log);
  }
}
