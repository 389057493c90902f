import { z } from 'zod';

import { assertDataPathPortIsFree, observePortHost } from '../address/cluster-ports.ts';
import { postToManager } from '../manager/manager-socket.ts';
import type { BackupSource } from './node-control.ts';

const Reply = z.object({ dataPathPort: z.int() });

/**
 * Sends a backup to a manager that was started with `--restore`.
 * @throws SwarmError `failed_precondition` if the VXLAN port of its cluster is in use on this host.
 */
export async function sendBackup(
  socketPath: string,
  { file, passphrase, destination }: BackupSource,
): Promise<void> {
  const reply = await postToManager(socketPath, '/restore', {
    body: file,
    headers: {
      'x-skep-passphrase': Buffer.from(passphrase).toString('base64'),
      ...(destination === undefined ? {} : { 'x-skep-destination': destination }),
    },
  });
  assertDataPathPortIsFree(Reply.parse(reply).dataPathPort, observePortHost(), 'restore');
}
