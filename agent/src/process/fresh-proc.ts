import { closeSync } from 'node:fs';

import { fsconfig, fsmount, fsopen } from '@skep/io/libc/mount';

const CLOEXEC = 1;
const FSCONFIG_CMD_CREATE = 6;
/** No set-user-id, no devices, no programs. */
const MOUNT_ATTRIBUTES = 0x2 | 0x4 | 0x8;

const USES_MAX = 64;

let mounted: { readonly fd: number; uses: number } | undefined;

/**
 * A path that serves as /proc until it is asked for again, in reach of this process alone. What a mount of procfs has shown of one
 * network namespace stands in the way when the next one is looked at: by /proc itself, with 1,000 containers, setting
 * three parameters below sys/net takes more than a millisecond. Where no mount of its own is to be had, it is /proc.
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

/** Answers a descriptor of a mount that no path leads to, below 0 when there is none. */
function mountProc(): number {
  const context = fsopen('proc', CLOEXEC);
  if (context < 0) {
    return context;
  }
  try {
    const made = fsconfig(context, FSCONFIG_CMD_CREATE, null, null, 0);
    return made < 0 ? made : fsmount(context, CLOEXEC, MOUNT_ATTRIBUTES);
  } finally {
    closeSync(context);
  }
}
