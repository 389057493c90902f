import { z } from 'zod';

/** A command that the node runs inside a task's container. */
export const ContainerHook = z.strictObject({
  command: z.array(z.string()).min(1).max(1024),
  /** The default is the container's user. */
  user: z.string().min(1).max(256).optional(),
  /** Runs with all capabilities. Requires the same permission as `hostAccess.privileged`. */
  privileged: z.boolean().optional(),
  workingDir: z.string().min(1).max(4096).optional(),
  /** `KEY=value` entries that are added to the container's environment. */
  env: z.array(z.string().min(1)).max(4096).optional(),
});
export type ContainerHook = z.infer<typeof ContainerHook>;

/** An init container. It must exit with 0 before the service's container starts. */
export const PreStartStep = ContainerHook.partial({ command: true }).extend({
  /** The default is the service's image. */
  image: z.string().min(1, 'image must not be empty').max(1024).optional(),
  /** Runs before each task, on its node, instead of once per release. */
  perReplica: z.boolean().optional(),
});
export type PreStartStep = z.infer<typeof PreStartStep>;

/** The lifecycle hooks of a task's container. The hooks of each list run sequentially. */
export const ContainerHooks = z.strictObject({
  /** Run before the start, each in a separate container. */
  preStart: z.array(PreStartStep).max(16).optional(),
  /** Run after the start. The task becomes running when all have succeeded, and fails at the first failure. */
  postStart: z.array(ContainerHook).max(16).optional(),
  /** Run before the stop signal, within the stop grace period. */
  preStop: z.array(ContainerHook).max(16).optional(),
});
export type ContainerHooks = z.infer<typeof ContainerHooks>;
