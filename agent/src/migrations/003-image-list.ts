import { join } from 'node:path';

import { z } from 'zod';

import { readTextIfPresent, writeFileAtomically } from '@skep/io/fs';
import { isDeepEqual, tryParseJson } from '@skep/kernel';

const ImageList = z.looseObject({ images: z.record(z.string(), z.looseObject({})) });

/** Adds what the image list lacks up to 0.3.0: the last use of each image, and the converted layers. */
export async function migrateImageList(dataRoot: string): Promise<void> {
  const path = join(dataRoot, 'engine', 'references.json');
  const { data: stored } = ImageList.safeParse(tryParseJson(readTextIfPresent(path) ?? ''));
  // The image store reports a corrupt file.
  if (stored === undefined) {
    return;
  }
  // The last use may have been a moment ago, so garbage collection must not see an earlier time.
  const usedAtMs = Date.now();
  const images = Object.entries(stored.images).map(([id, image]) => [id, { usedAtMs, ...image }] as const);
  const converted = { convertedLayers: {}, ...stored, images: Object.fromEntries(images) };
  if (!isDeepEqual(converted, stored)) {
    await writeFileAtomically(path, JSON.stringify(converted, null, 1));
  }
}
