import type { Consensus } from 'tutti/consensus';
import { TuttiError } from 'tutti/consensus';
import { createAdmin } from './admin.ts';
import type { Answer } from './commands.ts';
import { openHttpServer } from './http.ts';
import type { Execute } from './leader.ts';
import type { KeyValueStore } from './store.ts';

export interface Service {
  readonly consensus: Consensus<Answer>;
  readonly store: KeyValueStore;
  readonly execute: Execute;
  readonly http: { readonly host: string; readonly port: number };
  readonly onStopFailed: (error: unknown) => void;
}

/**
 * Runs a member's process once its consensus is open: serves HTTP, stops in order on SIGTERM or SIGINT, and exits if
 * the member cannot continue. If the port cannot be opened, closes the member and rejects with the error.
 */
export async function serve({ consensus, store, execute, http, onStopFailed }: Service): Promise<{ port: number }> {
  let finishRequests = (): Promise<void> => Promise.resolve();
  consensus.subscribe((event) => {
    if (event.kind !== 'fatal') return;
    // The error has been logged. This process may be unable to keep its promises to the other members, so it must not
    // continue.
    if (TuttiError.from(event.error).code !== 'REMOVED') process.exit(1);
    // The request that removed this member may be waiting for its answer.
    void finishRequests().finally(() => process.exit(1));
  });
  const views = new Map<string, () => object>([
    ['/status', () => consensus.status()],
    // For tests only: it reads the whole store in one turn, which can cost a leader with a full store its place.
    ['/digest', () => ({ appliedIndex: consensus.status().appliedIndex, digest: store.digest() })],
  ]);
  const admin = createAdmin(consensus, store, execute);
  const httpServer = await openHttpServer(http, execute, views, admin).catch(async (error: unknown) => {
    await consensus.close();
    throw error;
  });
  finishRequests = () => httpServer.close();
  stopOnSignal(async () => {
    // In this order, so that current requests are answered by a member that still takes part.
    await httpServer.close();
    await handOver(consensus);
    await consensus.close();
  }, onStopFailed);
  return { port: httpServer.port };
}

/**
 * Transfers the leadership, so that the others need not wait for an election timeout. The last running member has no
 * successor, and says so.
 */
async function handOver(consensus: Consensus<unknown>): Promise<void> {
  if (consensus.status().role !== 'leader') return;
  await consensus.transferLeadership().catch((error: unknown) => console.error(TuttiError.from(error).message));
}

function stopOnSignal(stop: () => Promise<void>, onStopFailed: (error: unknown) => void): void {
  let stopping = false;
  const once = (): void => {
    if (stopping) return;
    stopping = true;
    // Nothing keeps the process alive after this, so it exits with code 0.
    stop().catch(onStopFailed);
  };
  process.on('SIGTERM', once).on('SIGINT', once);
}
