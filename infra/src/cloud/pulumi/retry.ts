import type { CloudContext } from '../command.ts';
import type { ProgressListener } from './engine.ts';
import { retryPausesSecs, transientReasonOf } from '../../google/provider-errors.ts';
import { ZoneFallback } from './zones.ts';

/** Runs `pulumi up`, and continues it after a transient failure or in another zone. Rejects as `Engine.up` does. */
export async function upWithRetries(
  { engine, pause, signal }: Pick<CloudContext, 'engine' | 'pause' | 'signal'>,
  onProgress: ProgressListener,
): Promise<void> {
  const zones = new ZoneFallback(engine, onProgress);
  await zones.prepare();
  for (let attempt = 0; ;) {
    // The failure itself has only the last lines of Pulumi's output.
    const errors: string[] = [];
    try {
      await engine.up((line, isNote) => {
        if (line.startsWith('error: ')) errors.push(line);
        onProgress(line, isNote);
      }, signal);
      return;
    } catch (thrown) {
      if (!signal.aborted && (await zones.recover(errors))) continue;
      errors.push((thrown as Error).message);
      const reason = transientReasonOf(errors);
      const secs = retryPausesSecs[attempt];
      if (reason === null || secs === undefined || signal.aborted) throw thrown;
      attempt += 1;
      onProgress(`${reason}; continuing in ${secs} s (retry ${attempt} of ${retryPausesSecs.length}) ...`);
      await pause(secs * 1000);
    }
  }
}
