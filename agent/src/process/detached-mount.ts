import { closeSync } from 'node:fs';

import { fsconfig, fsmount, fsopen } from '@skep/io/libc/mount';

const CLOEXEC = 1;
const FSCONFIG_CMD_CREATE = 6;
/** nosuid, nodev and noexec. */
const MOUNT_ATTRIBUTES = 0x2 | 0x4 | 0x8;

/** Mounts a file system without a mount point. Returns its descriptor, or a negative number on failure. */
export function mountDetached(type: 'proc' | 'sysfs'): number {
  const context = fsopen(type, CLOEXEC);
  if (context < 0) {
    return context;
  }
  try {
    const result = fsconfig(context, FSCONFIG_CMD_CREATE, null, null, 0);
    return result < 0 ? result : fsmount(context, CLOEXEC, MOUNT_ATTRIBUTES);
  } finally {
    closeSync(context);
  }
}
