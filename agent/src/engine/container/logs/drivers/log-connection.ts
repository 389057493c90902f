import type { LookupAddress } from 'node:dns';
import { lookup } from 'node:dns/promises';

import { isLoopbackHost } from '@skep/kernel';

import type { Batch } from './log-encoder.ts';

/** One connection to a log receiver. After a failure, the caller closes it and opens another. */
export interface LogConnection {
  /** The receiver has closed it. */
  readonly isBroken: boolean;
  /** Resolves once the batch is delivered, as far as the protocol confirms delivery. */
  send(batch: Batch): Promise<void>;
  close(): void;
}

/** An error with a code like those of Node's sockets. */
export function connectionError(code: string, message: string): Error {
  return Object.assign(new Error(message), { code });
}

/**
 * Resolves the host of a receiver. Managers check the permission for loopback addresses by name, so with `isRestricted`
 * another name must not lead there.
 */
export async function resolveReceiver(
  host: string,
  isRestricted: boolean,
  resolve = (name: string) => lookup(name, { all: true, order: 'ipv4first' }),
): Promise<LookupAddress[]> {
  const addresses = await resolve(host);
  if (isRestricted && !isLoopbackHost(host) && addresses.some(({ address }) => isLoopbackHost(address))) {
    const message = `${host} resolves to a loopback address; use localhost, which requires the permission host.network`;
    throw connectionError('LOOPBACK_NOT_ALLOWED', message);
  }
  return addresses;
}
