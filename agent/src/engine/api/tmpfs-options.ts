import type { TmpfsMountConfig } from './container-config.ts';

/** Returns the mount options of a tmpfs, with Docker's defaults. */
export function tmpfsOptions(mount: TmpfsMountConfig): string[] {
  const options = new Set(['nosuid', 'nodev', 'noexec']);
  for (const option of mount.options ?? []) {
    const opposite = option.startsWith('no') ? option.slice(2) : `no${option}`;
    options.delete(opposite);
    options.add(option);
  }
  if (mount.sizeBytes !== undefined && mount.sizeBytes > 0) {
    options.add(`size=${String(mount.sizeBytes)}`);
  }
  if (mount.mode !== undefined) {
    options.add(`mode=${mount.mode.toString(8)}`);
  }
  options.add(mount.readOnly === true ? 'ro' : 'rw');
  return [...options];
}
