import type { VolumeView } from '@skep/contract';

/** Where the files of a volume are. Only who makes volumes knows that `local` is the driver that keeps them on the node. */
export function volumePlace(
  { mountedFrom, driver }: Pick<VolumeView, 'mountedFrom' | 'driver'>,
  thisNode: string,
): string {
  return mountedFrom ?? (driver === 'local' ? thisNode : driver);
}
