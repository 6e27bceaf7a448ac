/** An agent tells the leader with this request that a large transfer is advancing. */
export const transferNoticeMethod = 'agent.transferring';
/** Well below every timeout that a notice refreshes. */
export const noticeIntervalMs = 1_000;
