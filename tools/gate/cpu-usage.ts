import { mkdirSync, readFileSync } from 'node:fs';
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

  /** Returns the CPU time so far. */
  seconds(): number {
    const microseconds = /^usage_usec (\d+)$/m.exec(
      readFileSync(join(this.#folder, 'cpu.stat'), 'utf8'),
    )?.[1];
    return Number(microseconds) / 1e6;
  }
}
