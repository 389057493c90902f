import { tarCopies } from '../migrations/tar-names.ts';
import { headerOf, isDataLoss, type ArchiveFiles } from './archive-files.ts';
import { dataFilesOf, headNames } from './archive-names.ts';
import { progressTitle } from './pack-writer.ts';

/**
 * Copies the files of a backup to another destination, each head after its packs. A pack that the target already has is
 * verified there, and replaced if it is damaged. @throws SwarmError `data_loss` if a file of the source is damaged.
 */
export async function replicate(source: ArchiveFiles, target: ArchiveFiles, backup: string): Promise<void> {
  const present = new Set(await target.list());
  const copy = async (file: string, title: string): Promise<void> => {
    if (!present.has(file) || !(await isIntact(target, file))) {
      const bytes = await source.read(file);
      headerOf(bytes);
      await target.write(file, Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength));
      target.report(title, bytes.byteLength);
    }
  };
  await copy(backup, backup);
  const listing = await source.list(`${backup}~`);
  for (const { file } of headNames(listing)) {
    const head = await source.peekHead(file);
    for (const each of [...dataFilesOf(source.clusterId, head), file]) {
      await copy(each, progressTitle(head));
    }
  }
  for (const tar of tarCopies(listing)) {
    for (const piece of tar.pieces) {
      await copy(piece, progressTitle(tar.copy));
    }
  }
}

async function isIntact(files: ArchiveFiles, file: string): Promise<boolean> {
  try {
    const { archive } = headerOf(await files.read(file));
    return archive !== undefined && archive.type !== 'head' && file.includes(archive.id);
  } catch (error) {
    if (isDataLoss(error)) {
      return false;
    }
    throw error;
  }
}
