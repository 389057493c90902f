import type { BackupPlace } from '@skep/model';

import type { BackupStorage } from '../backup-storage.ts';
import { FolderStorage } from './directory-storage.ts';
import { BucketStorage, type BucketOptions } from './s3-storage.ts';

/** The manager that uses the storage. */
interface BackupWriter extends BucketOptions {
  readonly nodeId: string;
  readonly hostname: string;
}

export function openStorage(place: BackupPlace, writer: BackupWriter): BackupStorage {
  return place.type === 'folder' ? new FolderStorage(place.path, writer) : new BucketStorage(place, writer);
}
