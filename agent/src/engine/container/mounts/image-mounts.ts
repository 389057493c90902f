import { closeSync, fstatSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { SwarmError, defined } from '@skep/kernel';
import { chainIds } from '@skep/oci';

import { readDirectoryOrEmpty } from '../../../process/optional-files.ts';
import type { ImageMountConfig } from '../../api/container-config.ts';
import type { EngineContext } from '../../context/engine-context.ts';
import { mount, openPathInRoot, unmount } from '../../runtime/system-calls.ts';
import type { ContainerRecord, ResolvedMount } from '../../state/container-record.ts';
import { MOUNT_FLAG } from '../../volume/local/mount-options.ts';
import { mountReadOnly, withMappedLayers } from '../rootfs/rootfs.ts';

const DIRECTORY = 'images';

/** Resolves the image once, so that the container keeps its files when the tag moves. */
export function resolveImageMount(
  { images }: EngineContext,
  { source, subpath }: ImageMountConfig,
  destination: string,
): ResolvedMount {
  const image = images.get(source);
  const lower = images.layersOf(image).map((layer) => images.layers.directory(layer));
  return defined<ResolvedMount>({
    type: 'image',
    name: source,
    source: image.id,
    destination,
    isReadOnly: true,
    propagation: 'rprivate',
    subpath,
    layers: { lower: lower.toReversed(), chainIds: chainIds(image.config.diffIds) },
  });
}

/** Mounts an image below `bundle` and returns the host path of its root or subpath. Undo with {@link unmountImages}. */
export function mountImage(
  context: EngineContext,
  record: ContainerRecord,
  image: ResolvedMount,
  bundle: string,
): string {
  const root = join(bundle, DIRECTORY, String(record.mounts.indexOf(image)));
  // A read-only overlay needs two layers, and an image may have none.
  const padding = [`${root}.empty1`, `${root}.empty2`];
  [root, ...padding].forEach((path) => mkdirSync(path, { recursive: true, mode: 0o755 }));
  withMappedLayers(context, record, image.layers?.lower ?? [], (lower) => {
    mountReadOnly([...lower, ...padding.slice(lower.length)], root);
  });
  if (image.subpath === undefined) {
    return root;
  }
  // The image's symbolic links resolve inside the image.
  const fd = openPathInRoot(root, image.subpath);
  if (fd === undefined) {
    throw new SwarmError(
      'invalid_argument',
      `cannot find the subpath ${image.subpath.slice(0, 200)} in image ${image.name ?? ''}`,
    );
  }
  try {
    const target = `${root}.subpath`;
    if (fstatSync(fd).isDirectory()) {
      mkdirSync(target);
    } else {
      writeFileSync(target, '');
    }
    mount({ source: `/proc/self/fd/${String(fd)}`, target, type: 'none', flags: MOUNT_FLAG.bind });
    return target;
  } finally {
    closeSync(fd);
  }
}

/** Removes the host's mounts. A running container keeps its own. Idempotent. */
export function unmountImages(bundle: string): void {
  const directory = join(bundle, DIRECTORY);
  for (const name of readDirectoryOrEmpty(directory)) {
    unmount(join(directory, name));
  }
}
