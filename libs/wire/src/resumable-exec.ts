import { z } from 'zod';

/** The size of a resumable exec session's output buffer, and the limit on unacknowledged output. */
export const EXEC_BUFFER_BYTES = 256 * 1024;

/** Makes an `exec` or `containerExec` resumable: the session survives a lost connection for a grace period. */
export const ResumableExecOptions = z.strictObject({
  /** The only principal that may resume the session. */
  owner: z.string().min(1).max(256),
  /** The owner's name in the audit log, such as `user:ada`. */
  ownerName: z.string().min(1).max(512),
  /** Resumes the session with this ID. The command is ignored. */
  resume: z
    .strictObject({
      id: z.string().min(1).max(128),
      /** The output offset that the client has received. 0 replays the entire buffer. */
      seen: z.int().nonnegative(),
    })
    .optional(),
});
export type ResumableExecOptions = z.infer<typeof ResumableExecOptions>;

/** The agent's first message in a resumable exec session. Offsets are bytes since the start of the session. */
export const ExecOffsets = z.strictObject({
  id: z.string(),
  /** The offset of the output that follows. */
  from: z.int().nonnegative(),
  /** The current end of the output. Output before this offset is a replay. */
  to: z.int().nonnegative(),
  /** The number of input bytes that the agent has received. */
  typed: z.int().nonnegative(),
});
export type ExecOffsets = z.infer<typeof ExecOffsets>;

/** Reports the end of a resumable exec session, for the audit log. */
export const ExecEnded = z.strictObject({
  t: z.literal('shellEnded'),
  /** The target, as the manager specified it: either `taskId` or `container`. */
  taskId: z.string().max(64).optional(),
  container: z.string().max(256).optional(),
  ownerName: z.string().max(512),
  /**
   * `exit`: the process exited. `closed`: the user closed it. `left`: it was not resumed in time. `stopped`: `swarmd`
   * stopped.
   */
  why: z.enum(['exit', 'closed', 'left', 'stopped']),
  exitCode: z.int().optional(),
});
export type ExecEnded = z.infer<typeof ExecEnded>;
