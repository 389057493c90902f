/** The subset of Node's `X509Certificate` that the check needs. */
interface Certificate<C, Key> {
  readonly validToDate: Date;
  readonly publicKey: Key;
  checkIssued(other: C): boolean;
  verify(publicKey: Key): boolean;
}

/**
 * Whether a certificate was issued by `ca` and is invalid only because it has expired. TLS reports just one of several
 * verification errors, so "expired" can also hide an untrusted issuer.
 */
export function isOnlyExpired<C extends Certificate<C, Key>, Key>(leaf: C, ca: C, nowMs: number): boolean {
  return (
    leaf.validToDate.getTime() < nowMs &&
    ca.validToDate.getTime() >= nowMs &&
    leaf.checkIssued(ca) &&
    leaf.verify(ca.publicKey)
  );
}
