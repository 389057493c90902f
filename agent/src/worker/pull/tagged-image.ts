import type { ImageApi, PullResult } from '../../engine/api/image-api.ts';

export async function listManifestDigests(
  images: Pick<ImageApi, 'list' | 'inspect'>,
): Promise<ReadonlyMap<string, string>> {
  const found = new Map<string, string>();
  for (const { id } of await images.list()) {
    // The image may have been removed since it was listed.
    const details = await images.inspect(id).catch(() => undefined);
    if (details !== undefined) {
      found.set(id, details.manifestDigest);
    }
  }
  return found;
}

interface TaggedImageRequest {
  /** A reference with a digest: `app@sha256:...`. */
  readonly image: string;
  /** The local tag, such as `app:1`. */
  readonly tag: string;
  readonly fetch: () => Promise<Pick<PullResult, 'imageId'>>;
}

/** Ensures that an image exists locally under `tag`. Fetches it only if it is missing. */
export async function ensureTaggedImage(
  images: Pick<ImageApi, 'list' | 'inspect' | 'tag'>,
  { image, tag, fetch }: TaggedImageRequest,
): Promise<void> {
  const [, digest] = image.split('@');
  const local = [...(await listManifestDigests(images))].find(([, manifest]) => manifest === digest);
  const id = local?.[0] ?? (await fetch()).imageId;
  const tagged = (await images.list()).find(({ tags }) => tags.includes(tag));
  if (tagged?.id !== id) {
    await images.tag(id, tag);
  }
}
