import { randomBytes } from 'node:crypto';
import { connect, isIP, isIPv6 } from 'node:net';
import { connect as connectTls } from 'node:tls';

import { isErrno } from '@skep/io/fs';
import { readBody, sendRequest } from '@skep/io/http';
import { VERSION, isRecord } from '@skep/kernel';
import { isPublicAddress } from '@skep/model/node-addresses';
import type { Probe } from '@skep/orchestrator';

import { isMetadataAddress } from '../../../transport/metadata-address.ts';
import type { CertificateNetwork, NetworkContext } from '../certificate-ports.ts';
import { addressesOf, resolverFor } from './dns-queries.ts';

const TIMEOUT_MS = 5000;
const BODY_BYTES_MAX = 1024;
const ADDRESSES_MAX = 32;
const REDIRECTS_MAX = 10;
const REDIRECT_STATUSES: ReadonlySet<number> = new Set([301, 302, 307, 308]);
/** Web application firewalls reject requests without these headers. */
const HEADERS = { 'user-agent': `Mozilla/5.0 (compatible; Skep/${VERSION} ACME check)`, accept: '*/*' };

type Outcome = Omit<Probe, 'address'>;

interface Challenge extends NetworkContext {
  readonly path: string;
  readonly expectedBody: string;
}

/** Does what Let's Encrypt does for HTTP-01, for every address of the host. The body of a response is never reported. */
export const probe: CertificateNetwork['probe'] = async (host, thumbprint, context) => {
  const addresses = await addressesOf(host, resolverFor(context.settings.resolvers));
  const token = randomBytes(32).toString('base64url');
  const challenge = {
    ...context,
    path: `/.well-known/acme-challenge/${token}`,
    expectedBody: `${token}.${thumbprint}`,
  };
  const url = new URL(`http://${host}${challenge.path}`);
  return Promise.all(
    addresses
      .slice(0, ADDRESSES_MAX)
      .map(async (address) => ({ address, ...(await follow(url, address, challenge)) })),
  );
};

async function follow(first: URL, firstAddress: string, challenge: Challenge): Promise<Outcome> {
  let next = await request(first, firstAddress, challenge);
  for (let redirects = 0; next instanceof URL; redirects += 1) {
    const url: URL = next;
    const problem = redirects === REDIRECTS_MAX ? 'too many redirects' : redirectProblem(url);
    if (problem !== undefined) {
      return { result: 'otherServer', detail: problem };
    }
    const [address] =
      url.hostname === first.hostname
        ? [firstAddress]
        : await addressesOf(url.hostname, resolverFor(challenge.settings.resolvers)).catch(() => []);
    next =
      address === undefined
        ? { result: 'otherServer', detail: 'no DNS record' }
        : await request(url, address, challenge);
    if (!(next instanceof URL) && next.result !== 'proxy') {
      return {
        ...next,
        detail: `${next.detail ?? 'no HTTP response'} after a redirect to ${url.origin.slice(0, 300)}`,
      };
    }
  }
  return next;
}

function redirectProblem({ protocol, hostname, port }: URL): string | undefined {
  if (!['http:', 'https:'].includes(protocol) || !['', '80', '443'].includes(port)) {
    return 'the CA follows redirects only to HTTP or HTTPS on ports 80 and 443';
  }
  return hostname.startsWith('[') || isIP(hostname) !== 0
    ? 'the CA follows no redirect to an IP address'
    : undefined;
}

/** Sends one request, and returns its outcome or the target of its redirect. */
async function request(url: URL, address: string, challenge: Challenge): Promise<Outcome | URL> {
  const path = url.pathname + url.search;
  // The owner of a domain must not make the leader request arbitrary internal URLs (SSRF).
  if (isMetadataAddress(address) || (path !== challenge.path && !isPublicAddress(address))) {
    return { result: 'otherServer', detail: 'the address is not public' };
  }
  // Like the CA, the check accepts any certificate: the host may not have one yet.
  const socket =
    url.protocol === 'https:'
      ? connectTls({
          host: address,
          port: Number(url.port || 443),
          servername: url.hostname,
          rejectUnauthorized: false,
        })
      : connect({ host: address, port: Number(url.port || challenge.settings.checkPort) });
  // The request reports errors, but an aborted one does not listen for them.
  socket.on('error', () => undefined);
  try {
    const signal = AbortSignal.any([challenge.signal, AbortSignal.timeout(TIMEOUT_MS)]);
    const response = await sendRequest({ socket, path }, { headers: { host: url.host, ...HEADERS }, signal });
    const { statusCode: status = 0, headers } = response;
    if (status !== 200) {
      const target =
        REDIRECT_STATUSES.has(status) && headers.location ? URL.parse(headers.location, url.href) : null;
      return target ?? { result: 'otherServer', detail: `HTTP status ${String(status)}` };
    }
    // RFC 8555, section 8.3, lets the CA ignore white space at the end.
    return (await readBody(response, BODY_BYTES_MAX))?.trimEnd() === challenge.expectedBody
      ? { result: 'proxy' }
      : { result: 'otherServer', detail: 'HTTP status 200 with other content' };
  } catch (error) {
    return outcomeOfError(error, address);
  } finally {
    socket.destroy();
  }
}

function outcomeOfError(error: unknown, address: string): Outcome {
  if (
    isIPv6(address) &&
    ['ENETUNREACH', 'EADDRNOTAVAIL', 'EAFNOSUPPORT'].some((code) => isErrno(error, code))
  ) {
    return { result: 'noRoute' };
  }
  const code = isRecord(error) ? String(error['code']) : '';
  return code === 'EPROTO' || code.startsWith('ERR_SSL_')
    ? { result: 'otherServer', detail: 'the TLS handshake failed' }
    : { result: code.startsWith('HPE_') ? 'otherServer' : 'closed' };
}
