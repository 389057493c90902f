import { z } from 'zod';

const HostPath = z.string().regex(/^\//, 'must be an absolute path').max(4096);

/** One device file of the node, or a folder of them. */
export const DeviceAccess = z.strictObject({
  hostPath: HostPath,
  containerPath: HostPath,
  /** Read, write, make (`mknod`). */
  permissions: z.string().regex(/^(?!.*(.).*\1)[rwm]{1,3}$/, 'must be a combination of r, w and m'),
});
export type DeviceAccess = z.infer<typeof DeviceAccess>;

/** Graphics processors and the like, which the node's driver describes in files of the Container Device Interface. */
export const GpuRequest = z.strictObject({
  /** `nvidia`, `amd`...; with `cdi` the ids are whole names, such as `nvidia.com/gpu=0`. Absent: what the node has. */
  driver: z
    .string()
    .regex(/^[a-z][a-z0-9-]*$/, 'must be a driver name, such as nvidia')
    .max(64)
    .optional(),
  /** How many; absent without ids: all. */
  count: z.int().min(1).max(1024).optional(),
  ids: z.array(z.string().min(1).max(256)).min(1).max(64).optional(),
});
export type GpuRequest = z.infer<typeof GpuRequest>;

const HostNamespace = z.literal('host');

/**
 * What lets a container reach past its own walls. Each field here takes a right on the hosts; beside them only a hook with
 * `privileged` does the same.
 */
export const HostAccess = z.strictObject({
  /** All devices and capabilities, and no filter of system calls. */
  privileged: z.boolean().optional(),
  devices: z.array(DeviceAccess).max(256).optional(),
  /** `c 1:3 rwm`: devices it may use without having their files from the start. */
  deviceRules: z
    .array(
      z
        .string()
        .regex(
          /^[acb] (\d{1,10}|\*):(\d{1,10}|\*) [rwm]{1,3}$/,
          'must be a device cgroup rule, such as "c 1:3 rwm"',
        ),
    )
    .max(256)
    .optional(),
  gpus: z.array(GpuRequest).max(64).optional(),
  /** Namespaces of the node instead of the container's own. */
  pidMode: HostNamespace.optional(),
  ipcMode: HostNamespace.optional(),
  utsMode: HostNamespace.optional(),
  cgroupMode: HostNamespace.optional(),
  usernsMode: HostNamespace.optional(),
  /** The group of the node's cgroups that the container's own is made in. */
  cgroupParent: z.string().min(1).max(4096).optional(),
  /** An AppArmor profile that is loaded on the node. It has no effect if `privileges.appArmor` disables AppArmor. */
  appArmorProfile: z
    .string()
    .regex(/^[ -~]+$/, 'must be the name of an AppArmor profile')
    .max(256)
    .optional(),
  /** No path below /proc and /sys is masked, and /proc is writable. */
  systemPaths: z.literal('unconfined').optional(),
});
export type HostAccess = z.infer<typeof HostAccess>;
