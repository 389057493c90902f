import { z } from 'zod';

/** Output that a kept terminal holds, and the most that may be on its way without having been shown. */
export const SHELL_OUTPUT_BYTES = 256 * 1024;

/** With an `exec` or a `containerExec`: its terminal waits a while for its person when the connection is lost. */
export const ShellWish = z.strictObject({
  /** Whose it is; nobody else may come back to it. */
  owner: z.string().min(1).max(256),
  /** That person in the audit, such as `user:ada`. */
  ownerName: z.string().min(1).max(512),
  /** Goes on with the one of this id; the command is not looked at. */
  resume: z
    .strictObject({
      id: z.string().min(1).max(128),
      /** Bytes of its output that the person has; 0 for all that is still there. */
      seen: z.int().nonnegative(),
    })
    .optional(),
});
export type ShellWish = z.infer<typeof ShellWish>;

/** What an agent says first of a kept terminal. Places are counted in bytes from its beginning. */
export const ShellPlace = z.strictObject({
  id: z.string(),
  /** Where the output that follows begins. */
  from: z.int().nonnegative(),
  /** Where it ended just now: what comes before this was printed earlier. */
  to: z.int().nonnegative(),
  /** Bytes of input that it has got. */
  typed: z.int().nonnegative(),
});
export type ShellPlace = z.infer<typeof ShellPlace>;

/** The end of a kept terminal, for the audit. Only for managers whose `welcome` names the gate `resumableExec`. */
export const ShellEnded = z.strictObject({
  t: z.literal('shellEnded'),
  /** Where it ran: one of the two, as the manager that opened it had it. */
  taskId: z.string().max(64).optional(),
  container: z.string().max(256).optional(),
  ownerName: z.string().max(512),
  /** `exit`: its program ended. `closed`: the person ended it. `left`: nobody came back to it. `stopped`: `swarmd` ended. */
  why: z.enum(['exit', 'closed', 'left', 'stopped']),
  exitCode: z.int().optional(),
});
export type ShellEnded = z.infer<typeof ShellEnded>;
