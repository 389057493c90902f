import type { ImageView } from '@skep/contract';

export function shortImageId(id: string): string {
  return id.replace('sha256:', '').slice(0, 12);
}

/** Returns an image's display name: its first tag or digest, or its short id. */
export function imageTitle({ tags, digests, id }: Pick<ImageView, 'tags' | 'digests' | 'id'>): string {
  return tags[0] ?? digests[0] ?? shortImageId(id);
}
