import type { CertificateNetwork } from '../certificate-ports.ts';
import { updateRecord } from './dns-providers.ts';
import { challengeName, isPublished } from './dns-queries.ts';
import { probe } from './http-probe.ts';

export const certificateNetwork: CertificateNetwork = {
  // The ACME library is large, so only a leader that orders a certificate loads it.
  openAccount: async (keyPem, context) => (await import('./acme-account.ts')).openAccount(keyPem, context),
  probe,
  challengeName,
  updateRecord,
  isPublished,
};
