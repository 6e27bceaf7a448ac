import type { Host } from '../../api-server/hosts/host-provider.ts';
import { ApiServerClient } from '../../integrations/api-server/client.ts';
import { type ErrorCode, TuttiError } from '../../lib/errors.ts';
import { authorizationFor } from '../../lib/net/bearer-token.ts';
import type { ClusterHealth } from '../../server/api/health.ts';
import {
  authoritiesOf,
  type CredentialOptions,
  credentialsOf,
  isNodeUrl,
  refuseCredentials,
  variable,
} from './connect.ts';
import { sendRequest } from './node-request.ts';

export const defaultApiServer = 'http://127.0.0.1:7070';
const timeoutMs = 10_000;

export interface ApiServerOptions extends CredentialOptions {
  readonly apiServer?: string;
}

export interface ApiServerConnection {
  readonly client: ApiServerClient;
  /** Asks a host's node, with the token only if the node needs it. Resolves with null if the node does not respond. */
  readonly healthOf: (host: Host) => Promise<ClusterHealth | null>;
}

/** Throws SETTINGS_INVALID if the address, the token or the authorities are invalid. Calls fail like `sendRequest`. */
export function connectApiServer(options: ApiServerOptions): ApiServerConnection {
  const given = options.apiServer ?? variable('API_SERVER_BASE_URL') ?? defaultApiServer;
  const url = given.includes('://') ? given : `http://${given}`;
  if (!isNodeUrl(url)) {
    refuseCredentials('--api-server', given, defaultApiServer);
    throw new TuttiError('SETTINGS_INVALID', `--api-server: '${given}' is not a URL like ${defaultApiServer}`);
  }
  const credentials = credentialsOf(options);
  const authorization = authorizationFor([url], credentials);
  const ca = /^https:/i.test(url) ? authoritiesOf(options) : null;
  const client = new ApiServerClient(new URL(url), () => null, {
    send: ({ pathname }, { headers, ...request }) =>
      sendRequest(url, { ...request, headers: { ...headers, ...authorization }, path: pathname }, timeoutMs, { ca }),
    explain(thrown) {
      const error = TuttiError.from(thrown);
      if (!unreachable.has(error.code)) return error;
      const message =
        `the api-server at ${url} does not answer: ${error.message}\n` +
        'Start it with `tutti api-server`, or give its address with --api-server URL or API_SERVER_BASE_URL.';
      return new TuttiError(error.code, message, { cause: error });
    },
  });
  const healthOf = async ({ apiUrl }: Host): Promise<ClusterHealth | null> => {
    const ask = (headers: Record<string, string>): Promise<object> =>
      sendRequest(apiUrl, { method: 'GET', path: '/health/cluster', headers, body: null }, timeoutMs, { ca });
    try {
      return (await ask({}).catch((thrown: unknown) => {
        if (TuttiError.from(thrown).code !== 'UNAUTHORIZED') throw thrown;
        return ask(authorizationFor([apiUrl], credentials));
      })) as ClusterHealth;
    } catch (thrown) {
      if (unreachable.has(TuttiError.from(thrown).code)) return null;
      throw thrown;
    }
  };
  return { client, healthOf };
}

const unreachable: ReadonlySet<ErrorCode> = new Set<ErrorCode>(['PEER_UNREACHABLE', 'TIMEOUT']);
