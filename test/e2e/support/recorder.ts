import { fork } from 'node:child_process';
import { disconnect, messageFrom } from '../../support/helper-process.ts';
import type { Pause } from './pause-recorder.ts';

/** The requests that reached the target, in the order of their arrival. */
export interface Hits {
  /** There were more than the recorder keeps. */
  readonly overflowed: boolean;
  readonly numbers: readonly number[];
  /** By the machine's monotonic clock. */
  readonly instantsMs: readonly number[];
  /** When the recorder itself was not running. */
  readonly pauses: readonly Pause[];
}

export interface Recorder {
  readonly baseUrl: string;
  /** Returns a plan whose iterations each send their number to this target. */
  plan(duration: string, ratePerSecond?: number): string;
  hits(): Promise<Hits>;
  stop(): Promise<void>;
}

/** Starts a target that records every request for `/hit/<number>`, in a process of its own. */
export async function startRecorder(responseHeaders: readonly string[] = []): Promise<Recorder> {
  const script = 'test/e2e/support/recorder-process.ts';
  const child = fork(script, responseHeaders, { stdio: ['ignore', 'inherit', 'inherit', 'ipc'] });
  const { port } = (await messageFrom(child)) as { port: number };
  const baseUrl = `http://127.0.0.1:${port}`;
  return {
    baseUrl,
    plan: (duration, ratePerSecond = 20) => `
version: "1.0"
config: { baseUrl: "${baseUrl}", duration: ${duration} }
load: { model: rps, target: ${ratePerSecond} }
scenarios: [{ name: hit, steps: [{ request: { method: GET, path: "/hit/\${iteration}" } }] }]
`,
    hits: async () => (await (await fetch(`${baseUrl}/dump`)).json()) as Hits,
    stop: () => disconnect(child),
  };
}
