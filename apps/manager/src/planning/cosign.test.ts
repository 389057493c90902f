import { generateKeyPairSync, sign } from 'node:crypto';

import { expect, test } from 'vitest';

import { findSigningKey, isSigningKey } from './cosign.ts';

// Written by cosign 3.0.4, with and without --new-bundle-format.
const KEY = `-----BEGIN PUBLIC KEY-----
MFkwEwYHKoZIzj0CAQYIKoZIzj0DAQcDQgAEKgZjVg9bNz4skrAvpEUEhYwjRXpz
400vnqX3wpxiq0vdv6JmL09jifVQLyP7AwQufTSwMT7mxO5uMzryUdwgJA==
-----END PUBLIC KEY-----
`;
const BUNDLE = {
  digest: 'sha256:c3ead5b83e9dc8b32c2540b9e3f5822ae4fcbd62745d192d2a5cc05bf7ab70ea',
  signatures: [
    {
      payloadType: 'application/vnd.in-toto+json',
      payload:
        'eyJfdHlwZSI6Imh0dHBzOi8vaW4tdG90by5pby9TdGF0ZW1lbnQvdjEiLCAic3ViamVjdCI6W3siZGlnZXN0Ijp7InNoYTI1NiI6ImMzZWFkNWI4M2U5ZGM4YjMyYzI1NDBiOWUzZjU4MjJhZTRmY2JkNjI3NDVkMTkyZDJhNWNjMDViZjdhYjcwZWEifSwgImFubm90YXRpb25zIjp7fX1dLCAicHJlZGljYXRlVHlwZSI6Imh0dHBzOi8vc2lnc3RvcmUuZGV2L2Nvc2lnbi9zaWduL3YxIn0=',
      signature:
        'MEQCIFxBc8PiwrlZ5mQCqetukA9+VUH70qS4AoxlcOd4YuERAiBNniPXwdl+I3QYZdu2L/QyaR/Om4kRiR5fpK3RIeCWfw==',
    },
  ],
};
const SIMPLE = {
  digest: 'sha256:11589aa0182bd00d02c038045a01d8d5e3dd2db8b14b649efecc226a38e8fee2',
  signatures: [
    {
      payload:
        'eyJjcml0aWNhbCI6eyJpZGVudGl0eSI6eyJkb2NrZXItcmVmZXJlbmNlIjoiMTI3LjAuMC4xOjI1NjExL2FwcC1iIn0sImltYWdlIjp7ImRvY2tlci1tYW5pZmVzdC1kaWdlc3QiOiJzaGEyNTY6MTE1ODlhYTAxODJiZDAwZDAyYzAzODA0NWEwMWQ4ZDVlM2RkMmRiOGIxNGI2NDllZmVjYzIyNmEzOGU4ZmVlMiJ9LCJ0eXBlIjoiY29zaWduIGNvbnRhaW5lciBpbWFnZSBzaWduYXR1cmUifSwib3B0aW9uYWwiOm51bGx9',
      signature:
        'MEYCIQDugaX3sxIqf4QgET4o4CjEdM8Mrv6r7Eq2iPi4YQF+zQIhANVBftfFC7sYZz3iuUsf4r7GQ2P6ucDFRbP37sL5+Bf8',
    },
  ],
};

const other = generateKeyPairSync('ec', { namedCurve: 'P-256' });
const OTHER_KEY = other.publicKey.export({ type: 'spki', format: 'pem' }).toString();

test.each([BUNDLE, SIMPLE])('a signature is valid only for its key and its digest', (signed) => {
  expect(findSigningKey(signed, [OTHER_KEY, KEY])).toBe(KEY);
  expect(findSigningKey(signed, [OTHER_KEY])).toBeUndefined();
  expect(findSigningKey({ ...signed, digest: `sha256:${'0'.repeat(64)}` }, [KEY])).toBeUndefined();
  const damaged = signed.signatures.map((each) => ({ ...each, signature: 'AAAA' }));
  expect(findSigningKey({ ...signed, signatures: damaged }, [KEY])).toBeUndefined();
});

test.each([
  ['https://sigstore.dev/cosign/sign/v1', OTHER_KEY],
  ['https://spdx.dev/Document', undefined],
])('an attestation is not a signature: %s', (predicateType, key) => {
  const payloadType = 'application/vnd.in-toto+json';
  const text = JSON.stringify({ predicateType, subject: [{ digest: { sha256: 'ab' } }] });
  const signature = sign(
    'sha256',
    Buffer.from(`DSSEv1 28 ${payloadType} ${String(text.length)} ${text}`),
    other.privateKey,
  );
  const signatures = [{ payloadType, payload: btoa(text), signature: signature.toString('base64') }];
  expect(findSigningKey({ digest: 'sha256:ab', signatures }, [OTHER_KEY])).toBe(key);
});

test('accepts a key with CRLF, and rejects a damaged one', () => {
  expect([KEY.replaceAll('\n', '\r\n'), KEY.replace('MFkw', '')].map(isSigningKey)).toEqual([true, false]);
});
