import { postToManager } from '../manager/manager-socket.ts';
import type { BackupSource } from './node-control.ts';

/** Sends a backup to a manager that was started with `--restore`. */
export function sendBackup(
  socketPath: string,
  { file, passphrase, destination }: BackupSource,
): Promise<void> {
  return postToManager(socketPath, '/restore', {
    body: file,
    headers: {
      'x-skep-passphrase': Buffer.from(passphrase).toString('base64'),
      ...(destination === undefined ? {} : { 'x-skep-destination': destination }),
    },
  });
}
