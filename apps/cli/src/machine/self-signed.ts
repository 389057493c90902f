import { X509Certificate, generateKeyPairSync, randomBytes, sign } from 'node:crypto';

/** DER tags (ITU-T X.690), and the explicit tags of a certificate (RFC 5280, section 4.1). */
const TAG = {
  integer: 0x02,
  bitString: 0x03,
  octetString: 0x04,
  oid: 0x06,
  utf8String: 0x0c,
  utcTime: 0x17,
  generalizedTime: 0x18,
  sequence: 0x30,
  set: 0x31,
  ipAddress: 0x87,
  version: 0xa0,
  extensions: 0xa3,
} as const;

/** Object identifiers in DER encoding. */
const OID = {
  ecdsaWithSha256: '2a8648ce3d040302',
  commonName: '550403',
  subjectAltName: '551d11',
  extendedKeyUsage: '551d25',
  serverAuth: '2b06010505070301',
  clientAuth: '2b06010505070302',
} as const;

function der(tag: keyof typeof TAG, ...contents: readonly Buffer[]): Buffer {
  const body = Buffer.concat(contents);
  const { length } = body;
  const size =
    length < 0x80 ? [length] : length < 0x100 ? [0x81, length] : [0x82, length >> 8, length & 0xff];
  return Buffer.concat([Buffer.of(TAG[tag], ...size), body]);
}

const oid = (name: keyof typeof OID): Buffer => der('oid', Buffer.from(OID[name], 'hex'));

const extension = (name: keyof typeof OID, value: Buffer): Buffer =>
  der('sequence', oid(name), der('octetString', der('sequence', value)));

/** Creates a P-256 key and a self-signed certificate for 127.0.0.1 that does not expire, both as PEM. */
export function createSelfSigned(usage: 'serverAuth' | 'clientAuth'): {
  readonly cert: string;
  readonly key: string;
} {
  const { publicKey, privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  const algorithm = der('sequence', oid('ecdsaWithSha256'));
  const commonName = der('utf8String', Buffer.from(`Skep machine ${usage}`));
  const name = der('sequence', der('set', der('sequence', oid('commonName'), commonName)));
  const extensions = der(
    'sequence',
    extension('subjectAltName', der('ipAddress', Buffer.of(127, 0, 0, 1))),
    extension('extendedKeyUsage', oid(usage)),
  );
  const content = der(
    'sequence',
    der('version', der('integer', Buffer.of(2))),
    // The first byte keeps the serial number positive.
    der('integer', Buffer.of(1), randomBytes(15)),
    algorithm,
    name,
    der(
      'sequence',
      der('utcTime', Buffer.from('200101000000Z')),
      der('generalizedTime', Buffer.from('99991231235959Z')),
    ),
    name,
    publicKey.export({ type: 'spki', format: 'der' }),
    der('extensions', extensions),
  );
  const signature = der('bitString', Buffer.of(0), sign('sha256', content, privateKey));
  return {
    cert: new X509Certificate(der('sequence', content, algorithm, signature)).toString(),
    key: privateKey.export({ type: 'pkcs8', format: 'pem' }).toString(),
  };
}
