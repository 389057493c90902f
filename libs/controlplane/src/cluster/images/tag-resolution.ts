import { ociArchitecture } from '@skep/model';

import type { Copy } from './image-index.ts';
import type { ImageName } from './image-name.ts';

/** One of several images with the same name. */
export interface ImageCandidate {
  readonly id: string;
  readonly nodeIds: readonly string[];
}

/** What a tag resolves to in the cluster. */
export type TagResolution =
  | { readonly is: 'nothing' }
  /** A registry has the name and is authoritative for it. */
  | { readonly is: 'registry' }
  /** Only nodes have the name, and they all have the same image. */
  | { readonly is: 'image'; readonly manifest: string }
  | { readonly is: 'several'; readonly images: readonly ImageCandidate[] };

export function resolveTag({ repository }: ImageName, copies: readonly Copy[]): TagResolution {
  if (copies.some(({ image }) => image.digests.some((digest) => digest.startsWith(`${repository}@`)))) {
    return { is: 'registry' };
  }
  const holders = new Map<string, string[]>();
  for (const { nodeId, image } of copies) {
    holders.set(image.id, [...(holders.get(image.id) ?? []), nodeId]);
  }
  if (holders.size > 1) {
    return { is: 'several', images: [...holders].map(([id, nodeIds]) => ({ id, nodeIds })) };
  }
  const manifest = mostCommonManifest(copies);
  return manifest === undefined ? { is: 'nothing' } : { is: 'image', manifest };
}

/**
 * Returns the manifest that most nodes have. One image may have several, because its layers can be compressed
 * differently.
 */
export function mostCommonManifest(copies: readonly Copy[]): string | undefined {
  const counts = new Map<string, number>();
  for (const { image } of copies) {
    counts.set(image.manifest, (counts.get(image.manifest) ?? 0) + 1);
  }
  return [...counts].toSorted(([a, countA], [b, countB]) => countB - countA || (a < b ? -1 : 1))[0]?.[0];
}

/** Returns a normalized platform such as `linux/arm64`, without the variant. */
export function platformName(os: string, architecture = ''): string {
  return `${os.toLowerCase()}/${ociArchitecture(architecture)}`;
}

export function platformOfImage({ image }: Copy): string {
  const [os = '', architecture] = image.platform.split('/');
  return platformName(os, architecture);
}

/**
 * Returns the copies that a node of this platform can use. If only nodes have the image and no copy matches, all copies
 * are returned, because a host may emulate other architectures.
 */
export function copiesFor(platform: string, name: ImageName, copies: readonly Copy[]): readonly Copy[] {
  const matching = copies.filter((copy) => platformOfImage(copy) === platform);
  return matching.length > 0 || resolveTag(name, copies).is === 'registry' ? matching : copies;
}
