import { hostname } from 'node:os';
import { TuttiError } from '../lib/errors.ts';
import { nodeIdProblem } from '../lib/text/names.ts';
import type { Settings } from '../settings/schema.ts';
import type { DataDirectory } from '../consensus/storage/data-dir/data-dir.ts';
import { openStorage } from '../consensus/storage/open-stores.ts';
import type { ClusterNodes } from './discovery/list/cluster-nodes.ts';

/**
 * Opens the data directory under this node's id, which is the first that exists of: the id in the directory,
 * CLUSTER_NODE_ID, the list's id for this address, and the host name. Rejects like `openDataDirectory`, and with
 * SETTINGS_INVALID for an id that the cluster would refuse.
 */
export function openOwnDirectory(
  {
    dataDirectory,
    nodeId,
    storage,
    postgresUrl,
  }: Pick<Settings, 'dataDirectory' | 'nodeId' | 'postgresUrl' | 'storage'>,
  list: Pick<ClusterNodes, 'isLearner' | 'listedIdHere'> | null,
  hostName = hostname(),
): Promise<DataDirectory> {
  const check = (id: string): void => {
    list?.isLearner(id);
    checkName(id);
  };
  const fallbackNodeId = list?.listedIdHere() ?? hostName;
  return openStorage(dataDirectory, { nodeId, fallbackNodeId, check }, storage, postgresUrl ?? '');
}

/** CLUSTER_NODE_ID was checked with the settings, but a host name or an id from an earlier version may be invalid. */
function checkName(id: string): void {
  const problem = nodeIdProblem(id);
  if (problem === null) return;
  const message =
    `${problem}; the id comes from this machine's host name or from its data directory, and no cluster would admit the node: set ` +
    'CLUSTER_NODE_ID, and a new CLUSTER_DATA_DIR if this node was started before';
  throw new TuttiError('SETTINGS_INVALID', message);
}
