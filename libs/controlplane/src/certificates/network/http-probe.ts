import { randomBytes } from 'node:crypto';
import { isIPv6 } from 'node:net';

import { isErrno } from '@skep/io/fs';
import { readBody, sendRequest } from '@skep/io/http';
import { formatHostPort, isRecord } from '@skep/kernel';
import type { Probe } from '@skep/orchestrator';

import { isMetadataAddress } from '../../transport/metadata-address.ts';
import type { CertificateNetwork, NetworkContext } from '../certificate-ports.ts';
import { addressesOf, resolverFor } from './dns-queries.ts';

const TIMEOUT_MS = 5000;
const BODY_BYTES_MAX = 1024;
const ADDRESSES_MAX = 32;

/** Does what the CA does for HTTP-01, for every address of the host. No part of a response is reported. */
export const probe: CertificateNetwork['probe'] = async (host, thumbprint, context) => {
  const addresses = await addressesOf(host, resolverFor(context.settings.resolvers));
  return Promise.all(
    addresses
      .slice(0, ADDRESSES_MAX)
      .map(async (address) => ({ address, result: await probeAddress(address, host, thumbprint, context) })),
  );
};

async function probeAddress(
  address: string,
  host: string,
  thumbprint: string,
  { settings, signal }: NetworkContext,
): Promise<Probe['result']> {
  if (isMetadataAddress(address)) {
    return 'otherServer';
  }
  const token = randomBytes(32).toString('base64url');
  const url = new URL(
    `http://${formatHostPort(address, settings.checkPort)}/.well-known/acme-challenge/${token}`,
  );
  try {
    const response = await sendRequest(url, {
      headers: { host },
      signal: AbortSignal.any([signal, AbortSignal.timeout(TIMEOUT_MS)]),
    });
    const body = await readBody(response, BODY_BYTES_MAX);
    // RFC 8555, section 8.3, lets the CA ignore white space at the end.
    return response.statusCode === 200 && body?.trimEnd() === `${token}.${thumbprint}`
      ? 'proxy'
      : 'otherServer';
  } catch (error) {
    if (
      isIPv6(address) &&
      ['ENETUNREACH', 'EADDRNOTAVAIL', 'EAFNOSUPPORT'].some((code) => isErrno(error, code))
    ) {
      return 'noRoute';
    }
    const isNotHttp = isRecord(error) && String(error['code']).startsWith('HPE_');
    return isNotHttp ? 'otherServer' : 'closed';
  }
}
