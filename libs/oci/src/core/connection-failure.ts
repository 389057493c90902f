/** A Node.js socket or TLS error. It may aggregate one error for each address that was tried. */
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
const VALIDITY_PERIOD = new Set(['CERT_HAS_EXPIRED', 'CERT_NOT_YET_VALID']);

/**
 * Returns an error message with a hint for a failed registry connection. `caDirectory` is the directory with registry
 * CA certificates, if configured.
 */
export function describeConnectionFailure(
  error: unknown,
  { host, caDirectory }: { readonly host: string; readonly caDirectory?: string | undefined },
): string {
  const { message, code } = innermost(error);
  const name = typeof code === 'string' ? code : '';
  if (NO_TLS.has(name)) {
    return `the registry uses plain HTTP; if that is intended, add insecure-registry: [${host}] to /etc/skep/swarmd.yaml on each node`;
  }
  if (UNKNOWN_AUTHORITY.has(name)) {
    const hint =
      caDirectory === undefined ? '' : `; copy the CA certificate to ${caDirectory}/${host}/ca.crt`;
    return `its certificate is signed by an unknown authority (${message})${hint}`;
  }
  if (VALIDITY_PERIOD.has(name)) {
    return `${message}; check the certificate and the clock of this host`;
  }
  if (name === 'ENOTFOUND' || name === 'EAI_AGAIN') {
    return `cannot resolve ${host.replace(/:\d+$/, '')} (${message}); check the name and the DNS settings of this host`;
  }
  return message;
}

/** Unwraps undici's wrapper errors, and the AggregateError of a host with several addresses. */
function innermost(error: unknown): SocketError {
  const current = error instanceof Error ? (error as SocketError) : { message: String(error) };
  const [first] = current.errors ?? [];
  if (first !== undefined) {
    return innermost(first);
  }
  return current.message === '' && current.cause !== undefined ? innermost(current.cause) : current;
}
