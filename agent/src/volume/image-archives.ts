import type { Readable } from 'node:stream';

import type { ImageApi } from '../engine/api/image-api.ts';

type Images = Pick<ImageApi, 'inspect' | 'list' | 'save' | 'load' | 'tag'>;

/** Saves an image for a backup. Services pin images by digest, and a save by digest or id would drop the tags. */
export async function saveImage(images: Images, reference: string): Promise<Readable> {
  const { id, tags } = await images.inspect(reference);
  return images.save([id, ...tags]);
}

/** Loads an image from a backup. A tag that already exists on this node keeps its image, which may be newer. */
export async function loadImage(images: Images, archive: Readable): Promise<void> {
  const before = new Map((await images.list()).flatMap(({ id, tags }) => tags.map((tag) => [tag, id])));
  for (const { imageId, tags } of await images.load(archive)) {
    for (const tag of tags) {
      const previousId = before.get(tag);
      if (previousId !== undefined && previousId !== imageId) {
        await images.tag(previousId, tag);
      }
    }
  }
}
