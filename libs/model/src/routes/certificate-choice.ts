import { wildcardOf } from '../base/domain-name.ts';
import type { CertificateBundle, CertificateSource } from './certificate.ts';

interface Candidate {
  readonly id: string;
  readonly source: CertificateSource;
  readonly bundle?: Pick<CertificateBundle, 'hosts' | 'notAfterMs'> | undefined;
}

/** Allows for clients whose clock is ahead. */
const SWITCH_MARGIN_MS = 3_600_000;

/** Returns when a certificate loses its precedence over those that expire later. */
export const certificateSwitchTimeOf = ({ bundle }: Pick<Candidate, 'bundle'>): number =>
  (bundle?.notAfterMs ?? 0) - SWITCH_MARGIN_MS;

/**
 * Returns a function that finds the certificate to serve for a host. An uploaded certificate takes precedence over an
 * automatic one, then an exact name over a wildcard, then the later expiry. One that is about to expire at `nowMs` is
 * served only if no other lasts longer.
 */
export function certificateChooser<T extends Candidate>(
  certificates: Iterable<T>,
  nowMs: number = -Infinity,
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
    const matching = [uploaded, automatic].flatMap((best) =>
      [host, wildcard].flatMap((name) => best.get(name) ?? []),
    );
    return (
      matching.find((each) => certificateSwitchTimeOf(each) > nowMs) ??
      matching.toSorted((a, b) => certificateSwitchTimeOf(b) - certificateSwitchTimeOf(a))[0]
    );
  };
}

function isBetter(a: Candidate, b: Candidate): boolean {
  const difference = (a.bundle?.notAfterMs ?? 0) - (b.bundle?.notAfterMs ?? 0);
  return difference === 0 ? a.id < b.id : difference > 0;
}
