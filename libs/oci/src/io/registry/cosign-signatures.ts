import { isSwarmError, tryParseJson } from '@skep/kernel';
import { z } from 'zod';

import { isDigest, type Digest } from '../../core/digest.ts';
import type { RegistryClient } from './registry-client.ts';

const SIMPLE_SIGNING = 'application/vnd.dev.cosign.simplesigning.v1+json';
const SIGNATURE_ANNOTATION = 'dev.cosignproject.cosign/signature';
const BUNDLE = 'application/vnd.dev.sigstore.bundle';
/** For each format. Each signature adds an entry, so the last ones are read. */
const ENTRIES_MAX = 32;
/** Attestations, such as an SBOM, use the same bundles and are much larger. */
const BLOB_BYTES_MAX = 16 * 1024;

/** A signature as the registry has it. Nothing in it is verified. */
export interface CosignSignature {
  /** The type of a DSSE envelope. Absent for a simple signing payload. */
  readonly payloadType?: string;
  /** Base64. */
  readonly payload: string;
  /** Base64. */
  readonly signature: string;
}

type Reader = Pick<RegistryClient, 'getManifest' | 'getDocument' | 'getReferrers'>;

const Descriptor = z.object({
  mediaType: z.string(),
  digest: z.custom<Digest>((value) => typeof value === 'string' && isDigest(value)),
  size: z.number(),
  annotations: z.record(z.string(), z.string()).optional(),
});
const Listing = z.object({ manifests: z.array(Descriptor).nullish(), layers: z.array(Descriptor).nullish() });
const Bundle = z.object({
  dsseEnvelope: z.object({
    payload: z.string(),
    payloadType: z.string(),
    signatures: z.array(z.object({ sig: z.string() })).length(1),
  }),
});

const parseListing = (bytes: Buffer | undefined): z.infer<typeof Listing> =>
  Listing.safeParse(tryParseJson(bytes?.toString() ?? '')).data ?? {};

async function readListing(
  client: Reader,
  name: string,
  signal: AbortSignal,
): Promise<z.infer<typeof Listing>> {
  try {
    return parseListing((await client.getManifest(name, signal)).bytes);
  } catch (error: unknown) {
    if (isSwarmError(error, 'not_found')) {
      return {};
    }
    throw error;
  }
}

/** The format of cosign 1 and 2: one layer per signature, under the tag `sha256-HEX.sig`. */
async function simpleSignatures(
  client: Reader,
  digest: string,
  signal: AbortSignal,
): Promise<CosignSignature[]> {
  const { layers } = await readListing(client, `${digest.replace(':', '-')}.sig`, signal);
  const signatures: CosignSignature[] = [];
  for (const layer of (layers ?? []).slice(-ENTRIES_MAX)) {
    const signature = layer.annotations?.[SIGNATURE_ANNOTATION];
    if (layer.mediaType === SIMPLE_SIGNING && layer.size <= BLOB_BYTES_MAX && signature !== undefined) {
      signatures.push({
        payload: (await client.getDocument(layer.digest, signal)).toString('base64'),
        signature,
      });
    }
  }
  return signatures;
}

/**
 * The format of cosign 3: Sigstore bundles that refer to the image. Without the referrers API, their index has the tag
 * `sha256-HEX`. Cosign writes no usable artifact type into that index, so each manifest is read.
 */
async function bundleSignatures(
  client: Reader,
  digest: string,
  signal: AbortSignal,
): Promise<CosignSignature[]> {
  const { manifests } = parseListing(await client.getReferrers(digest, signal));
  const referrers =
    (manifests?.length ?? 0) > 0
      ? manifests
      : (await readListing(client, digest.replace(':', '-'), signal)).manifests;
  const signatures: CosignSignature[] = [];
  for (const referrer of (referrers ?? []).slice(-ENTRIES_MAX)) {
    const [layer] = (await readListing(client, referrer.digest, signal)).layers ?? [];
    if (layer?.mediaType.startsWith(BUNDLE) === true && layer.size <= BLOB_BYTES_MAX) {
      const text = (await client.getDocument(layer.digest, signal)).toString();
      const envelope = Bundle.safeParse(tryParseJson(text)).data?.dsseEnvelope;
      envelope?.signatures.forEach(({ sig }) =>
        signatures.push({ payloadType: envelope.payloadType, payload: envelope.payload, signature: sig }),
      );
    }
  }
  return signatures;
}

/** Downloads the cosign signatures of a manifest from its repository. @throws SwarmError from the registry. */
export async function readCosignSignatures(
  client: Reader,
  digest: string,
  signal: AbortSignal,
): Promise<CosignSignature[]> {
  const all = [
    ...(await bundleSignatures(client, digest, signal)),
    ...(await simpleSignatures(client, digest, signal)),
  ];
  // The sizes in a manifest are only claims.
  return all.filter((each) => JSON.stringify(each).length <= 2 * BLOB_BYTES_MAX);
}
