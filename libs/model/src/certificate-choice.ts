import type { CertificateBundle, CertificateSource } from './certificate.ts';
import { wildcardOf } from './domain-name.ts';

interface Candidate {
  readonly id: string;
  readonly source: CertificateSource;
  readonly bundle?: Pick<CertificateBundle, 'hosts' | 'notAfterMs'> | undefined;
}

/**
 * Returns a function that finds the certificate to serve for a host. An uploaded certificate takes precedence over an
 * automatic one, then an exact name over a wildcard, then the later expiry.
 */
export function certificateChooser<T extends Candidate>(
  certificates: Iterable<T>,
): (host: string) => T | undefined {
  const uploaded = new Map<string, T>();
  const automatic = new Map<string, T>();
  for (const certificate of certificates) {
    const best = certificate.source === 'uploaded' ? uploaded : automatic;
    for (const host of certificate.bundle?.hosts ?? []) {
      const other = best.get(host);
      if (other === undefined || isBetter(certificate, other)) {
        best.set(host, certificate);
      }
    }
  }
  return (host) => {
    const wildcard = wildcardOf(host);
    return uploaded.get(host) ?? uploaded.get(wildcard) ?? automatic.get(host) ?? automatic.get(wildcard);
  };
}

function isBetter(a: Candidate, b: Candidate): boolean {
  const difference = (a.bundle?.notAfterMs ?? 0) - (b.bundle?.notAfterMs ?? 0);
  return difference === 0 ? a.id < b.id : difference > 0;
}
