import { SwarmError } from '@skep/kernel';

import type { Copy } from './image-index.ts';
import type { ImageName } from './image-name.ts';
import { resolveTag, platformOfImage, type ImageCandidate } from './tag-resolution.ts';

/**
 * Returns the manifest to pin for a name that exists only on nodes. Undefined if a registry has the name, or if each
 * platform has a different image.
 * @throws SwarmError `failed_precondition` with the reason `image.ambiguous`.
 */
export function manifestToPin(
  name: ImageName,
  copies: readonly Copy[],
  nodeName: (nodeId: string) => string,
): string | undefined {
  if (name.digest !== undefined || resolveTag(name, copies).is === 'registry') {
    return undefined;
  }
  const platforms = Map.groupBy(copies, platformOfImage);
  const resolutions = [...platforms.values()].map((group) => resolveTag(name, group));
  for (const resolution of resolutions) {
    if (resolution.is === 'several') {
      throw ambiguousImage(name, resolution.images, nodeName);
    }
  }
  const [only, another] = resolutions;
  return only?.is === 'image' && another === undefined ? only.manifest : undefined;
}

const SHORT_ID_LENGTH = 12;
const IMAGES_LISTED_MAX = 5;
const NODES_LISTED_MAX = 5;

const joinTruncated = (items: readonly string[], max: number, separator: string): string =>
  items.length <= max
    ? items.join(separator)
    : `${items.slice(0, max).join(separator)}${separator}and ${String(items.length - max)} more`;

/** Returns the error for an ambiguous name. It lists the image on each node and suggests a fix. */
export function ambiguousImage(
  { text }: ImageName,
  candidates: readonly ImageCandidate[],
  nodeName: (nodeId: string) => string,
): SwarmError {
  const each = candidates.map(({ id, nodeIds }) => {
    const nodes = nodeIds.map(nodeName).toSorted();
    return `${id.replace('sha256:', '').slice(0, SHORT_ID_LENGTH)} on ${joinTruncated(nodes, NODES_LISTED_MAX, ', ')}`;
  });
  const images = joinTruncated(each, IMAGES_LISTED_MAX, '; ');
  return new SwarmError(
    'failed_precondition',
    `${text} refers to different images on different nodes: ${images}; ` +
      `specify the image by digest, or copy the correct one to all nodes: swarm image push --from NODE --all-nodes ${text}`,
    { details: { reason: 'image.ambiguous', params: { ref: text, images } } },
  );
}

/** Returns `app:latest@sha256:…`. The tag is for readers, and the digest makes every node run the same image. */
export function withDigest({ text, tag = 'latest' }: ImageName, manifest: string): string {
  const hasTag = text.endsWith(`:${tag}`);
  return `${text}${hasTag ? '' : `:${tag}`}@${manifest}`;
}
