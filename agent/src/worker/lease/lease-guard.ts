/** Kills the containers of a task at its deadline. It works, and keeps its state, while swarmd is dead or frozen. */
export interface LeaseGuard {
  /** The clock of the deadlines. It is monotonic, and counts the time in which the host was suspended. */
  nowMs(): number;
  /** Returns the deadlines that an earlier swarmd has set, by task ID. */
  load(): ReadonlyMap<string, number>;
  /** Also restarts the supervision of the task's container, if it has failed. */
  setDeadline(taskId: string, deadlineMs: number): void;
  /** Resolves once a container is supervised. `cgroup` is the directory that lists its processes. */
  watch(taskId: string, cgroup: string): Promise<void>;
  hasKilled(taskId: string): boolean;
  /** Forgets a task. A container that still runs is killed. */
  release(taskId: string): void;
}
