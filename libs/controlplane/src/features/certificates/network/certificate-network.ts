import type { CertificateNetwork } from '../certificate-ports.ts';
import { openAccount } from './acme-account.ts';
import { updateRecord } from './dns-providers.ts';
import { challengeName, isPublished } from './dns-queries.ts';
import { probe } from './http-probe.ts';
import { testDnsApi } from './lexicon.ts';
import { renewalInfo } from './renewal-info.ts';

export const certificateNetwork: CertificateNetwork = {
  openAccount,
  renewalInfo,
  probe,
  challengeName,
  updateRecord,
  testDnsApi,
  isPublished,
};
