import { generateKeyPairSync, sign } from 'node:crypto';

import { toPem } from '@skep/wire';

/** The DER tags and constants that a certificate signing request (CSR) needs. */
const SEQUENCE = 0x30;
const SET = 0x31;
const INTEGER = 0x02;
const BIT_STRING = 0x03;
const UTF8_STRING = 0x0c;
const NO_ATTRIBUTES = Buffer.from('a000', 'hex');
const COMMON_NAME = Buffer.from('0603550403', 'hex');
const ECDSA_WITH_SHA256 = Buffer.from('06082a8648ce3d040302', 'hex');

/** Encodes one DER value. In a CSR for a P-256 key, none exceeds 255 bytes. */
function der(tag: number, ...parts: readonly Uint8Array[]): Buffer {
  const content = Buffer.concat(parts);
  const length = content.length < 128 ? [content.length] : [0x81, content.length];
  return Buffer.concat([Buffer.from([tag, ...length]), content]);
}

/**
 * Generates a P-256 key and a CSR (PKCS #10). The encoding is hand-written because X.509 libraries use more memory than
 * the rest of the worker's connection, and renewal happens only every few weeks.
 */
export function generateKeyAndCsr(): { readonly keyPem: string; readonly csrPem: string } {
  const { publicKey, privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  const name = der(SEQUENCE, COMMON_NAME, der(UTF8_STRING, Buffer.from('swarm-node')));
  const request = der(
    SEQUENCE,
    der(INTEGER, Buffer.of(0)),
    der(SEQUENCE, der(SET, name)),
    publicKey.export({ type: 'spki', format: 'der' }),
    NO_ATTRIBUTES,
  );
  const signature = der(BIT_STRING, Buffer.of(0), sign('sha256', request, privateKey));
  return {
    keyPem: toPem('PRIVATE KEY', privateKey.export({ type: 'pkcs8', format: 'der' })),
    csrPem: toPem('CERTIFICATE REQUEST', der(SEQUENCE, request, der(SEQUENCE, ECDSA_WITH_SHA256), signature)),
  };
}
