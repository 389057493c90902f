import type { BackupScheduleView } from '@skep/contract';
import { shellQuoteIfNeeded } from '@skep/kernel/shell-quote';
import { formatBackupDestination } from '@skep/model/backup-origin';

import type { Backup } from './backup-state.ts';

type Destination = BackupScheduleView['destination'];

function flagsOf(destination: Destination): string[] {
  if (destination.type === 'folder') {
    return ['--directory', destination.path];
  }
  const { endpoint, region, bucket, prefix = '', accessKeyId, isPathStyle, caPem } = destination;
  return [
    ['--s3', endpoint, '--region', region, '--bucket', bucket, '--access-key', accessKeyId],
    prefix === '' ? [] : ['--prefix', prefix],
    isPathStyle === true ? ['--path-style'] : [],
    caPem === undefined ? [] : ['--s3-ca', 'ca.pem'],
  ].flat();
}

/** The command that restores a lost cluster. If the schedule no longer has the destination, it reads a downloaded file. */
export function restoreCommand(
  backup: Pick<Backup, 'name' | 'destination'>,
  schedule: Pick<BackupScheduleView, 'destination' | 'secondaryDestination'> | undefined,
): string {
  const destination = [schedule?.destination, schedule?.secondaryDestination].find(
    (each) => each !== undefined && formatBackupDestination(each) === backup.destination,
  );
  const flags = destination === undefined ? [] : flagsOf(destination);
  return ['swarm', 'restore', '--advertise-addr', 'HOST_IP', ...flags, backup.name]
    .map(shellQuoteIfNeeded)
    .join(' ');
}
