import type { NodeImage } from '@skep/wire';

import type { Copy } from '../image-index.ts';

/** Returns an image with this ID and a matching manifest. It is tagged `app:latest` by default. */
export function anImage(id: string, changes: Partial<NodeImage> = {}): NodeImage {
  return {
    id: `sha256:${id}`,
    manifest: `sha256:m-${id}`,
    names: ['docker.io/library/app:latest'],
    digests: [],
    platform: 'linux/amd64',
    sizeBytes: 1,
    ...changes,
  };
}

export const aCopy = (nodeId: string, id: string, changes: Partial<NodeImage> = {}): Copy => ({
  nodeId,
  image: anImage(id, changes),
});

/** The fields of an image that was pulled from a registry. */
export const PULLED: Partial<NodeImage> = { digests: ['docker.io/library/app@sha256:index'] };
