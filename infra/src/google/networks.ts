import { CloudFailure } from '../failure.ts';
import { GoogleFailure, unlessMissing } from '../../../node/src/for-infra/google.ts';
import type { GoogleRest } from './requests.ts';

export interface Networks {
  /**
   * Deletes a network and the subnets that tutti has created in it. Resolves with false if something still uses them,
   * and with true once the network is gone, or if there was none.
   */
  remove(project: string, name: string): Promise<boolean>;
}

interface Operation {
  readonly name: string;
  readonly status?: string;
  readonly error?: { readonly errors?: readonly { readonly code?: string; readonly message?: string }[] };
}

const api = 'compute';

/** Uses the REST API, since Google's library would load four more clients for these few requests. */
export function networksOf(rest: GoogleRest): Networks {
  /** `scope` is "projects/P/global" or "projects/P/regions/R". */
  const remove = async (scope: string, resource: string): Promise<boolean> => {
    let operation: Operation;
    try {
      operation = await rest<Operation>({ api, method: 'DELETE', path: `${scope}/${resource}` });
    } catch (thrown) {
      if (thrown instanceof GoogleFailure && thrown.reason === 'resourceInUseByAnotherResource') return false;
      throw thrown;
    }
    const path = `${scope}/operations/${operation.name}/wait`;
    while (operation.status !== 'DONE') operation = await rest({ api, method: 'POST', path, changesNothing: true });
    const [error] = operation.error?.errors ?? [];
    if (error === undefined) return true;
    if (error.code === 'RESOURCE_IN_USE_BY_ANOTHER_RESOURCE') return false;
    throw new CloudFailure(`could not delete ${resource}: ${error.message ?? 'unknown reason'}`);
  };
  return {
    async remove(project, name) {
      const scope = `projects/${project}/global`;
      const path = `${scope}/networks/${name}`;
      const network = await unlessMissing(rest<{ readonly subnetworks?: readonly string[] }>({ api, path }));
      if (network === null) return true;
      const own = (network.subnetworks ?? []).filter((url) => url.includes(`/subnetworks/${name}-`));
      const subnets = own.map((url) => {
        const [region = '', , subnet = ''] = url.split('/').slice(-3);
        return remove(`projects/${project}/regions/${region}`, `subnetworks/${subnet}`);
      });
      return (await Promise.all(subnets)).every(Boolean) && remove(scope, `networks/${name}`);
    },
  };
}
