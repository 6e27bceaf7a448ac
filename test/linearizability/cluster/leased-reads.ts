import type { Consensus, Log } from 'tutti/consensus';
import { isWrite } from '../../../examples/key-value/commands.ts';
import type { Answer } from '../../../examples/key-value/commands.ts';
import type { Execute } from '../../../examples/key-value/leader.ts';
import type { KeyValueStore } from '../../../examples/key-value/store.ts';

const line = 'more reads were answered by lease';
const readsPerLine = 20;

interface Member {
  readonly consensus: Consensus<Answer>;
  readonly store: KeyValueStore;
  readonly log: Log;
}

/**
 * Does the same as `execute`, but uses a lease for a third of the reads. They are counted in the log, so that those of
 * killed processes count too.
 */
export function readingByLease(execute: Execute, { consensus, store, log }: Member): Execute {
  let answered = 0;
  return async (command) => {
    if (isWrite(command) || Math.random() > 1 / 3) return execute(command);
    const answer = await consensus.read(() => store.look(command), { consistency: 'lease' });
    answered += 1;
    if (answered % readsPerLine === 0) log.info({ answered }, line);
    return answer;
  };
}

/** Returns how many reads used a lease, according to the logs. `said` counts their lines that begin with a text. */
export const leasedReads = (said: (message: string) => number): number => readsPerLine * said(line);
