import { stat } from 'node:fs/promises';

import type { HostPaths } from '../../disk/host-paths.ts';
import { nullIfAbsent } from '../../disk/path-facts.ts';
import { mountContaining, type MountEntry } from '../../plugin/mount-table.ts';
import { protectedPathProblem } from './protected-paths.ts';

/** File systems without a disk. */
const PSEUDO_TYPES =
  /^(?:(?:dev)?tmpfs|ramfs|proc|sysfs|devpts|cgroup2?|mqueue|bpf|pstore|binfmt_misc|fusectl|(?:debug|trace|security|config|hugetlb|ns|selinux|efivar|rpc_pipe)fs|nfsd)$/;
/** Cluster and shared-folder file systems, besides the network types that {@link HostPaths} never touches. */
const SHARED_TYPES = /^(?:gfs2|ocfs2|gpfs|beegfs|afs|pvfs2|panfs|wekafs|vboxsf|prl_fs|vmhgfs)$/;
/** The settings of the host, such as `/etc/localtime`, and the files of other container engines. */
const HOST_FILES = /^\/(?:usr\/share|etc\/ssl|var\/lib\/(?:docker|kubelet)|var\/log\/journal)(?:\/|$)/;

/** Whether a path can hold the data of a service, and that data exists on this node only. */
export function isLocalData(
  path: { readonly real: string; readonly kind: 'directory' | 'file' | 'other' },
  { type, flags }: Pick<MountEntry, 'type' | 'flags'>,
  dataRoot: string,
): boolean {
  const { real, kind } = path;
  const isOfHost =
    protectedPathProblem(real, dataRoot, 'replace') !== undefined ||
    HOST_FILES.test(real) ||
    (kind === 'file' && /^\/etc\/[^/]+$/.test(real));
  return (
    kind !== 'other' &&
    !isOfHost &&
    !PSEUDO_TYPES.test(type) &&
    !SHARED_TYPES.test(type) &&
    !flags.includes('ro')
  );
}

/** Applies {@link isLocalData} to the source of a bind mount. @throws SwarmError `unavailable` if its disk fails. */
export async function isLocalDataPath(paths: HostPaths, path: string, dataRoot: string): Promise<boolean> {
  const isLocal = await paths.access(path, async ({ real, mounts }) => {
    const stats = await stat(real).catch(nullIfAbsent);
    const mount = mountContaining(real, mounts) ?? { type: '', flags: [] };
    const kind = stats?.isFile() === true ? 'file' : 'other';
    return isLocalData({ real, kind: stats?.isDirectory() === true ? 'directory' : kind }, mount, dataRoot);
  });
  return isLocal === true;
}
