import type { BackupDestinationSpec } from '@skep/model';

import type { CredentialUse } from '../../cluster/credentials/credential-audit.ts';
import type { BackupStorage } from './backup-storage.ts';

/** Reports each request to a bucket as a use of its access key. Folders have no credentials. */
export function auditedStorage(
  storage: BackupStorage,
  place: BackupDestinationSpec,
  audit: (use: CredentialUse) => void,
): BackupStorage {
  if (place.type === 'folder') {
    return storage;
  }
  const use = {
    target: { kind: 'backupSchedule', name: place.accessKeyId },
    sentTo: `${place.endpoint} for bucket ${place.bucket}`,
  };
  const call = async <T>(request: Promise<T>): Promise<T> => {
    try {
      const result = await request;
      audit(use);
      return result;
    } catch (error) {
      audit({ ...use, error });
      throw error;
    }
  };
  return {
    write: (name, file) => call(storage.write(name, file)),
    read: (name) => call(storage.read(name)),
    list: (prefix) => call(storage.list(prefix)),
    remove: (name) => call(storage.remove(name)),
    warnings: () => storage.warnings?.() ?? [],
  };
}
