/** Returns the actor in the update status that 0.2.0 writes, which has no `pausedBy`. */
export function legacyPausedBy(message: string): string | undefined {
  return /^(?:update|rollback) paused by (.+)$/.exec(message)?.[1];
}

/** Whether the `err` of a task status without a `reason`, as released agents send it, reports only an exit code. */
export function isLegacyPlainExit(err: string): boolean {
  return /^(?:task: non-zero exit \(\d+\))?$/.test(err);
}

/** Returns the number of failed slots in the status of a completed rollout that 0.2.0 writes, which has no `failedSlots`. */
export function legacyFailedSlots(message: string): number {
  return Number(/ failed in (\d+) of \d+ places$/.exec(message)?.[1] ?? 0);
}

/** Whether a rollout event of 0.2.0, which has no `rollback` attribute, is about a rollback. */
export function isLegacyRollback(message = ''): boolean {
  return /(?:^|: )rollback (?:completed|paused|resumed)/.test(message);
}
