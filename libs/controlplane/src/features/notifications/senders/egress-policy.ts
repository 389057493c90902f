import { isIP, type LookupFunction } from 'node:net';

import { SwarmError } from '@skep/kernel';

import { isMetadataAddress, lookUpStorage } from '../../../transport/metadata-address.ts';

/** Restricts the hosts that a sender may connect to. */
export interface EgressPolicy {
  readonly isBlocked: (host: string) => boolean;
  readonly lookup: LookupFunction;
}

export interface SendOptions {
  readonly egress: EgressPolicy;
  /** Timeout of the request, including the response. */
  readonly timeoutMs: number;
}

/** Allows every host except cloud metadata services. */
export const DEFAULT_EGRESS: EgressPolicy = { isBlocked: isMetadataAddress, lookup: lookUpStorage };

/** @throws SwarmError `invalid_argument`. */
export function assertAllowed(host: string, { isBlocked }: EgressPolicy): void {
  if (isBlocked(host)) {
    throw new SwarmError(
      'invalid_argument',
      `${host} is a cloud metadata service; notifications cannot be sent to it`,
    );
  }
}

/** Resolves a host name under the policy, for clients that do not accept a lookup function. */
export async function resolveHost(host: string, egress: EgressPolicy): Promise<string> {
  assertAllowed(host, egress);
  if (isIP(host) !== 0) {
    return host;
  }
  return new Promise((resolve, reject) => {
    egress.lookup(host, { all: false }, (error, found) => {
      const address = error !== null ? undefined : typeof found === 'string' ? found : found[0]?.address;
      if (address === undefined) {
        const reason = error?.message ?? 'no address found';
        reject(new SwarmError('unavailable', `cannot resolve ${host} (${reason}): check the hostname`));
      } else {
        resolve(address);
      }
    });
  });
}
