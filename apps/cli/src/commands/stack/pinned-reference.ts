/** A local image, as the engine reports it. */
export interface HostImage {
  readonly id: string;
  /** The manifest digest, by which other nodes pull the image. */
  readonly manifest: string | undefined;
  /** Registry references, as `name@digest`. */
  readonly digests: readonly string[];
}

/** Finds a local image by ID, name, or name with digest. */
export type FindImage = (reference: string) => Promise<HostImage | undefined>;

/**
 * Returns the digest reference under which a stack runs a local image. Keeps the deployed reference if it resolves to
 * the same image, so that tasks do not restart. Returns undefined if the engine reports no digest.
 */
export async function pinnedReference(
  name: string,
  { image, present }: { readonly image: HostImage; readonly present: string | undefined },
  find: FindImage,
): Promise<string | undefined> {
  if (present !== undefined && (await find(present))?.id === image.id) {
    return present;
  }
  const prefix = `${name.replace(/:[^:/]*$/, '')}@`;
  // Prefer the registry's digest: it may cover several platforms, and the local manifest covers only one.
  const pushed = image.digests.find((reference) => reference.startsWith(prefix));
  const digest = pushed?.slice(prefix.length) ?? image.manifest;
  return digest === undefined ? undefined : `${name}@${digest}`;
}
