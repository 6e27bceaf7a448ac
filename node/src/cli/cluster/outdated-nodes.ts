import { baseFormat } from '../../cluster/state/formats.ts';
import { TuttiError } from '../../lib/errors.ts';
import type { RunClient } from './client.ts';

/** A node that hangs delays a command by this much. */
const healthTimeoutMs = 1_000;

/** Names the client's nodes that run a release before 0.10.0, with the remedy. Returns null if no such node responds. */
export async function outdatedNodesProblem(client: Pick<RunClient, 'everyNode'>): Promise<string | null> {
  const answers = await client.everyNode<{ readonly node_id: string; readonly readable_format?: number }>(
    '/health',
    healthTimeoutMs,
  );
  const outdated = answers.filter(({ readable_format: format = 0 }) => format < baseFormat);
  if (outdated.length === 0) return null;
  const names = [...new Set(outdated.map(({ node_id: id }) => id))].sort();
  return (
    `${names.length === 1 ? `node ${names[0]} runs` : `nodes ${names.join(', ')} run`} a release before 0.10.0: ` +
    'between runs, stop all nodes, and then start them with the new version (see docs/upgrading.md)'
  );
}

/** Rejects with UPGRADE_NEEDED if a node is outdated, because it would give a plan another meaning than it has here. */
export async function refuseOutdatedNodes(client: Pick<RunClient, 'everyNode'>): Promise<void> {
  const problem = await outdatedNodesProblem(client);
  if (problem !== null) throw new TuttiError('UPGRADE_NEEDED', problem);
}
