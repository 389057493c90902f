import { fail, ok, type Result } from '@skep/kernel';

import type { ResolvedMount } from '../state/container-record.ts';

interface MountSurroundings {
  /** What the mount of the source is on the host: `ro`, `nosuid`... Runtimes would give the container more. */
  readonly sourceWords: readonly string[];
  /** A file has nothing below it; crun 1.8 cannot mount one with a recursive option. */
  readonly isFolder: boolean;
  /** As uname(2) has it: `6.1.0-18-amd64`. */
  readonly kernelRelease: string;
  /** Whether the runtime knows `rro`. */
  readonly runtimeProtectsSubmounts: boolean;
}

/** Whether mounts can be made read-only together with all below them: mount_setattr(2) came with Linux 5.12. */
function protectsSubmounts(kernelRelease: string): boolean {
  const [major = 0, minor = 0] = kernelRelease.split('.').map((part) => Number.parseInt(part, 10));
  return major > 5 || (major === 5 && minor >= 12);
}

/** The options by which the runtime mounts a volume or a directory of the host into a container. */
export function bindOptions(
  mount: Pick<ResolvedMount, 'destination' | 'isReadOnly' | 'isRecursive' | 'propagation' | 'submounts'>,
  { sourceWords, isFolder, kernelRelease, runtimeProtectsSubmounts }: MountSurroundings,
): Result<readonly string[]> {
  const { isReadOnly, isRecursive = true, submounts } = mount;
  const hasMore = isRecursive && isFolder;
  const kernelCan = protectsSubmounts(kernelRelease);
  const canProtect = kernelCan && runtimeProtectsSubmounts;
  if (isReadOnly && hasMore && submounts === 'readonly' && !canProtect) {
    const lack = kernelCan ? 'crun 1.4 or runc 1.1' : `Linux 5.12 (this host runs ${kernelRelease})`;
    return fail(
      'failed_precondition',
      `the mount ${mount.destination} cannot be recursively read-only: this requires ${lack}`,
    );
  }
  const isDeep = hasMore && canProtect && submounts !== 'writable';
  const access = isReadOnly
    ? [isDeep ? 'rro' : 'ro', ...sourceWords.filter((word) => word !== 'ro')]
    : sourceWords;
  const propagation = mount.propagation === '' ? 'rprivate' : mount.propagation;
  // A recursive propagation would make crun bring what is mounted below as well.
  return ok([
    isRecursive ? 'rbind' : 'bind',
    ...access,
    isRecursive ? propagation : propagation.replace(/^r/, ''),
  ]);
}
