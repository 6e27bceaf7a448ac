import { noticesFormat, type AnnouncedPeer, peerReadsFormat } from './compat/formats.ts';

/** An agent tells the leader with this request that a large transfer is advancing. */
export const transferNoticeMethod = 'agent.transferring';
/** Well below every timeout that a notice refreshes. */
export const noticeIntervalMs = 1_000;

export const readsNotices = (peers: readonly AnnouncedPeer[], node: string): boolean =>
  peerReadsFormat(peers, node, noticesFormat);
