import type { ImageView } from '@skep/contract';

export function shortImageId(id: string): string {
  return id.replace('sha256:', '').slice(0, 12);
}

/** What people call an image: its first name, or the beginning of its id. */
export function imageTitle({ tags, digests, id }: Pick<ImageView, 'tags' | 'digests' | 'id'>): string {
  return tags[0] ?? digests[0] ?? shortImageId(id);
}
