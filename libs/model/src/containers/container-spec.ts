import { z } from 'zod';

import { DurationNs, Int64, Labels, Uint64 } from '../base/meta.ts';
import { ContainerHooks, type PreStartStep } from './container-hooks.ts';
import { ContainerTuning } from './container-tuning.ts';
import { HostAccess } from './host-access.ts';

const AbsolutePath = z.string().regex(/^\//, 'must be an absolute path').max(4096);

/** An option of tmpfs(5). Flags that change the kind of mount, such as `bind`, and `dev` are not allowed. */
export const TmpfsOption = z
  .string()
  .regex(
    /^(?:exec|suid|noswap|(?:no|nodir|rel|strict)atime|(?:uid|gid)=\d{1,10}|nr_(?:inodes|blocks)=\d{1,15}[kmg]?|size=\d{1,3}%)$/,
    'must be a tmpfs option, such as exec or uid=1000',
  );

export const Mount = z
  .strictObject({
    type: z.enum(['bind', 'volume', 'tmpfs']),
    /** The host path of a bind mount, or the name of a volume. Absent for anonymous volumes and tmpfs. */
    source: z.string().max(4096).optional(),
    target: AbsolutePath,
    readOnly: z.boolean().optional(),
    consistency: z.string().optional(),
    bind: z
      .strictObject({
        propagation: z.string().optional(),
        nonRecursive: z.boolean().optional(),
        /**
         * How `readOnly` applies to submounts. `writable` leaves them unchanged. `readonly` fails the start if the
         * kernel lacks recursive read-only mounts. If absent, they are read-only where the kernel supports it.
         */
        submounts: z.enum(['writable', 'readonly']).optional(),
        createMountpoint: z.boolean().optional(),
      })
      .optional(),
    volume: z
      .strictObject({
        noCopy: z.boolean().optional(),
        labels: Labels.optional(),
        driver: z
          .strictObject({ name: z.string(), options: z.record(z.string(), z.string()).optional() })
          .optional(),
        subpath: z.string().optional(),
      })
      .optional(),
    tmpfs: z
      .strictObject({
        sizeBytes: Uint64.optional(),
        mode: z.int().nonnegative().optional(),
        options: z.array(TmpfsOption).max(32).optional(),
      })
      .optional(),
  })
  .refine((mount) => mount.type !== 'bind' || (mount.source !== undefined && mount.source.startsWith('/')), {
    path: ['source'],
    message: 'a bind mount requires an absolute host path as its source',
  })
  .refine((mount) => mount.type !== 'tmpfs' || mount.source === undefined || mount.source === '', {
    path: ['source'],
    message: 'a tmpfs mount must not have a source',
  });
export type Mount = z.infer<typeof Mount>;

/** The files of an image, mounted read-only. It is not a `Mount`, because released clients know only three mount types. */
export const ImageMount = z.strictObject({
  image: z.string().min(1, 'image must be provided').max(1024),
  target: AbsolutePath,
  /** A file or directory of the image. Symbolic links and `..` resolve inside the image. */
  subpath: z.string().min(1).max(4096).optional(),
});
export type ImageMount = z.infer<typeof ImageMount>;

/** Where the content of a secret or config appears inside the container. For a secret, `env:NAME` is a variable. */
export const FileTarget = z.strictObject({
  name: z.string().min(1).max(4096),
  uid: z.string(),
  gid: z.string(),
  mode: z.int().min(0).max(0o7777),
});
export type FileTarget = z.infer<typeof FileTarget>;

export const SecretReference = z.strictObject({
  secretId: z.string(),
  secretName: z.string(),
  file: FileTarget,
});
export type SecretReference = z.infer<typeof SecretReference>;

export const ConfigReference = z.strictObject({
  configId: z.string(),
  configName: z.string(),
  file: FileTarget,
});
export type ConfigReference = z.infer<typeof ConfigReference>;

export const Healthcheck = z.strictObject({
  /** `['NONE']`, `['CMD', ...argv]` or `['CMD-SHELL', command]`; empty inherits from the image. */
  test: z.array(z.string()).optional(),
  intervalNs: DurationNs.optional(),
  timeoutNs: DurationNs.optional(),
  startPeriodNs: DurationNs.optional(),
  startIntervalNs: DurationNs.optional(),
  retries: z.int().nonnegative().optional(),
});
export type Healthcheck = z.infer<typeof Healthcheck>;

export const Ulimit = z.strictObject({ name: z.string(), soft: Int64, hard: Int64 });

/** The container of a task. Absent fields use the image's or the engine's default when the task starts. */
export const ContainerSpec = z.strictObject({
  image: z.string().min(1, 'image must be provided').max(1024),
  labels: Labels.optional(),
  /** Replaces the image's ENTRYPOINT. */
  command: z.array(z.string()).max(1024).optional(),
  /** Replaces the image's CMD. */
  args: z.array(z.string()).max(1024).optional(),
  hostname: z.string().max(255).optional(),
  domainname: z.string().max(255).optional(),
  env: z.array(z.string().min(1)).max(4096).optional(),
  dir: z.string().optional(),
  user: z.string().optional(),
  groups: z.array(z.string()).max(256).optional(),
  tty: z.boolean().optional(),
  openStdin: z.boolean().optional(),
  readOnly: z.boolean().optional(),
  stopSignal: z.string().optional(),
  stopGracePeriodNs: DurationNs.optional(),
  healthcheck: Healthcheck.optional(),
  mounts: z.array(Mount).max(256).optional(),
  hosts: z.array(z.string()).max(1024).optional(),
  dns: z
    .strictObject({
      nameservers: z.array(z.string()).max(64).optional(),
      search: z.array(z.string()).max(64).optional(),
      options: z.array(z.string()).max(64).optional(),
    })
    .optional(),
  secrets: z.array(SecretReference).max(512).optional(),
  configs: z.array(ConfigReference).max(512).optional(),
  init: z.boolean().optional(),
  sysctls: z.record(z.string(), z.string()).optional(),
  capabilityAdd: z.array(z.string()).max(64).optional(),
  capabilityDrop: z.array(z.string()).max(64).optional(),
  ulimits: z.array(Ulimit).max(64).optional(),
  /** Docker's `Privileges`, stored unchanged: SELinux, seccomp and AppArmor options, and no-new-privileges. */
  privileges: z
    .strictObject({
      noNewPrivileges: z.boolean().optional(),
      seccomp: z
        .strictObject({ mode: z.enum(['default', 'unconfined', 'custom']), profile: z.string().optional() })
        .optional(),
      appArmor: z.strictObject({ mode: z.enum(['default', 'disabled']) }).optional(),
      seLinux: z
        .strictObject({
          disable: z.boolean().optional(),
          user: z.string().optional(),
          role: z.string().optional(),
          type: z.string().optional(),
          level: z.string().optional(),
        })
        .optional(),
    })
    .optional(),
  isolation: z.string().optional(),
  hostAccess: HostAccess.optional(),
  tuning: ContainerTuning.optional(),
  hooks: ContainerHooks.optional(),
  imageMounts: z.array(ImageMount).max(32).optional(),
});
export type ContainerSpec = z.infer<typeof ContainerSpec>;

export const hasTmpfsOptions = ({ mounts = [] }: ContainerSpec): boolean =>
  mounts.some(({ tmpfs }) => tmpfs?.options !== undefined);

export const hasCustomConfinement = ({ hostAccess = {} }: ContainerSpec): boolean =>
  hostAccess.appArmorProfile !== undefined || hostAccess.systemPaths !== undefined;

/** Returns the image of a `pre_start` step. A step that names the service's image gets the digest that the service pins. */
export const stepImageOf = ({ image }: ContainerSpec, step: PreStartStep): string =>
  step.image === undefined || image.startsWith(`${step.image}@`) ? image : step.image;

/** The distinct images that a container and its `pre_start` steps need, starting with the one that it runs. */
export function imagesOf(container: ContainerSpec): string[] {
  const { image, imageMounts = [], hooks } = container;
  const steps = (hooks?.preStart ?? []).map((step) => stepImageOf(container, step));
  return [...new Set([image, ...imageMounts.map((mount) => mount.image), ...steps])];
}
