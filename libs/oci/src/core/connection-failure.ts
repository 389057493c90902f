/** An error of Node's sockets and TLS, which may hold one for each address that was tried. */
interface SocketError {
  readonly message: string;
  readonly code?: unknown;
  readonly errors?: readonly SocketError[];
  readonly cause?: unknown;
}

/** OpenSSL's codes for a peer that does not speak TLS. */
const NO_TLS = new Set([
  'ERR_SSL_WRONG_VERSION_NUMBER',
  'ERR_SSL_PACKET_LENGTH_TOO_LONG',
  'ERR_SSL_HTTP_REQUEST',
]);
const UNKNOWN_AUTHORITY = new Set([
  'DEPTH_ZERO_SELF_SIGNED_CERT',
  'SELF_SIGNED_CERT_IN_CHAIN',
  'UNABLE_TO_GET_ISSUER_CERT',
  'UNABLE_TO_GET_ISSUER_CERT_LOCALLY',
  'UNABLE_TO_VERIFY_LEAF_SIGNATURE',
]);
const TIME = new Set(['CERT_HAS_EXPIRED', 'CERT_NOT_YET_VALID']);

/**
 * Why there is no connection to a registry, and what helps, in words for people. `host` is where it was looked for;
 * `authorities` the folder with its certificate authorities, when there is one.
 */
export function describeConnectionFailure(
  error: unknown,
  { host, authorities }: { readonly host: string; readonly authorities?: string | undefined },
): string {
  const { message, code } = innermost(error);
  const name = typeof code === 'string' ? code : '';
  if (NO_TLS.has(name)) {
    return `it speaks plain HTTP; where that is meant to be, allow it on each node: insecure-registry: [${host}] in /etc/skep/swarmd.yaml`;
  }
  if (UNKNOWN_AUTHORITY.has(name)) {
    const remedy =
      authorities === undefined ? '' : `; copy that authority's to ${authorities}/${host}/ca.crt`;
    return `its certificate is of an authority unknown here (${message})${remedy}`;
  }
  if (TIME.has(name)) {
    return `${message}; if it is a good one, the clock of this host is wrong`;
  }
  if (name === 'ENOTFOUND' || name === 'EAI_AGAIN') {
    return `no address is known for ${host.replace(/:\d+$/, '')} (${message}); look at the name and at this host's DNS`;
  }
  return message;
}

/** What explains it most: undici wraps, and a host with several addresses has an error for each, under an empty one. */
function innermost(error: unknown): SocketError {
  const one = error instanceof Error ? (error as SocketError) : { message: String(error) };
  const [first] = one.errors ?? [];
  if (first !== undefined) {
    return innermost(first);
  }
  return one.message === '' && one.cause !== undefined ? innermost(one.cause) : one;
}
