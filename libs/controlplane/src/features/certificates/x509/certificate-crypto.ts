import { createKey, thumbprintOf } from '../../../cluster/ca/keys.ts';
import { readBundle } from '../../../cluster/ca/read-bundle.ts';
import type { CertificateCrypto } from '../certificate-ports.ts';
import { createInternalCa, issueInternal } from './internal-ca.ts';

export const certificateCrypto: CertificateCrypto = {
  createKey,
  thumbprintOf,
  createInternalCa,
  issueInternal,
  readBundle,
};
