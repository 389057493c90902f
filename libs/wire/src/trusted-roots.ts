import { sha256Hex, splitCertificates } from '@skep/kernel';

/** The subset of Node's `X509Certificate` that the checks need. */
interface Certificate<C, Key> {
  readonly validFromDate: Date;
  readonly validToDate: Date;
  readonly publicKey: Key;
  checkIssued(other: C): boolean;
  verify(publicKey: Key): boolean;
}

/** Whether one of the roots signed a certificate. The validity periods are not checked. */
export function isIssuedBy<C extends Certificate<C, Key>, Key>(leaf: C, roots: readonly C[]): boolean {
  return roots.some((root) => leaf.checkIssued(root) && leaf.verify(root.publicKey));
}

/**
 * Whether a certificate was issued by one of the roots and is invalid only because it has expired or is not yet valid.
 * TLS reports just one of several verification errors, so these two can also hide an untrusted issuer.
 */
export function isOnlyOutsideValidity<C extends Certificate<C, Key>, Key>(
  leaf: C,
  roots: readonly C[],
  nowMs: number,
): boolean {
  const isCurrent = ({ validFromDate, validToDate }: C): boolean =>
    validFromDate.getTime() <= nowMs && nowMs <= validToDate.getTime();
  return !isCurrent(leaf) && isIssuedBy<C, Key>(leaf, roots.filter(isCurrent));
}

/** Identifies a node certificate together with the roots that the node trusts. */
export function identityDigest(tls: { readonly certificatePem: string; readonly caPem: string }): string {
  const [leaf = ''] = splitCertificates(tls.certificatePem);
  return sha256Hex(new TextEncoder().encode(leaf + tls.caPem));
}
