/** An agent tells the leader with this request that a large transfer is advancing. */
export const transferNoticeMethod = 'agent.transferring';
/** Well below every timeout that a notice refreshes. */
export const noticeIntervalMs = 1_000;
/** The first log format whose nodes understand notices of progress. */
const noticesFormat = 24;

interface Peer {
  readonly identity: { readonly nodeId: string; readonly readableFormat?: number | null } | null;
}

export const readsNotices = (peers: readonly Peer[], node: string): boolean =>
  peers.some(({ identity }) => identity?.nodeId === node && (identity.readableFormat ?? 0) >= noticesFormat);
