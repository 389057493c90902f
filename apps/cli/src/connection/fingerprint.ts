import { X509Certificate } from 'node:crypto';

/** Returns a certificate's SHA-256 fingerprint (as in `openssl x509 -fingerprint`), formatted as `sha256:<hex>`. */
export function fingerprintOf(certificate: X509Certificate | string): string {
  const { fingerprint256 } = typeof certificate === 'string' ? new X509Certificate(certificate) : certificate;
  return `sha256:${normalize(fingerprint256)}`;
}

/** Whether a fingerprint matches a certificate. The `sha256:` prefix and colons are optional. */
export function hasFingerprint(certificate: X509Certificate, fingerprint: string): boolean {
  return normalize(fingerprint) === normalize(certificate.fingerprint256);
}

function normalize(text: string): string {
  return text
    .trim()
    .toLowerCase()
    .replace(/^sha256[:=]/, '')
    .replaceAll(':', '');
}
