import { closeSync } from 'node:fs';

import { fsconfig, fsmount, fsopen } from '@skep/io/libc/mount';

const CLOEXEC = 1;
const FSCONFIG_CMD_CREATE = 6;
/** nosuid, nodev and noexec. */
const MOUNT_ATTRIBUTES = 0x2 | 0x4 | 0x8;

const USES_MAX = 64;

let mounted: { readonly fd: number; uses: number } | undefined;

/**
 * Returns the path of a private procfs mount, valid until the next call. A procfs mount caches entries per network
 * namespace, which slows later lookups: with 1,000 containers, setting three sysctls through /proc takes more than a
 * millisecond. Falls back to /proc if mounting fails.
 */
export function freshProc(): string {
  if (mounted === undefined || mounted.uses === USES_MAX) {
    const fd = mountProc();
    if (mounted !== undefined) {
      closeSync(mounted.fd);
    }
    mounted = fd < 0 ? undefined : { fd, uses: 0 };
  }
  if (mounted === undefined) {
    return '/proc';
  }
  mounted.uses += 1;
  return `/proc/self/fd/${String(mounted.fd)}`;
}

/** Returns the descriptor of a detached procfs mount, or a negative number on failure. */
function mountProc(): number {
  const context = fsopen('proc', CLOEXEC);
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
