import { X509Certificate } from 'node:crypto';

import { splitCertificates } from '@skep/kernel';

/** Parses the roots that a node trusts. There are two during a CA rotation. */
export function parseRoots(caPem: string): X509Certificate[] {
  return splitCertificates(caPem).map((pem) => new X509Certificate(pem));
}

/** Whether a root of `beforePem` is missing from `afterPem`. */
export function isRootRemoved(beforePem: string, afterPem: string): boolean {
  return splitCertificates(beforePem).some((root) => !afterPem.includes(root));
}
