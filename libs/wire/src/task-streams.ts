import { z } from 'zod';

const taskPath = { taskId: z.string(), path: z.string().max(4096) };

/** Streams to the ports and files of a task. */
export const TASK_STREAMS = [
  /**
   * Connects to a TCP port in the task's network namespace. An empty `data` part reports the connection, and `exitCode`
   * reports that the server has closed its sending side.
   */
  z.strictObject({
    kind: z.literal('connectPort'),
    taskId: z.string(),
    port: z.int().min(1).max(65_535),
    allowsHostNetwork: z.boolean(),
  }),
  /** Responds with the path's metadata as JSON. */
  z.strictObject({ kind: z.literal('statPath'), ...taskPath }),
  /** Reads a regular file, or a tar archive of the path. */
  z.strictObject({ kind: z.literal('readPath'), ...taskPath, asTar: z.boolean() }),
  /** Extracts a tar archive into a directory. With `fileBytes`, the input is the content of the file `path`. */
  z.strictObject({ kind: z.literal('writePath'), ...taskPath, fileBytes: z.int().nonnegative().optional() }),
] as const;
export type TaskStreamOpen = z.infer<(typeof TASK_STREAMS)[number]>;

export function isTaskStream(open: { readonly kind: string }): open is TaskStreamOpen {
  return TASK_STREAMS.some(({ shape }) => shape.kind.value === open.kind);
}
