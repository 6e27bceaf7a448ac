import type { Reporter, TestModule, TestSpecification } from 'vitest/node';

const everyMs = 10_000;

/** Prints a line of progress at intervals. It names the file that has been running longest, which shows one that hangs. */
export default class ProgressReporter implements Reporter {
  readonly #running = new Set<string>();
  #doneCount = 0;
  #timer: NodeJS.Timeout | undefined;

  onTestRunStart(files: readonly TestSpecification[]): void {
    this.#timer = setInterval(() => {
      const [oldest = 'the next file'] = this.#running;
      const seconds = process.uptime().toFixed().padStart(4);
      console.log(`${seconds} s  ${this.#doneCount} of ${files.length} files done, running ${oldest}`);
    }, everyMs).unref();
  }

  onTestModuleQueued(file: TestModule): void {
    this.#running.add(file.relativeModuleId);
  }

  onTestModuleEnd(file: TestModule): void {
    this.#running.delete(file.relativeModuleId);
    this.#doneCount++;
  }

  onTestRunEnd(): void {
    clearInterval(this.#timer);
  }
}
