/**
 * For tutti's own listeners and clients: addresses, keys and the state of peers. Unlike index.ts, this is not
 * published.
 */

export { connectionProblem, isAnswering } from './member/peers/unconnected-peer.ts';
export { defaultClusterPort, parseClusterNodes } from './transport/addresses.ts';
export { insecureBindProblem } from './transport/bind-security.ts';
export { fewPeers } from './transport/connect/dial-queue.ts';
export { findSelf, type OwnAddresses } from './transport/find-self.ts';
export { PeerCredentials } from './transport/grpc/peer-credentials.ts';
export { PreJoinListener } from './transport/peers/pre-join-listener.ts';
export { checkUsable, type NodeKeys, parseKeyPair, parseKeys, rejectedKeysMessage } from './transport/tls/keys.ts';
export { TlsClient } from './transport/tls/mutual-tls.ts';
export { keysFor } from './transport/tls/secret-keys.ts';
