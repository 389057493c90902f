import type { Job, Load } from './job.ts';

/** How many jobs run at once. */
export interface Capacity {
  /** Cluster jobs and normal jobs together. */
  readonly foreground: number;
  readonly clusters: number;
  readonly cpus: number;
}

/**
 * Returns the capacity of a machine. Most jobs wait about half of the time, so there are more jobs than CPUs.
 * `jobs` overrides the number of foreground jobs.
 */
export function capacityOf(cpus: number, jobs = Math.min(cpus + 2, 12)): Capacity {
  return { foreground: jobs, clusters: Math.ceil(jobs / 2), cpus: Math.min(cpus, jobs) };
}

/**
 * Returns the nice value that gives each process of a job the CPU share of a whole job, and a background job a tenth of
 * that. One step of the nice value changes the share by a factor of 1.25.
 */
export function niceOf({ load, processes = 1 }: Job): number {
  const share = load === 'background' ? 0.1 : processes;
  return Math.round(Math.log(1 / share) / Math.log(1.25));
}

export interface QueueState {
  /** In the order of preference. */
  readonly waiting: readonly Job[];
  readonly running: readonly Job[];
}

/** Returns the first waiting job that may start now, if there is one. */
export function nextJob(state: QueueState, capacity: Capacity): Job | undefined {
  const unfinished = new Set([...state.waiting, ...state.running].map(({ id }) => id));
  return state.waiting.find(
    ({ needs, after = [], load }) =>
      ![...needs, ...after].some((id) => unfinished.has(id)) && hasCapacity(load, state.running, capacity),
  );
}

function hasCapacity(load: Load, running: readonly Job[], capacity: Capacity): boolean {
  const count = (...loads: readonly Load[]): number =>
    running.filter((job) => loads.includes(job.load)).length;
  if (count('exclusive') > 0) {
    return false;
  }
  const foreground = count('cluster', 'normal');
  switch (load) {
    case 'exclusive':
      return running.length === 0;
    case 'background':
      // One takes the CPU time that the foreground leaves. More start when CPUs would be idle.
      return count('background') < Math.max(1, capacity.cpus - Math.floor(foreground / 2));
    case 'cluster':
      return foreground < capacity.foreground && count('cluster') < capacity.clusters;
    case 'normal':
      return foreground < capacity.foreground;
  }
}
