import { createPublicKey, verify } from 'node:crypto';

import { z } from 'zod';

import { tryParseJson } from '@skep/kernel';
import type { HostResponse } from '@skep/wire';

type Signature = HostResponse<'imageSignatures'>['signatures'][number];

const IN_TOTO = 'application/vnd.in-toto+json';

const SimpleSigning = z.object({
  critical: z.object({
    type: z.literal('cosign container image signature'),
    image: z.object({ 'docker-manifest-digest': z.string() }),
  }),
});

/** An attestation has another predicate type, and does not approve an image. */
const Statement = z.object({
  predicateType: z.literal('https://sigstore.dev/cosign/sign/v1'),
  subject: z.array(z.object({ digest: z.record(z.string(), z.string()) })),
});

/** Whether a key has the type that `cosign generate-key-pair` creates, or is an RSA key. */
export function isSigningKey(pem: string): boolean {
  try {
    const { asymmetricKeyType: type, asymmetricKeyDetails: details } = createPublicKey(pem);
    return details?.namedCurve === 'prime256v1' || (type === 'rsa' && (details?.modulusLength ?? 0) >= 2048);
  } catch {
    return false;
  }
}

/** Returns the bytes that a signature covers, if its payload approves `digest`. */
function signedBytesOf({ payloadType, payload }: Signature, digest: string): Buffer | undefined {
  const bytes = Buffer.from(payload, 'base64');
  const json = tryParseJson(bytes.toString());
  if (payloadType === undefined) {
    return SimpleSigning.safeParse(json).data?.critical.image['docker-manifest-digest'] === digest
      ? bytes
      : undefined;
  }
  const [algorithm = '', hex = ''] = digest.split(':');
  const subjects = Statement.safeParse(json).data?.subject ?? [];
  // DSSE signs the pre-authentication encoding of the payload.
  const header = `DSSEv1 ${String(IN_TOTO.length)} ${IN_TOTO} ${String(bytes.length)} `;
  return payloadType === IN_TOTO && subjects.some((subject) => subject.digest[algorithm] === hex)
    ? Buffer.concat([Buffer.from(header), bytes])
    : undefined;
}

/** Returns the first of `keys` that has signed the manifest with this digest. */
export function findSigningKey(
  { digest, signatures }: HostResponse<'imageSignatures'>,
  keys: readonly string[],
): string | undefined {
  return keys.find((key) =>
    signatures.some((each) => {
      const signed = signedBytesOf(each, digest);
      return signed !== undefined && verify('sha256', signed, key, Buffer.from(each.signature, 'base64'));
    }),
  );
}
