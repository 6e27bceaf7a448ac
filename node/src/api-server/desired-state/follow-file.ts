import { readFile } from 'node:fs/promises';
import type { Clock } from '../../lib/clock.ts';
import { decodeText } from '../../lib/text/decode-text.ts';
import { TuttiError } from '../../lib/errors.ts';
import type { Log } from '../../lib/log.ts';
import type { Close } from '../../server/close-all.ts';
import { watchFiles } from '../../server/keys/watch-files.ts';
import { parseChange } from './desired-state.ts';
import type { DesiredStateStore } from './store.ts';

export interface FollowedFile {
  readonly path: string;
  readonly store: DesiredStateStore;
  /** The largest number of nodes. */
  readonly most: number;
  readonly clock: Clock;
  readonly unixMs: () => number;
  readonly log: Log;
}

/**
 * Reads the desired state from the operator's file, now and whenever the file changes. An invalid file is logged with
 * the reason, and the last good state stays. Rejects with SETTINGS_INVALID if the file is invalid and there is no
 * earlier state. Resolves with the function that stops this.
 */
export async function followFile({ path, store, most, clock, unixMs, log }: FollowedFile): Promise<Close> {
  const take = ([content]: readonly Buffer[]): void => {
    const change = changeOf(path, content!, unixMs(), most);
    if (store.changeFromFile(change)) log.info(store.current, `read the desired state from ${path}`);
  };
  const keeping = ({ message }: TuttiError): void =>
    log.error({}, `${message}; keeping the last desired state, with ${store.current.numberReplicas} nodes`);
  let content = Buffer.alloc(0);
  try {
    content = await readFile(path).catch((error: unknown) => {
      throw new TuttiError('SETTINGS_INVALID', `cannot read ${path} (${(error as NodeJS.ErrnoException).code ?? ''})`);
    });
    take([content]);
  } catch (thrown) {
    const error = TuttiError.from(thrown);
    if (store.isNew) throw new TuttiError(error.code, `API_SERVER_DESIRED_STATE: ${error.message}`, { cause: error });
    keeping(error);
  }
  return watchFiles({ files: [path], initially: [content], clock, take, onProblem: keeping });
}

function changeOf(path: string, content: Buffer, nowMs: number, most: number): ReturnType<typeof parseChange> {
  try {
    return parseChange(decodeText(content), nowMs, most);
  } catch (error) {
    throw new TuttiError('SETTINGS_INVALID', `${path}: ${(error as Error).message}`, { cause: error });
  }
}
