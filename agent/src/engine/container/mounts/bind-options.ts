import { fail, ok, type Result } from '@skep/kernel';

import type { ResolvedMount } from '../../state/container-record.ts';

interface MountEnvironment {
  /** Flags of the host mount that contains the source, such as `ro` and `nosuid`. Runtimes would drop them. */
  readonly sourceFlags: readonly string[];
  /** A file has no submounts, and crun 1.8 cannot mount one with a recursive option. */
  readonly isDirectory: boolean;
  /** From uname(2), such as `6.1.0-18-amd64`. */
  readonly kernelRelease: string;
  /** Whether the runtime supports `rro`. */
  readonly runtimeProtectsSubmounts: boolean;
}

/** Whether the kernel supports recursive read-only mounts. mount_setattr(2) was added in Linux 5.12. */
function protectsSubmounts(kernelRelease: string): boolean {
  const [major = 0, minor = 0] = kernelRelease.split('.').map((part) => Number.parseInt(part, 10));
  return major > 5 || (major === 5 && minor >= 12);
}

export function bindOptions(
  mount: Pick<ResolvedMount, 'destination' | 'isReadOnly' | 'isRecursive' | 'propagation' | 'submounts'>,
  { sourceFlags, isDirectory, kernelRelease, runtimeProtectsSubmounts }: MountEnvironment,
): Result<readonly string[]> {
  const { isReadOnly, isRecursive = true, submounts } = mount;
  const mayHaveSubmounts = isRecursive && isDirectory;
  const hasKernelSupport = protectsSubmounts(kernelRelease);
  const canProtect = hasKernelSupport && runtimeProtectsSubmounts;
  if (isReadOnly && mayHaveSubmounts && submounts === 'readonly' && !canProtect) {
    const requirement = hasKernelSupport
      ? 'crun 1.4 or runc 1.1'
      : `Linux 5.12 (this host runs ${kernelRelease})`;
    return fail(
      'failed_precondition',
      `the mount ${mount.destination} cannot be recursively read-only: this requires ${requirement}`,
    );
  }
  const isRecursivelyReadOnly = mayHaveSubmounts && canProtect && submounts !== 'writable';
  const access = isReadOnly
    ? [isRecursivelyReadOnly ? 'rro' : 'ro', ...sourceFlags.filter((flag) => flag !== 'ro')]
    : sourceFlags;
  const propagation = mount.propagation === '' ? 'rprivate' : mount.propagation;
  // With a recursive propagation mode, crun would also mount the submounts.
  return ok([
    isRecursive ? 'rbind' : 'bind',
    ...access,
    isRecursive ? propagation : propagation.replace(/^r/, ''),
  ]);
}
