import type { VolumeView } from '@skep/contract';

/**
 * Describes where a volume's data is stored. The driver name `local` means little to users, so `thisNode` replaces it.
 */
export function volumeLocation(
  { mountedFrom, driver }: Pick<VolumeView, 'mountedFrom' | 'driver'>,
  thisNode: string,
): string {
  return mountedFrom ?? (driver === 'local' ? thisNode : driver);
}
