import { retainedImages } from '@skep/orchestrator';
import type { ReadTx } from '@skep/store';

import { isReady, type ImageIndex } from '../../cluster/images/image-index.ts';
import { parseImageName } from '../../cluster/images/image-name.ts';
import { isManifestInRegistry } from '../../cluster/images/needed-images.ts';
import type { ImageToSave } from './backup-destination.ts';

/**
 * The images that services run or roll back to, and that no registry is known to hold. An image whose nodes are all down
 * remains in the result, without nodes, if an earlier backup has it. The new backup then reports it as missing, and retention
 * keeps the earlier copy.
 */
export function localImages(tx: ReadTx, index: ImageIndex): ImageToSave[] {
  const names = new Set(retainedImages(tx).map(({ image }) => image));
  const saved = new Set(tx.list('backup').flatMap(({ images = [] }) => images.map(({ name }) => name)));
  return [...names].sort().flatMap((name) => {
    const reference = parseImageName(name);
    const copies = index.copiesOf(reference);
    const isLocal =
      copies.length === 0
        ? saved.has(name)
        : copies.every(({ image }) =>
            image.manifest === reference.digest ? !isManifestInRegistry(image) : image.digests.length === 0,
          );
    const nodeIds = new Set(copies.map(({ nodeId }) => nodeId).filter((nodeId) => isReady(tx, nodeId)));
    return isLocal ? [{ name, nodeIds: [...nodeIds].sort() }] : [];
  });
}
