import { X509Certificate } from 'node:crypto';

/** Returns the expiry time of a certificate, or undefined if it cannot be parsed. */
export function certificateExpiryMs(certificatePem: string): number | undefined {
  try {
    return new X509Certificate(certificatePem).validToDate.getTime();
  } catch {
    return undefined;
  }
}
