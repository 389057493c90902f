import { z } from 'zod';

/**
 * Returns the path of the exec WebSocket, `GET /api/v1/tasks/{task}/exec`, which runs a command in a task on any node.
 * `/nodes/{node}/containers/{container}/exec` does the same for any container. Text frames are JSON control messages.
 * Binary frames carry stdin from the client and output from the manager. Without a TTY, the first byte of an output
 * frame is the stream: 1 for stdout, 2 for stderr.
 *
 * A command ends when its client disconnects. A resumable session (`keep`) instead waits 2 minutes for the same user to
 * `resume` it through any manager. No data is lost: the client reports how much output it has received, and resends its
 * input from the offset `typed`.
 */
export function execPath(task: string): string {
  return `/tasks/${encodeURIComponent(task)}/exec`;
}

const Size = { cols: z.int().min(1).max(1000), rows: z.int().min(1).max(1000) };

export const ExecClientFrame = z.discriminatedUnion('t', [
  z.strictObject({
    t: z.literal('start'),
    /** Defaults to the first of bash, ash and sh that exists in the container. */
    cmd: z.array(z.string().max(65_536)).max(1024).optional(),
    /** Default true. */
    tty: z.boolean().optional(),
    cols: Size.cols.optional(),
    rows: Size.rows.optional(),
    user: z.string().max(256).optional(),
    env: z.array(z.string().max(65_536)).max(1024).optional(),
    workingDir: z.string().max(4096).optional(),
    /**
     * Makes the session resumable. Requires a TTY and a client that sends `ack`: output pauses at 256 KiB
     * unacknowledged.
     */
    keep: z.boolean().optional(),
    /** Resumes a session that was opened on this path. `cmd`, `user`, `env` and `workingDir` are ignored. */
    resume: z
      .strictObject({
        session: z.string().min(1).max(128),
        /** The output offset that the client has received. 0 replays everything that is still buffered. */
        seen: z.int().nonnegative(),
      })
      .optional(),
  }),
  z.strictObject({ t: z.literal('resize'), ...Size }),
  /** Bytes of output processed since the last ack. Output stops at 512 KiB un-acked, except while input is blocked. */
  z.strictObject({ t: z.literal('ack'), bytes: z.int().positive() }),
  /** Closes stdin. */
  z.strictObject({ t: z.literal('eof') }),
  /** Ends a resumable session. */
  z.strictObject({ t: z.literal('close') }),
]);
export type ExecClientFrame = z.infer<typeof ExecClientFrame>;

/** Unacknowledged output at which the manager stops reading. */
export const EXEC_UNACKED_BYTES_MAX = 512 * 1024;

/** A resumable exec session. Offsets count bytes from its start. */
export const ExecKept = z.object({
  id: z.string(),
  /** The offset of the output that follows. */
  from: z.number(),
  /** Output before this offset is a replay. */
  to: z.number(),
  /** The number of input bytes received. */
  typed: z.number(),
});
export type ExecKept = z.infer<typeof ExecKept>;

export const ExecServerFrame = z.discriminatedUnion('t', [
  /** `session` is absent without `keep`. */
  z.object({
    t: z.literal('started'),
    /** Either `taskId` or `container` is set, according to the path. */
    taskId: z.string().exactOptional(),
    container: z.string().exactOptional(),
    node: z.string(),
    session: ExecKept.exactOptional(),
  }),
  /** Only on the run WebSocket: the manager has passed on this many further bytes of input. */
  z.object({ t: z.literal('ack'), bytes: z.number() }),
  z.object({ t: z.literal('exit'), code: z.number() }),
  /** Resumable sessions add the codes `taken` (attached in another window) and `no_shell` (the image has no shell). */
  z.object({ t: z.literal('err'), code: z.string(), message: z.string() }),
]);
export type ExecServerFrame = z.infer<typeof ExecServerFrame>;
