import { mkdirSync, readFileSync, rmdirSync } from 'node:fs';
import type { CpuInfo } from 'node:os';
import { join } from 'node:path';

/** Returns the CPU time that the whole machine had used when `os.cpus()` returned `cpus`. */
export function machineCpuSeconds(cpus: readonly CpuInfo[]): number {
  return cpus.reduce((sum, { times }) => sum + times.user + times.nice + times.sys + times.irq, 0) / 1000;
}

/**
 * A cgroup that counts the CPU time of a job, including its daemons, which `wait4` would miss. Containers move to
 * cgroups of their own and are not counted.
 */
export class CpuMeter {
  readonly #folder: string;

  private constructor(folder: string) {
    this.#folder = folder;
  }

  /** Returns undefined without root or without a cgroup v2 hierarchy. */
  static create(name: string): CpuMeter | undefined {
    try {
      const hierarchy = /^\S+ (\S+) cgroup2 /m.exec(readFileSync('/proc/self/mounts', 'utf8'))?.[1];
      if (hierarchy === undefined) {
        return undefined;
      }
      const folder = join(hierarchy, name);
      mkdirSync(folder);
      return new CpuMeter(folder);
    } catch {
      return undefined;
    }
  }

  /** Returns a command line that runs `argv` in the cgroup. */
  wrap(argv: readonly string[]): readonly string[] {
    return ['sh', '-c', 'echo $$ > "$0"; exec "$@"', join(this.#folder, 'cgroup.procs'), ...argv];
  }

  /** Also true while a process is exiting and is no longer listed. */
  isPopulated(): boolean {
    return /^populated 1$/m.test(readFileSync(join(this.#folder, 'cgroup.events'), 'utf8'));
  }

  /** Returns the processes that are still in the cgroup. */
  processes(): readonly number[] {
    return readFileSync(join(this.#folder, 'cgroup.procs'), 'utf8').split('\n').filter(Boolean).map(Number);
  }

  /** Removes the cgroup, which must be empty, and returns its CPU time. */
  close(): number {
    const microseconds = /^usage_usec (\d+)$/m.exec(
      readFileSync(join(this.#folder, 'cpu.stat'), 'utf8'),
    )?.[1];
    try {
      rmdirSync(this.#folder);
    } catch {
      // A process is stuck in the kernel. An empty cgroup that stays behind does no harm.
    }
    return Number(microseconds) / 1e6;
  }
}
