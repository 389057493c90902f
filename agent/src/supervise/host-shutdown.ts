import { readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';

import { runChecked } from '@skep/io/process';

import type { ContainerApi } from '../engine/api/container-api.ts';
import { parseSignal } from '../engine/state/signals.ts';
import { isProcessAlive, recordProcess, type ProcessRecord } from './process-record.ts';
import type { ServiceManager } from './service-manager.ts';

const ASK_TIMEOUT_MS = 5_000;
const LOOK_MS = 50;
const SIGTERM = 15;
const SIGKILL = 9;
/** A process in uninterruptible sleep survives SIGKILL. The shutdown waits only this long for it. */
const KILL_PATIENCE_MS = 10_000;
const MONITOR_PATIENCE_MS = 2_000;
/** Docker's default stop timeout. */
const GRACE_SECONDS_DEFAULT = 10;
/** Each extension of systemd's stop timeout, and the interval between extensions. */
const MORE_TIME_MS = 30_000;
const ASK_FOR_TIME_MS = 5_000;

/** Whether the properties of shutdown.target show a shutdown or reboot in progress. */
export function goesDown(properties: string): boolean {
  return /^(Job=[1-9]|ActiveState=active$)/m.test(properties);
}

/** Whether this service is stopping because the host is shutting down. */
export async function isHostGoingDown(service: Pick<ServiceManager, 'isThere'>): Promise<boolean> {
  if (!service.isThere) {
    return false;
  }
  const args = ['show', '--property', 'Job,ActiveState', 'shutdown.target'];
  return runChecked('systemctl', args, { timeoutMs: ASK_TIMEOUT_MS }).then(goesDown, () => false);
}

/** A running container and its stop settings. */
export interface EndingContainer {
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
export async function endingContainers(
  containers: Pick<ContainerApi, 'list' | 'inspect' | 'unpause'>,
  exitDirectory: string,
): Promise<readonly EndingContainer[]> {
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
  const status = readFileSync(`/proc/${String(pid)}/status`, 'utf8');
  return Number(/^PPid:\s*(\d+)$/m.exec(status)?.[1]);
}

/**
 * Stops each container with its stop signal, and kills it after its grace period. The engine must be closed first, or
 * it would restart some of them. The exits are not recorded, so the next boot restarts the containers as after a power
 * failure.
 */
export async function endWithHost(
  containers: readonly EndingContainer[],
  service: Pick<ServiceManager, 'status' | 'alive' | 'extendTimeout'>,
): Promise<void> {
  const left = new Set(containers);
  const askForTime = (): void => {
    service.extendTimeout(MORE_TIME_MS);
    service.alive();
    service.status(`Host is shutting down: waiting for ${[...left].map(({ name }) => name).join(', ')}`);
  };
  if (left.size === 0) {
    return;
  }
  askForTime();
  const timer = setInterval(askForTime, ASK_FOR_TIME_MS);
  try {
    await Promise.all(
      containers.map(async (container) => {
        await end(container);
        left.delete(container);
      }),
    );
  } finally {
    clearInterval(timer);
  }
}

async function end(container: EndingContainer): Promise<void> {
  const { process: record, monitor, exitFile, signal, graceMs } = container;
  send(record, signal);
  if (!(await endsWithin(record, graceMs < 0 ? Infinity : graceMs))) {
    send(record, SIGKILL);
    await endsWithin(record, KILL_PATIENCE_MS);
  }
  // /run survives a soft reboot.
  await endsWithin(monitor, MONITOR_PATIENCE_MS);
  rmSync(exitFile, { force: true });
}

async function endsWithin(record: ProcessRecord, ms: number): Promise<boolean> {
  const deadlineMs = performance.now() + ms;
  while (isProcessAlive(record)) {
    if (performance.now() >= deadlineMs) {
      return false;
    }
    await delay(LOOK_MS);
  }
  return true;
}

function send(record: ProcessRecord, signal: number): void {
  try {
    if (isProcessAlive(record)) {
      process.kill(record.pid, signal);
    }
  } catch {
    // The process has already exited.
  }
}
