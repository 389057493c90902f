import { z } from 'zod';

/**
 * The exec socket, `GET /api/v1/tasks/{task}/exec`: a command inside a running task, wherever it runs. Any container of a
 * node has one too, `/nodes/{node}/containers/{container}/exec`. Text frames are control (JSON); binary frames are bytes.
 * From the client they are standard input. From the manager they are the terminal's output; without a terminal their
 * first byte names the stream, 1 for stdout and 2 for stderr.
 *
 * A command ends when its client goes away. A terminal that was started with `keep` waits 2 minutes for the same person
 * instead, who goes on with it by `resume`, through any manager. Nothing is lost in between: the client counts the bytes
 * of output that it has, and sends again what it typed after `typed`.
 */
export function execPath(task: string): string {
  return `/tasks/${encodeURIComponent(task)}/exec`;
}

const Size = { cols: z.int().min(1).max(1000), rows: z.int().min(1).max(1000) };

export const ExecClientFrame = z.discriminatedUnion('t', [
  z.strictObject({
    t: z.literal('start'),
    /** Empty or absent: the first of bash, ash, sh that exists in the container. */
    cmd: z.array(z.string().max(65_536)).max(1024).optional(),
    /** Default true. */
    tty: z.boolean().optional(),
    cols: Size.cols.optional(),
    rows: Size.rows.optional(),
    user: z.string().max(256).optional(),
    env: z.array(z.string().max(65_536)).max(1024).optional(),
    workingDir: z.string().max(4096).optional(),
    /** For terminals only, and for clients that send `ack`: output that they have not acknowledged stops at 256 KiB. */
    keep: z.boolean().optional(),
    /** Goes on with a kept terminal that this address opened; `cmd`, `user`, `env` and `workingDir` are not looked at. */
    resume: z
      .strictObject({
        session: z.string().min(1).max(128),
        /** Place in the output up to which the client has it; 0 for all that is still there. */
        seen: z.int().nonnegative(),
      })
      .optional(),
  }),
  z.strictObject({ t: z.literal('resize'), ...Size }),
  /** Bytes of output processed since the last ack. Output stops at 512 KiB un-acked, except while input is blocked. */
  z.strictObject({ t: z.literal('ack'), bytes: z.int().positive() }),
  /** Standard input is complete. */
  z.strictObject({ t: z.literal('eof') }),
  /** Ends a kept terminal. */
  z.strictObject({ t: z.literal('close') }),
]);
export type ExecClientFrame = z.infer<typeof ExecClientFrame>;

/** Output bytes on their way to a client before the manager stops reading. */
export const EXEC_UNACKED_BYTES_MAX = 512 * 1024;

/** A kept terminal. Places are counted in bytes from its beginning. */
export interface ExecKept {
  readonly id: string;
  /** Where the output that follows begins. */
  readonly from: number;
  /** Output before this place was printed earlier. */
  readonly to: number;
  /** Bytes of input that have arrived. */
  readonly typed: number;
}

export type ExecServerFrame =
  /** `session` is absent where terminals are not kept: without `keep`, and on nodes of an earlier version. */
  | {
      readonly t: 'started';
      /** Where it runs: of the two the one that the address names. */
      readonly taskId?: string;
      readonly container?: string;
      readonly node: string;
      readonly session?: ExecKept;
    }
  | { readonly t: 'exit'; readonly code: number }
  /** Of a kept terminal also `taken`: it is shown in another window now, and `no_shell`: the image has none. */
  | { readonly t: 'err'; readonly code: string; readonly message: string };
