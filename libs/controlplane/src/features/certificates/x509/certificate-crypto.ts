import type { CertificateCrypto } from '../certificate-ports.ts';
import { createInternalCa, issueInternal } from './internal-ca.ts';
import { createKey, thumbprintOf } from './keys.ts';
import { readBundle } from './read-bundle.ts';

export const certificateCrypto: CertificateCrypto = {
  createKey,
  thumbprintOf,
  createInternalCa,
  issueInternal,
  readBundle,
};
