import { errorMessage } from '@skep/kernel';
import type { SavedImage } from '@skep/model';
import { nodeTitle } from '@skep/orchestrator';
import { CHUNK_BYTES, type TreeEntry } from '@skep/wire';

import type { BackupStamp } from './archive-files.ts';
import type { CopyId } from './archive-names.ts';
import { inPieces } from './in-pieces.ts';
import { SnapshotWriter } from './snapshot-writer.ts';
import type { ArchivePorts } from './volume-saver.ts';

const ROOT: TreeEntry = {
  path: '',
  mode: 0o040700,
  uid: 0,
  gid: 0,
  mtimeNs: 0n,
  size: 0,
  device: 0,
  linkTarget: '',
  hardLinkTo: '',
  isSparse: false,
  xattrs: [],
};
const ARCHIVE: TreeEntry = { ...ROOT, path: 'image.tar', mode: 0o100600 };

export function imageCopy(backup: string, name: string): CopyId {
  return { kind: 'image', backup, node: '', name };
}

/** Saves an image from the first of the nodes that can send it. */
export async function saveImage(
  ports: ArchivePorts,
  copy: CopyId,
  nodeIds: readonly string[],
  stamp: BackupStamp,
): Promise<SavedImage> {
  const errors: string[] = [];
  for (const nodeId of nodeIds) {
    const title = ports.view((tx) => nodeTitle(tx, nodeId));
    try {
      return await SnapshotWriter.use(ports.files, { sources: [copy], stamp }, (writer) =>
        writeArchive(writer, copy.name, ports.client.read(nodeId, { kind: 'saveImage', image: copy.name })),
      );
    } catch (error) {
      ports.files.throwIfAborted();
      errors.push(`${title}: ${errorMessage(error)}`);
    }
  }
  return { name: copy.name, error: errors.length === 0 ? 'no node has this image' : errors.join('; ') };
}

async function writeArchive(
  writer: SnapshotWriter,
  name: string,
  archive: AsyncIterable<Uint8Array>,
): Promise<SavedImage> {
  await writer.apply({ type: 'volume', name });
  await writer.apply({ type: 'entry', entry: ROOT, isFresh: true });
  let size = 0;
  for await (const { data } of inPieces(archive, CHUNK_BYTES)) {
    // The size is not known in advance, so the file grows with each chunk.
    await writer.apply({
      type: 'entry',
      entry: { ...ARCHIVE, size: size + data.byteLength },
      isFresh: false,
    });
    await writer.apply({ type: 'data', offset: size, bytes: data });
    size += data.byteLength;
  }
  await writer.apply({ type: 'summary', summary: { labels: {}, dataId: '', frozenMs: 0 } });
  await writer.apply({ type: 'end', digest: '' });
  await writer.finish();
  const { sizeBytes, uploadedBytes } = await writer.commit(name);
  return { name, sizeBytes, uploadedBytes };
}
