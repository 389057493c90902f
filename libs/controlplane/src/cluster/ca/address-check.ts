import { connect } from 'node:net';

import { ADDRESS_CHECK_TIMEOUT_MS, type RpcRequest } from '@skep/wire';

type AddressCheck = NonNullable<RpcRequest<'joinInfo'>['check']>;

/**
 * Returns the addresses at which a joining host is reachable. The host proves that it is the one at an address by
 * sending the nonce. Nothing is sent to an address, and nothing that it sends is returned.
 */
export async function reachableAddresses({ addresses, port, nonce }: AddressCheck): Promise<string[]> {
  const results = await Promise.all(addresses.map((host) => readFrom(host, port, nonce.length)));
  return addresses.filter((_host, index) => results[index] === nonce);
}

function readFrom(host: string, port: number, length: number): Promise<string> {
  return new Promise((resolve) => {
    let text = '';
    const socket = connect({ host, port, signal: AbortSignal.timeout(ADDRESS_CHECK_TIMEOUT_MS) })
      .on('data', (chunk) => {
        text += chunk.toString('latin1');
        if (text.length >= length) {
          socket.destroy();
        }
      })
      // `close` follows.
      .on('error', () => undefined)
      .on('close', () => resolve(text));
  });
}
