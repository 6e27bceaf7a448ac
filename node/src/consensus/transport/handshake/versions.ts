import { protocolVersion } from '../codec/frames.ts';

export const upgradeRemedy = 'stop all nodes of the old version, and then start them with the new one';

/** Completes a sentence about a node that speaks version 6 or older of the protocol. */
export const runsOldRelease = `runs tutti 0.9.0 or older: ${upgradeRemedy}`;
const lastOldVersion = 6;

/** Returns why a peer with this version of the protocol cannot connect, or null. `us` and `them` name the nodes. */
export function findVersionMismatch(us: string, them: string, peerVersion: number): string | null {
  if (peerVersion === protocolVersion) return null;
  if (peerVersion <= lastOldVersion) return `${them} ${runsOldRelease}`;
  return `${us} speaks protocol version ${protocolVersion}, but ${them} speaks version ${peerVersion}: ${upgradeRemedy}`;
}
