import type { ImageView } from '@skep/contract';

import { shortId } from '../../terminal/output.ts';

export function shortDigest(id: string): string {
  return shortId(id.replace(/^sha256:/, ''));
}

/** Whether a reference matches the image: `shop:2`, `shop` with any tag, a digest, or an ID prefix. */
export function matchesImage({ id, tags, digests }: ImageView, reference: string): boolean {
  const name = reference.replace(/^(?:index\.)?docker\.io\//, '').replace(/^library\//, '');
  return (
    [...tags, ...digests].some(
      (each) => each === name || each.startsWith(`${name}:`) || each.startsWith(`${name}@`),
    ) ||
    (/^[\da-f]{4,}$/.test(name) && id.startsWith(`sha256:${name}`)) ||
    id === name
  );
}

/**
 * Returns a warning for each tag that refers to different images on different nodes, with the command that fixes it.
 */
export function ambiguousTagWarnings(images: readonly ImageView[]): string[] {
  const tags = new Set(images.flatMap(({ ambiguousTags }) => ambiguousTags ?? []));
  return [...tags].sort().map((tag) => {
    const candidates = images.flatMap(({ id, nodes }) => {
      const names = nodes.filter((node) => node.tags.includes(tag)).map(({ node }) => node);
      return names.length === 0 ? [] : [{ id, names }];
    });
    const list = candidates.map(({ id, names }) => `${shortDigest(id)} on ${names.join(', ')}`).join('; ');
    return `${tag} refers to different images: ${list}. To use one image on all nodes: swarm image push --from NODE --all-nodes ${tag}`;
  });
}
