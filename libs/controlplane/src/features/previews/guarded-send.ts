import { lookup } from 'node:dns/promises';

import type { AddressCheck } from '@skep/io/git-proxy';
import { SwarmError, errorMessage } from '@skep/kernel';

import { sendJson, type SendJson } from '../../transport/json-request.ts';

/** Applies the address rules of Git to the API of a Git server. The request uses the addresses that were checked. */
export function guardedSend(checkOf: () => AddressCheck | undefined): SendJson {
  return async (request) => {
    const check = checkOf();
    if (check === undefined) {
      return sendJson(request);
    }
    const { host, hostname } = request.url;
    const addresses = await lookup(hostname.replace(/^\[|\]$/g, ''), { all: true }).catch(
      (cause: unknown) => {
        throw new SwarmError('unavailable', `cannot connect to ${host}: ${errorMessage(cause)}`, { cause });
      },
    );
    addresses.forEach(({ address }) => check(host, address));
    const [{ address, family } = { address: '', family: 4 }] = addresses;
    return sendJson({
      ...request,
      lookup: (_name, { all }, done) => (all === true ? done(null, addresses) : done(null, address, family)),
    });
  };
}
