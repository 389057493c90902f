import { z } from 'zod';

const HostPath = z.string().regex(/^\//, 'must be an absolute path').max(4096);

/** A device node of the host, or a directory of them. */
export const DeviceAccess = z.strictObject({
  hostPath: HostPath,
  containerPath: HostPath,
  /** Any of `r` (read), `w` (write) and `m` (mknod). */
  permissions: z.string().regex(/^(?!.*(.).*\1)[rwm]{1,3}$/, 'must be a combination of r, w and m'),
});
export type DeviceAccess = z.infer<typeof DeviceAccess>;

/** GPUs or other devices that the node describes in Container Device Interface (CDI) files. */
export const GpuRequest = z.strictObject({
  /**
   * Such as `nvidia` or `amd`. With `cdi`, `ids` are fully qualified, such as `nvidia.com/gpu=0`. The default is the
   * node's driver.
   */
  driver: z
    .string()
    .regex(/^[a-z][a-z0-9-]*$/, 'must be a driver name, such as nvidia')
    .max(64)
    .optional(),
  /** If both `count` and `ids` are absent, all devices are requested. */
  count: z.int().min(1).max(1024).optional(),
  ids: z.array(z.string().min(1).max(256)).min(1).max(64).optional(),
});
export type GpuRequest = z.infer<typeof GpuRequest>;

const HostNamespace = z.literal('host');

/** Options that weaken container isolation. Each field requires a host permission, as does a hook with `privileged`. */
export const HostAccess = z.strictObject({
  /** All devices and capabilities, and no seccomp filter. */
  privileged: z.boolean().optional(),
  devices: z.array(DeviceAccess).max(256).optional(),
  /** Device cgroup rules such as `c 1:3 rwm`. They allow devices whose nodes do not exist at the start. */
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
  /** These fields share the host's namespaces. */
  pidMode: HostNamespace.optional(),
  ipcMode: HostNamespace.optional(),
  utsMode: HostNamespace.optional(),
  cgroupMode: HostNamespace.optional(),
  usernsMode: HostNamespace.optional(),
  /** The parent of the container's cgroup. */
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
