import { lookup as lookUp } from 'node:dns';
import { BlockList, isIP, isIPv6, type LookupFunction } from 'node:net';

import { METADATA_ADDRESSES } from '@skep/model/cloud-metadata';

const METADATA = new BlockList();
METADATA.addSubnet('169.254.0.0', 16, 'ipv4');
METADATA.addSubnet('fe80::', 10, 'ipv6');
METADATA_ADDRESSES.forEach((address) => METADATA.addAddress(address, isIPv6(address) ? 'ipv6' : 'ipv4'));

/** Whether an address is link-local or a cloud metadata endpoint, which serves the host's credentials. */
export function isMetadataAddress(host: string): boolean {
  const address = host.replace(/^\[|\]$/g, '');
  return isIP(address) !== 0 && METADATA.check(address, isIPv6(address) ? 'ipv6' : 'ipv4');
}

/** A DNS lookup that rejects names that resolve to a metadata address (SSRF protection). */
export const lookUpStorage: LookupFunction = (hostname, options, callback) => {
  lookUp(hostname, options, (error, found, family) => {
    const addresses = typeof found === 'string' ? [found] : ((found as typeof found | undefined) ?? []);
    const isRefused = addresses.some((each) =>
      isMetadataAddress(typeof each === 'string' ? each : each.address),
    );
    callback(
      isRefused ? new Error(`${hostname} resolves to a cloud metadata address`) : error,
      found,
      family,
    );
  });
};
