import { Metadata, makeClientConstructor, type ServiceError } from '@grpc/grpc-js';
import { raftApiService } from '../../../consensus/hosting.ts';
import { defaultClusterPort, PeerCredentials, TlsClient } from '../../../consensus/network.ts';
import type { TlsSource } from '../../../consensus/index.ts';
import { TuttiError } from '../../../lib/errors.ts';
import { isLoopback } from '../../../lib/net/loopback.ts';
import { parseAddress } from '../../../lib/net/address.ts';

const RaftApi = makeClientConstructor(raftApiService, 'RaftApi');
const leaderTimeoutMs = 3_000;
/** The leader answers once the new node has caught up with the log. */
const addTimeoutMs = 30_000;

export interface JoinOptions {
  readonly tls: TlsSource | null;
  readonly token: () => string | null;
}

interface Leader {
  readonly id: string;
  readonly address: string;
}

/** Returns whether RaftApi can be used at this address: without TLS, the token must not leave this machine. */
export function canAskToJoin(address: string, { tls, token }: JoinOptions): boolean {
  const parsed = parseAddress(address, 1);
  return tls !== null || (token() !== null && typeof parsed !== 'string' && isLoopback(parsed.host));
}

/**
 * Asks the member at `address` for the leader, then asks the leader to admit this node. Resolves once this node is a
 * voter. Rejects with NO_LEADER if no leader is known or the leader refuses.
 */
export async function askToJoin(
  address: string,
  self: { readonly nodeId: string; readonly address: string },
  options: JoinOptions,
): Promise<void> {
  const leader = (await call(address, 'LeaderWithID', {}, leaderTimeoutMs, options)) as Leader;
  if (leader.address === '') throw new TuttiError('NO_LEADER', `the member at ${address} knows no leader`);
  await call(leader.address, 'AddVoter', { id: self.nodeId, address: self.address }, addTimeoutMs, options);
}

function call(
  address: string,
  method: 'LeaderWithID' | 'AddVoter',
  request: object,
  timeoutMs: number,
  { tls, token }: JoinOptions,
): Promise<unknown> {
  const { host } = parseAddress(address, defaultClusterPort) as { readonly host: string };
  const credentials = new PeerCredentials({ tls: tls === null ? null : new TlsClient(tls(), host) });
  // Never use a proxy, because it would see the token.
  const client = new RaftApi(address, credentials, { 'grpc.enable_http_proxy': 0 });
  const metadata = new Metadata();
  const bearer = token();
  if (bearer !== null) metadata.set('authorization', `Bearer ${bearer}`);
  return new Promise((resolve, reject) => {
    const answered = (error: ServiceError | null, response: unknown): void => {
      client.close();
      if (error === null) resolve(response);
      else reject(new TuttiError('NO_LEADER', `${method} at ${address}: ${error.details}`, { cause: error }));
    };
    const send = client[method]!.bind(client) as (...given: readonly unknown[]) => void;
    send(request, metadata, { deadline: Date.now() + timeoutMs }, answered);
  });
}
