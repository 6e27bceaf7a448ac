import type { EngineEvent } from '@pulumi/pulumi/automation/index.js';

/** Pulumi sends this event, but its SDK has no type for it. */
interface ProgressEvent {
  readonly message: string;
  readonly received: number;
  /** Not positive if the size is unknown. */
  readonly total: number;
  readonly done: boolean;
}

const everyMs = 10_000;

/**
 * Shows that Pulumi is downloading providers, which takes minutes on a slow line. Pulumi reports the bytes of those that
 * it fetches before the program starts. Of a provider that it fetches at its first resource, it reports only the start.
 */
export class DownloadProgress {
  readonly #tell: (line: string) => void;
  /** How far each download has come, by its name. */
  readonly #running = new Map<string, string>();
  #timer: NodeJS.Timeout | undefined;

  constructor(tell: (line: string) => void) {
    this.#tell = tell;
  }

  see(event: EngineEvent & { readonly progressEvent?: ProgressEvent }): void {
    const { progressEvent: progress, diagnosticEvent, resourcePreEvent } = event;
    const name = /Downloading (?:plugin|provider:) ([\w.-]+)/.exec((progress ?? diagnosticEvent)?.message ?? '')?.[1];
    if (name !== undefined && progress?.done === true) this.#running.delete(name);
    else if (name !== undefined) this.#update(name, progress === undefined ? '' : amountOf(progress));
    // A resource begins only once its provider is there.
    else if (resourcePreEvent !== undefined) this.#running.delete(resourcePreEvent.metadata.type.split(':')[0]!);
  }

  /** Call this when the operation has ended. */
  stop(): void {
    clearInterval(this.#timer);
  }

  #update(name: string, amount: string): void {
    if (!this.#running.has(name)) this.#tell(`  downloading Pulumi's provider ${name}; this happens only once ...`);
    this.#running.set(name, amount);
    let secs = 0;
    this.#timer ??= setInterval(() => {
      secs += everyMs / 1000;
      for (const [each, known] of this.#running) this.#tell(`  still downloading ${each} after ${secs} s${known}`);
    }, everyMs);
  }
}

function amountOf({ received, total }: ProgressEvent): string {
  return `: ${Math.round(received / 1e6)}${total > 0 ? ` of ${Math.round(total / 1e6)}` : ''} MB`;
}
