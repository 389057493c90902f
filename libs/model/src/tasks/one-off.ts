import { z } from 'zod';

import { Actor } from '../audit/history.ts';

/** The longest timeout of a one-off task: 7 days. */
const TIMEOUT_MS_MAX = 7 * 24 * 3600 * 1000;

const Text = z.string().regex(/^[^\0]*$/, 'must not contain a NUL character');
const Words = z.array(Text.max(65_536)).max(1024);
const Cells = z.int().min(1).max(1000);

/** The settings of a one-off task. Absent fields keep the value of its service. */
export const OneOffOptions = z.strictObject({
  /** Replaces the service's arguments. Its entrypoint still applies. */
  cmd: Words.optional(),
  /** Replaces the entrypoint, and discards the service's arguments. An empty list removes the entrypoint. */
  entrypoint: Words.optional(),
  /** Added to the service's environment. Templates are not expanded. */
  env: z
    .array(Text.max(65_536).regex(/^[^=]+=/, 'must have the form NAME=value'))
    .max(1024)
    .optional(),
  user: Text.max(256).optional(),
  workingDir: Text.max(4096).regex(/^\//, 'must be an absolute path').optional(),
  /** Whether an init process forwards signals to the command. Defaults to the service's setting, or else true. */
  init: z.boolean().optional(),
  /** Default false. */
  tty: z.boolean().optional(),
  cols: Cells.optional(),
  rows: Cells.optional(),
  /** The ID or name of the node to run on. */
  node: z.string().min(1).max(256).optional(),
  /** The slot whose volumes the task mounts. Defaults to the first one, or to the first one on `node`. */
  slot: z.int().min(1).max(1_000_000).optional(),
  /** Counts from the request, so it includes the image pull. */
  timeoutMs: z
    .int()
    .min(1, 'must be positive; omit it for no limit')
    .max(TIMEOUT_MS_MAX, 'must be at most 7 days; omit it for no limit')
    .optional(),
});
export type OneOffOptions = z.infer<typeof OneOffOptions>;

/**
 * Marks a task of `swarm run` or of a `pre_start` step. The `serviceId` of such a task is not that of a service, so
 * nothing that looks at a service's tasks sees it: it is no replica and no load balancer backend.
 */
export const OneOff = z.strictObject({
  /** The service whose spec the task has. */
  serviceId: z.string(),
  actor: Actor,
  env: z.array(z.string()).optional(),
  terminalSize: z.strictObject({ cols: Cells, rows: Cells }).optional(),
  timeoutMs: z.int().positive().optional(),
  /** The number of the `pre_start` step, from 1. Such a task has no client, and survives a change of leader. */
  preStartStep: z.int().positive().optional(),
  /** Why the leader stopped the task. */
  stopReason: z.string().optional(),
});
export type OneOff = z.infer<typeof OneOff>;

/** Returns the ID of the service that a task was created from, also for a one-off task. */
export const originServiceIdOf = (task: {
  readonly serviceId: string;
  readonly oneOff?: OneOff | undefined;
}): string => task.oneOff?.serviceId ?? task.serviceId;

/** Whether a task belongs to a client of `swarm run`. */
export const isClientRun = (task: { readonly oneOff?: OneOff | undefined } | undefined): boolean =>
  task?.oneOff !== undefined && task.oneOff.preStartStep === undefined;

/** Returns what the name of a one-off task has in place of a slot. Undefined for other tasks. */
export const oneOffKindOf = ({ oneOff }: { readonly oneOff?: OneOff | undefined }): string | undefined =>
  oneOff && (oneOff.preStartStep === undefined ? 'run' : `pre-start-${String(oneOff.preStartStep)}`);
