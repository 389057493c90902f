import { defined } from '@skep/kernel';
import { z } from 'zod';

import { EXIT_INTERVAL_MS_MAX } from './looping.ts';

/**
 * Consecutive container exits of one slot in quick succession, with any exit code. They are counted separately from
 * {@link Task.restarts}, whose window belongs to the restart policy and may be unlimited.
 */
export const CrashLoop = z.strictObject({
  count: z.int().positive(),
  /** The times of the first and the last exit. */
  sinceMs: z.int(),
  lastMs: z.int(),
  /** The last exit code. Absent if that container never ran. */
  exitCode: z.int().optional(),
});
export type CrashLoop = z.infer<typeof CrashLoop>;

/** Records an unrequested exit. Returns the state for the replacement task. */
export function recordExit(
  previous: CrashLoop | undefined,
  exit: { readonly atMs: number; readonly exitCode: number | undefined },
): CrashLoop {
  const isConsecutive = previous !== undefined && exit.atMs - previous.lastMs <= EXIT_INTERVAL_MS_MAX;
  return defined({
    count: isConsecutive ? previous.count + 1 : 1,
    sinceMs: isConsecutive ? previous.sinceMs : exit.atMs,
    lastMs: exit.atMs,
    exitCode: exit.exitCode,
  });
}
