import { SwarmError, formatBytes } from '@skep/kernel';
import { CERTIFICATE_BYTES_MAX } from '@skep/model';

import { readFlagFile } from '../read-bytes.ts';

/** Reads a PEM file. PEM is ASCII, so dropping other bytes also decodes UTF-16 and removes a byte order mark. */
export function readPemFile(flag: string, path: string): string {
  const text = readFlagFile(flag, path).replace(/[^\n -~]/g, '');
  if (!text.includes('-----BEGIN ')) {
    throw new SwarmError(
      'invalid_argument',
      `${flag}: ${path} is not a PEM file; convert DER or PKCS #12 files with openssl`,
    );
  }
  if (text.length > CERTIFICATE_BYTES_MAX) {
    throw new SwarmError(
      'invalid_argument',
      `${flag}: ${path} is larger than ${formatBytes(CERTIFICATE_BYTES_MAX)}; keep only the certificates that are needed`,
    );
  }
  return text;
}
