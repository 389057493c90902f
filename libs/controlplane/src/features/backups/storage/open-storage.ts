import type { BackupDestinationSpec } from '@skep/model';

import type { BackupStorage } from '../backup-storage.ts';
import { DirectoryStorage } from './directory-storage.ts';
import { S3Storage, type S3Options } from './s3-storage.ts';

/** The manager that uses the storage. */
interface BackupWriter extends S3Options {
  readonly nodeId: string;
  readonly hostname: string;
}

export function openStorage(destination: BackupDestinationSpec, writer: BackupWriter): BackupStorage {
  return destination.type === 'folder'
    ? new DirectoryStorage(destination.path, writer)
    : new S3Storage(destination, writer);
}
