import { fail, ok, type Result } from '@skep/kernel';

/** Whether a container sees its own cgroup as the root, or the host's hierarchy. */
export type CgroupMode = 'private' | 'host';

/**
 * Selects a new container's cgroup namespace. As in Docker, the default is `private` on cgroup v2 and `host` on v1,
 * where older programs expect the host's cgroup paths.
 */
export function chooseCgroupMode(requested: string | undefined, cgroupVersion: 1 | 2): Result<CgroupMode> {
  if (requested === undefined || requested === '') {
    return ok(cgroupVersion === 2 ? 'private' : 'host');
  }
  if (requested === 'private' || requested === 'host') {
    return ok(requested);
  }
  return fail('invalid_argument', `invalid cgroup namespace mode: ${requested.slice(0, 60)}`);
}
