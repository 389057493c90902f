import { closeSync } from 'node:fs';

import { mountDetached } from './detached-mount.ts';

const USES_MAX = 64;

let mounted: { readonly fd: number; uses: number } | undefined;

/**
 * Returns the path of a private procfs mount, valid until the next call. A procfs mount caches entries per network
 * namespace, which slows later lookups: with 1,000 containers, setting three sysctls through /proc takes more than a
 * millisecond. Falls back to /proc if mounting fails.
 */
export function freshProc(): string {
  if (mounted === undefined || mounted.uses === USES_MAX) {
    const fd = mountDetached('proc');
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
