import { readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';

import { runChecked } from '@skep/io/process';
import { pollUntil } from '@skep/io/timers';
import { parseProcStat } from '@skep/kernel';
import type { Logger } from 'pino';

import type { ContainerApi } from '../../engine/api/container-api.ts';
import { parseSignal } from '../../engine/state/signals.ts';
import { isProcessAlive, recordProcess, type ProcessRecord } from '../../process/process-record.ts';
import type { SystemdNotifier } from './notifier.ts';

/** systemd is busy during a shutdown. Without its response, the containers would lose their grace periods. */
const SYSTEMCTL_TIMEOUT_MS = 25_000;
const POLL_MS = 50;
const SIGTERM = 15;
const SIGKILL = 9;
/** A process in uninterruptible sleep survives SIGKILL. The shutdown waits only this long for it. */
const KILL_TIMEOUT_MS = 10_000;
const MONITOR_TIMEOUT_MS = 2_000;
/** Docker's default stop timeout. */
const GRACE_SECONDS_DEFAULT = 10;
/** Each extension of systemd's stop timeout, and the interval between extensions. */
const EXTENSION_MS = 30_000;
const EXTEND_INTERVAL_MS = 5_000;

/** Whether the properties of shutdown.target show a shutdown or reboot in progress. */
export function isShutdownPending(properties: string): boolean {
  return /^(Job=[1-9]|ActiveState=active$)/m.test(properties);
}

/** Whether this service is stopping because the host is shutting down. */
export async function isHostShuttingDown(
  service: Pick<SystemdNotifier, 'isEnabled' | 'extendTimeout'>,
  log: Pick<Logger, 'warn'>,
  run: typeof runChecked = runChecked,
): Promise<boolean> {
  if (!service.isEnabled) {
    return false;
  }
  const args = ['show', '--property', 'Job,ActiveState', 'shutdown.target'];
  try {
    return isShutdownPending(await run('systemctl', args, { timeoutMs: SYSTEMCTL_TIMEOUT_MS }));
  } catch (err) {
    log.warn({ err }, 'failed to check whether the host is shutting down');
    return false;
  } finally {
    // The query must not use up the time that swarmd needs to stop.
    service.extendTimeout(EXTENSION_MS);
  }
}

/** A running container and its stop settings. */
export interface StopTarget {
  readonly name: string;
  readonly process: ProcessRecord;
  /** The conmon process, which writes the exit file. */
  readonly monitor: ProcessRecord;
  readonly exitFile: string;
  readonly signal: number;
  /** Negative means no limit. */
  readonly graceMs: number;
}

/** Returns all running containers. Unpauses paused ones, so that they can handle a signal. */
export async function listStopTargets(
  containers: Pick<ContainerApi, 'list' | 'inspect' | 'unpause'>,
  exitDirectory: string,
): Promise<readonly StopTarget[]> {
  const running = (await containers.list()).filter(({ state }) => state.pid > 0);
  return Promise.all(
    running.map(async ({ id, name, state }) => {
      if (state.status === 'paused') {
        await containers.unpause(id);
      }
      const { effective, config } = await containers.inspect(id);
      const signal = parseSignal(effective.stopSignal);
      return {
        name,
        process: recordProcess(state.pid),
        monitor: recordProcess(parentOf(state.pid)),
        exitFile: join(exitDirectory, id),
        signal: signal.ok ? signal.value : SIGTERM,
        graceMs: (config.stopTimeoutSeconds ?? GRACE_SECONDS_DEFAULT) * 1000,
      };
    }),
  );
}

function parentOf(pid: number): number {
  return parseProcStat(readFileSync(`/proc/${String(pid)}/stat`, 'utf8')).parent;
}

/**
 * Stops each container with its stop signal, and kills it after its grace period. The engine must be closed first, or
 * it would restart some of them. The exits are not recorded, so the next boot restarts the containers as after a power
 * failure.
 */
export async function stopForShutdown(
  containers: readonly StopTarget[],
  service: Pick<SystemdNotifier, 'status' | 'alive' | 'extendTimeout'>,
): Promise<void> {
  const remaining = new Set(containers);
  const extendTimeout = (): void => {
    service.extendTimeout(EXTENSION_MS);
    service.alive();
    service.status(`Host is shutting down: waiting for ${[...remaining].map(({ name }) => name).join(', ')}`);
  };
  if (remaining.size === 0) {
    return;
  }
  extendTimeout();
  const timer = setInterval(extendTimeout, EXTEND_INTERVAL_MS);
  try {
    await Promise.all(
      containers.map(async (container) => {
        await stopContainer(container);
        remaining.delete(container);
      }),
    );
  } finally {
    clearInterval(timer);
  }
}

async function stopContainer(container: StopTarget): Promise<void> {
  const { process: record, monitor, exitFile, signal, graceMs } = container;
  sendSignal(record, signal);
  if (!(await exitsWithin(record, graceMs < 0 ? Infinity : graceMs))) {
    sendSignal(record, SIGKILL);
    await exitsWithin(record, KILL_TIMEOUT_MS);
  }
  // /run survives a soft reboot.
  await exitsWithin(monitor, MONITOR_TIMEOUT_MS);
  rmSync(exitFile, { force: true });
}

function exitsWithin(record: ProcessRecord, timeoutMs: number): Promise<boolean> {
  return pollUntil(() => !isProcessAlive(record), { timeoutMs, intervalMs: POLL_MS });
}

function sendSignal(record: ProcessRecord, signal: number): void {
  try {
    if (isProcessAlive(record)) {
      process.kill(record.pid, signal);
    }
  } catch {
    // The process has already exited.
  }
}
