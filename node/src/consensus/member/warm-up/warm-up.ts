import { messageOf } from '../../../lib/errors.ts';
import type { Log } from '../../../lib/log.ts';
import { warmUpConnections, type CreateTransport } from './connections.ts';
import { warmUpElections } from './elections.ts';

/** Compiled code lasts for the life of the process, however many members it opens. */
const warmedUp = new Set<CreateTransport>();

/**
 * Runs the code that has to be fast when a leader is lost. This makes the start 100 ms longer and the first failover
 * shorter.
 */
export async function warmUp(createTransport: CreateTransport, log: Log): Promise<void> {
  if (warmedUp.has(createTransport)) return;
  warmedUp.add(createTransport);
  warmUpElections();
  await warmUpConnections(createTransport).catch((error: unknown) => {
    const why = messageOf(error);
    log.info({ why }, 'could not warm up the network code: the first failover may take 10 ms longer');
  });
}
