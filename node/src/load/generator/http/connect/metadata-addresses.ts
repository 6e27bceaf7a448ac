import { BlockList, isIP } from 'node:net';

const guarded = new BlockList();
// Google Cloud, AWS, Azure and most other clouds serve metadata at a link-local address.
guarded.addSubnet('169.254.0.0', 16);
guarded.addSubnet('fe80::', 10, 'ipv6');
guarded.addSubnet('64:ff9b::169.254.0.0', 112, 'ipv6'); // the same through NAT64
guarded.addAddress('fd20:ce::254', 'ipv6'); // Google Cloud
guarded.addSubnet('fd00:ec2::', 32, 'ipv6'); // AWS
guarded.addAddress('168.63.129.16'); // Azure
guarded.addAddress('100.100.100.200'); // Alibaba Cloud
guarded.addAddress('192.0.0.192'); // Oracle Cloud

/** Returns whether an address is link-local, or one at which a cloud hands out the credentials of a machine. */
export function isMetadataAddress(address: string): boolean {
  const [withoutZone = ''] = address.split('%');
  const family = isIP(withoutZone);
  return family !== 0 && guarded.check(withoutZone, family === 4 ? 'ipv4' : 'ipv6');
}

const names = /^(?:metadata(?:\.google\.internal|\.goog|\.tencentyun\.com)?|instance-data(?:\..+\.internal)?)\.?$/;

/**
 * Returns whether this is the host name of a cloud's metadata service. A proxy resolves names itself, so behind a proxy
 * a name can only be checked against this list.
 */
export const isMetadataName = (host: string): boolean => names.test(host);

/** The error for a refused connection to a link-local or metadata address. */
export class MetadataAddressError extends Error {
  constructor(host: string, address: string) {
    super(
      `${host === address ? address : `${host} (${address})`} is a link-local or metadata address, where a plan could ` +
        'read the credentials of this machine; if it is your target, set ALLOW_METADATA_ADDRESSES=true there',
    );
  }
}
