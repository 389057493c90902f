import { SwarmError } from '@skep/kernel';

import { signalProcess } from '../../../process/signal.ts';
import type { ExitStatus } from '../../api/container-api.ts';
import { cgroupsPathOf, type EngineContext } from '../../context/engine-context.ts';
import { processStartTicks, setFrozen } from '../../runtime/oci-runtime.ts';
import type { ContainerEntry, ContainerRecord } from '../../state/container-record.ts';
import { parseSignal } from '../../state/signals.ts';

export const SIGKILL = 9;
/** INT, QUIT, ABRT, KILL and TERM request termination. Other signals may have application-defined meanings. */
const TERMINATION_SIGNALS: readonly number[] = [2, 3, 6, SIGKILL, 15];

/** Whether a signal requests termination, in which case the restart policy does not apply. */
export function isTerminationSignal(signal: number, record: Pick<ContainerRecord, 'effective'>): boolean {
  const stopSignal = parseSignal(record.effective.stopSignal);
  return TERMINATION_SIGNALS.includes(signal) || (stopSignal.ok && stopSignal.value === signal);
}

/** Signals the container's main process. Checks the start time to guard against PID reuse. */
export function signalContainer(entry: ContainerEntry, signal: number): void {
  const { pid, pidStartTicks } = entry.record.state;
  if (pid > 0 && processStartTicks(pid) === pidStartTicks) {
    signalProcess(pid, signal);
  }
}

export async function freeze(context: EngineContext, entry: ContainerEntry): Promise<void> {
  entry.freezeCount = (entry.freezeCount ?? 0) + 1;
  await setFrozen(context.cgroups, cgroupsPathOf(context, entry.record), true);
  // The status is still `running`, so a probe may have started meanwhile.
  entry.freezeCount += 1;
  await context.containers.updateState(entry, { status: 'paused' });
}

export async function thaw(context: EngineContext, entry: ContainerEntry): Promise<void> {
  await setFrozen(context.cgroups, cgroupsPathOf(context, entry.record), false);
  // A container that was killed while frozen may have exited by now.
  if (entry.record.state.status === 'paused') {
    await context.containers.updateState(entry, { status: 'running' });
  }
}

export function exitStatusOf(entry: ContainerEntry): ExitStatus {
  const { exitCode, isOomKilled, hasSurvivedOom, finishedAtMs, error } = entry.record.state;
  return {
    exitCode,
    isOomKilled,
    finishedAtMs,
    error,
    ...(hasSurvivedOom === true ? { hasSurvivedOom } : {}),
  };
}

/** Returns the error for removing this container without force, or undefined if that is allowed. */
export function removalError({
  name,
  state,
}: Pick<ContainerRecord, 'name' | 'state'>): SwarmError | undefined {
  const subject = `cannot remove container "/${name}": container is ${state.status}`;
  const details = { blockingStatus: state.status };
  switch (state.status) {
    case 'paused':
      return conflict(`${subject} and must be unpaused first`, details);
    case 'running':
    case 'restarting':
      return conflict(`${subject}: stop the container before removing or force remove`, details);
    default:
      return undefined;
  }
}

/** @throws the container's {@link removalError}, if it has one. */
export function requireRemovable({ record }: ContainerEntry): void {
  const error = removalError(record);
  if (error !== undefined) {
    throw error;
  }
}

/** Returns false if the container is running. @throws SwarmError `failed_precondition` if it cannot be started. */
export function needsStart({ record }: ContainerEntry): boolean {
  const { status } = record.state;
  if (status === 'paused') {
    throw conflict('cannot start a paused container, try unpause instead');
  }
  if (status === 'removing' || status === 'dead') {
    throw conflict('container is marked for removal and cannot be started');
  }
  return status !== 'running';
}

/**
 * @throws SwarmError `failed_precondition` (Docker status 409) unless the container is running. `whenPaused` completes
 * the message for a paused one.
 */
export function requireRunning(
  { id, state }: Pick<ContainerRecord, 'id' | 'state'>,
  whenPaused: string,
): void {
  switch (state.status) {
    case 'running':
      return;
    case 'paused':
      throw conflict(`Container ${id} ${whenPaused}`);
    case 'restarting':
      throw conflict(`Container ${id} is restarting, wait until the container is running`);
    default:
      throw conflict(`container ${id} is not running`);
  }
}

export function conflict(message: string, details: object = {}): SwarmError {
  return new SwarmError('failed_precondition', message, { details: { dockerStatus: 409, ...details } });
}
