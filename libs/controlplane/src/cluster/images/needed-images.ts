import { retainedImages } from '@skep/orchestrator';
import type { ReadTx } from '@skep/store';
import type { NodeImage } from '@skep/wire';

import { fullTag, parseImageName } from './image-name.ts';

/** The images that services run, would roll back to, or that a stored stack revision references. */
export interface NeededImages {
  readonly digests: ReadonlySet<string>;
  /** The normalized references without a digest. */
  readonly names: ReadonlySet<string>;
  /** The Compose files that reference images by digest. */
  readonly texts: readonly string[];
}

/** `readCopy` decodes a stored stack revision. */
export function neededImages(tx: ReadTx, readCopy: (packed: string) => string): NeededImages {
  const images = retainedImages(tx);
  const references = images.map(({ image }) => parseImageName(image));
  const digests = [...references, ...images].flatMap(({ digest }) => digest ?? []);
  const names = references.filter(({ digest }) => digest === undefined).map(fullTag);
  const texts = tx
    .list('stack')
    .flatMap(({ source = '', copies = [] }) => [source, ...copies.map(({ packed }) => readCopy(packed))])
    .filter((text) => text.includes('@sha256:'));
  return { digests: new Set(digests), names: new Set(names), texts };
}

export const isNeeded = (
  { digests, names, texts }: NeededImages,
  { manifest, names: imageNames }: NodeImage,
): boolean =>
  digests.has(manifest) ||
  imageNames.some((name) => names.has(name)) ||
  texts.some((text) => text.includes(manifest));

/** Whether a registry has this exact manifest. A push compresses local layers, which gives the image another digest. */
export const isManifestInRegistry = ({ manifest, digests }: NodeImage): boolean =>
  digests.some((name) => name.endsWith(`@${manifest}`));

/** Whether a revision has the digest of a pulled image. Registries delete an image once its tag has moved. */
export const hasNeededDigest = (
  needs: NeededImages,
  { digests }: { readonly digests: readonly string[] },
): boolean => digests.some((name) => needs.digests.has(name.slice(name.indexOf('@') + 1)));

/** Whether a service or a stack revision refers to an image by a digest that its registry lacks, or may lose. */
export const isPinned = (needs: NeededImages, image: NodeImage): boolean =>
  hasNeededDigest(needs, image) || (!isManifestInRegistry(image) && isNeeded(needs, { ...image, names: [] }));
