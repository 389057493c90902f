import type { VolumeView } from '@skep/contract';

/**
 * Describes where a volume's data is stored. The driver name `local` means little to users, so `localDisk` replaces it.
 */
export function volumeLocation(
  { mountedFrom, driver }: Pick<VolumeView, 'mountedFrom' | 'driver'>,
  localDisk: string,
): string {
  return mountedFrom ?? (driver === 'local' ? localDisk : driver);
}
