import { errorMessage, isWithinLast } from '@skep/kernel';
import type { Logger } from 'pino';

import type { HealthProbe, HealthState, HealthStatus } from '../../api/container-api.ts';
import type { ExecApi } from '../../api/exec-api.ts';
import type { ContainerEntry, EffectiveHealthcheck } from '../../state/container-record.ts';

const PROBE_LOG_SIZE = 5;
const OUTPUT_BYTES_MAX = 4096;
const DEFAULT_SHELL: readonly string[] = ['/bin/sh', '-c'];

/** Returns the health state after a probe, by Docker's rules. */
export function nextHealth(
  before: HealthState,
  probe: HealthProbe,
  options: { readonly retries: number; readonly isInStartPeriod: boolean },
): HealthState {
  const log = [...before.log, probe].slice(-PROBE_LOG_SIZE);
  if (probe.exitCode === 0) {
    return { status: 'healthy', failingStreak: 0, log };
  }
  // Failures in the start period do not count, unless the container has already been healthy.
  if (options.isInStartPeriod && before.status === 'starting') {
    return { ...before, log };
  }
  const failingStreak = before.failingStreak + 1;
  const status: HealthStatus = failingStreak >= options.retries ? 'unhealthy' : before.status;
  return { status, failingStreak, log };
}

export interface HealthMonitorOptions {
  readonly execs: ExecApi;
  readonly log: Logger;
  readonly onChange: (entry: ContainerEntry, status: HealthStatus) => void;
}

/** Probes the health of running containers that have a check. */
export class HealthMonitor {
  readonly #options: HealthMonitorOptions;
  readonly #timers = new Map<string, NodeJS.Timeout>();

  constructor(options: HealthMonitorOptions) {
    this.#options = options;
  }

  /** Starts probing a container that was started or adopted. */
  start(entry: ContainerEntry): void {
    const check = entry.record.effective.healthcheck;
    this.stop(entry.record.id);
    if (check !== undefined) {
      entry.health ??= { status: 'starting', failingStreak: 0, log: [] };
      this.#schedule(entry, check);
    }
  }

  stop(containerId: string): void {
    clearTimeout(this.#timers.get(containerId));
    this.#timers.delete(containerId);
  }

  close(): void {
    for (const id of [...this.#timers.keys()]) {
      this.stop(id);
    }
  }

  #schedule(entry: ContainerEntry, check: EffectiveHealthcheck): void {
    const isStarting = entry.health?.status === 'starting' && isInStartPeriod(entry, check);
    const timer = setTimeout(
      () => {
        void this.#probe(entry, check, timer);
      },
      isStarting ? Math.min(check.startIntervalMs, check.intervalMs) : check.intervalMs,
    );
    timer.unref();
    this.#timers.set(entry.record.id, timer);
  }

  async #probe(entry: ContainerEntry, check: EffectiveHealthcheck, timer: NodeJS.Timeout): Promise<void> {
    const { id } = entry.record;
    const isCurrent = (): boolean => this.#timers.get(id) === timer;
    if (entry.record.state.status === 'running') {
      const { freezeCount } = entry;
      const probe = await this.#run(entry, check);
      if (!isCurrent()) {
        return;
      }
      if (probe.exitCode === 0 || entry.freezeCount === freezeCount) {
        this.#apply(entry, check, probe);
      }
    }
    if (isCurrent()) {
      this.#schedule(entry, check);
    }
  }

  #apply(entry: ContainerEntry, check: EffectiveHealthcheck, probe: HealthProbe): void {
    const before = entry.health ?? { status: 'starting', failingStreak: 0, log: [] };
    const after = nextHealth(before, probe, {
      retries: check.retries,
      isInStartPeriod: isInStartPeriod(entry, check),
    });
    entry.health = after;
    if (after.status !== before.status) {
      this.#options.onChange(entry, after.status);
    }
  }

  async #run(entry: ContainerEntry, check: EffectiveHealthcheck): Promise<HealthProbe> {
    const startedAtMs = Date.now();
    const [kind, ...rest] = check.test;
    const cmd =
      kind === 'CMD-SHELL'
        ? [...(entry.record.config.shell ?? DEFAULT_SHELL), rest.join(' ')]
        : kind === 'CMD'
          ? rest
          : check.test;
    try {
      const result = await this.#options.execs.run(
        entry.record.id,
        { cmd },
        { timeoutMs: check.timeoutMs, outputBytesMax: OUTPUT_BYTES_MAX },
      );
      return {
        startedAtMs,
        finishedAtMs: Date.now(),
        exitCode: result.isTimedOut ? -1 : result.exitCode,
        output: result.isTimedOut
          ? `Health check exceeded timeout (${String(check.timeoutMs)}ms)`
          : result.output.toString(),
      };
    } catch (err: unknown) {
      this.#options.log.debug({ err, containerId: entry.record.id }, 'failed to run a health check');
      return { startedAtMs, finishedAtMs: Date.now(), exitCode: -1, output: errorMessage(err) };
    }
  }
}

function isInStartPeriod(entry: ContainerEntry, check: EffectiveHealthcheck): boolean {
  return isWithinLast(check.startPeriodMs, entry.record.state.startedAtMs, Date.now());
}
