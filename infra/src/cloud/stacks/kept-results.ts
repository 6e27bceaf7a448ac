import { exitCodes } from '../../../../node/src/lib/exit-codes.ts';
import { planCluster } from '../../plan/cluster-plan.ts';
import type { CloudContext } from '../command.ts';
import { CloudFailure } from '../../failure.ts';
import { isDenied } from '../../google/requests.ts';

/**
 * Returns the results bucket of the last deployment of a stack that is not deployed now. Its name has a random suffix,
 * which `pulumi destroy` forgets. Rejects with a CloudFailure if there is no such bucket, or the user may not look for it.
 */
export async function findKeptBucket({ engine, printer, storage }: CloudContext): Promise<string> {
  const notDeployed = `stack ${await engine.stack()} is not deployed`;
  const cannotSearch = (thrown: unknown): never => {
    if (!isDenied(thrown) && !(thrown instanceof CloudFailure)) throw thrown;
    throw new CloudFailure(
      `${notDeployed}; if it has left results, name their bucket with --bucket, since the search failed: ${(thrown as Error).message}`,
      exitCodes.noCluster,
    );
  };
  const config = await engine.config().catch(cannotSearch);
  const prefix = `${planCluster(config).prefix}-results-`;
  // Without keepResults, any bucket is from an earlier deployment than the last.
  const found = config.keepResults ? await storage.buckets(config.project, prefix).catch(cannotSearch) : [];
  // The buckets of a stack called "dev-results" begin like the results bucket of "dev".
  const names = found.filter((name) => /^[0-9a-f]+$/.test(name.slice(prefix.length)));
  const newest = names.pop();
  if (newest === undefined)
    throw new CloudFailure(`${notDeployed} and has kept no results; run: tutti cloud up`, exitCodes.noCluster);
  printer.progress(`${notDeployed}; reading the results of its last deployment`);
  if (names.length > 0)
    printer.progress(`for earlier deployments, use --bucket with: ${names.map((name) => `gs://${name}`).join(', ')}`);
  return newest;
}
