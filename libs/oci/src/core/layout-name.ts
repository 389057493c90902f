import type { Digest } from './digest.ts';

const FULL_NAME = 'io.containerd.image.name';
const REF_NAME = 'org.opencontainers.image.ref.name';

/**
 * Returns the name of an image in an OCI layout. Prefers containerd's annotation over `ref.name`, which skopeo and
 * buildah set to a full reference and the spec to a tag. Returns undefined for a bare tag, or a bare name, which looks
 * the same.
 */
export function nameInLayout(annotations: Readonly<Record<string, string>> | undefined): string | undefined {
  const refName = annotations?.[REF_NAME] ?? '';
  return annotations?.[FULL_NAME] ?? (/[:/]/.test(refName) ? refName : undefined);
}

export const blobPathInLayout = (digest: Digest): string => `blobs/${digest.replace(':', '/')}`;
