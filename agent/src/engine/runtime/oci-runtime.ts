import { closeSync, constants, openSync, readFileSync, rmdirSync, unlinkSync, writeSync } from 'node:fs';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';

import { isErrno, removeTreeSync } from '@skep/io/fs';
import { run } from '@skep/io/process';
import { SwarmError, parseProcStat } from '@skep/kernel';

import { cgroupDirectory, type CgroupHost } from './cgroup-host.ts';
import { cleanRuntimeMessage, type OciRuntime } from './conmon.ts';

const COMMAND_TIMEOUT_MS = 30_000;
const ERROR_BYTES_MAX = 16 * 1024;
const FREEZE_DEADLINE_MS = 10_000;
const FREEZE_POLL_MS = 5;
const REFREEZE_POLLS = 10;

/** Runs an OCI runtime command. On failure, throws with the runtime's message. */
export async function runRuntime(runtime: OciRuntime, args: readonly string[]): Promise<void> {
  const { path } = runtime.program;
  const { exitCode, stderr } = await run(path, ['--root', runtime.stateRoot, ...args], {
    env: { ...process.env, LC_ALL: 'C' },
    timeoutMs: COMMAND_TIMEOUT_MS,
    discard: 'stdout',
  }).catch((cause: unknown) => {
    throw new SwarmError('failed_precondition', `cannot run ${path}: is ${runtime.name} installed?`, {
      cause,
    });
  });
  if (exitCode !== 0) {
    const reason = cleanRuntimeMessage(stderr.slice(-ERROR_BYTES_MAX));
    throw new SwarmError(
      'failed_precondition',
      reason === '' ? `${runtime.name} ${args[0] ?? ''} failed` : reason,
    );
  }
}

/** Both runtimes keep this FIFO exactly as long as the container's process waits for `start`. */
export function startFifoPath(stateRoot: string, containerId: string): string {
  return join(stateRoot, containerId, 'exec.fifo');
}

/**
 * Starts a created container. `crun start` only writes one byte to the FIFO that the process waits on, so writing it
 * here saves one process spawn per container. Other runtimes get the `start` command.
 */
export async function startContainer(runtime: OciRuntime, containerId: string): Promise<void> {
  if (runtime.name !== 'crun' || !writeStartFifo(startFifoPath(runtime.stateRoot, containerId))) {
    await runRuntime(runtime, ['start', containerId]);
  }
}

/**
 * Returns false if no process waits on the FIFO. crun treats the FIFO's removal as the sign that the container has
 * started.
 */
function writeStartFifo(fifo: string): boolean {
  let fd: number;
  try {
    fd = openSync(fifo, constants.O_WRONLY | constants.O_NONBLOCK);
  } catch (error: unknown) {
    if (isErrno(error, 'ENOENT') || isErrno(error, 'ENXIO')) {
      return false;
    }
    throw error;
  }
  try {
    unlinkSync(fifo);
    return writeSync(fd, '\0') === 1;
  } finally {
    closeSync(fd);
  }
}

/**
 * Removes the cgroup and runtime state of a container whose processes have all exited, without running the runtime.
 * Returns false if a cgroup is still busy; use {@link deleteContainer} then.
 */
export function removeExitedContainer(
  runtime: OciRuntime,
  containerId: string,
  cgroups: readonly string[],
): boolean {
  for (const directory of cgroups) {
    try {
      rmdirSync(directory);
    } catch (error: unknown) {
      if (isErrno(error, 'EBUSY') || isErrno(error, 'ENOTEMPTY')) {
        return false;
      }
      if (!isErrno(error, 'ENOENT')) {
        throw error;
      }
    }
  }
  removeTreeSync(join(runtime.stateRoot, containerId));
  return true;
}

/** Kills a container's remaining processes, and removes its runtime state and cgroup. Idempotent. */
export function deleteContainer(runtime: OciRuntime, containerId: string): Promise<void> {
  return runRuntime(runtime, ['delete', '--force', containerId]);
}

/** Applies new limits to a running container. `resources` is a section of the OCI runtime configuration. */
export async function updateContainer(
  runtime: OciRuntime,
  containerId: string,
  resources: { readonly path: string; readonly content: string },
): Promise<void> {
  await writeFile(resources.path, resources.content, { mode: 0o600 });
  await runRuntime(runtime, ['update', '--resources', resources.path, containerId]);
}

/**
 * Freezes or thaws a cgroup and waits for the transition. A removed cgroup counts as thawed: on v2, SIGKILL ends frozen
 * processes, so the cgroup may be gone before the thaw. A cgroup that does not freeze in time is thawed, because a
 * partly frozen one cannot even be killed.
 */
export async function setFrozen(
  host: CgroupHost,
  cgroupsPath: string,
  isFrozen: boolean,
  deadlineMs: number = FREEZE_DEADLINE_MS,
): Promise<void> {
  const directory = cgroupDirectory(host, 'freezer', cgroupsPath);
  if (directory === undefined) {
    throw new SwarmError(
      'failed_precondition',
      'this host has no freezer cgroup: containers cannot be paused',
    );
  }
  const file = join(directory, host.version === 2 ? 'cgroup.freeze' : 'freezer.state');
  const [thawed, frozen] = host.version === 2 ? ['0', '1'] : ['THAWED', 'FROZEN'];
  const desired = isFrozen ? frozen : thawed;
  const deadline = performance.now() + deadlineMs;
  for (let poll = 1; ; poll += 1) {
    if (await setAndRead(host, { directory, file, desired, mayBeGone: !isFrozen })) {
      return;
    }
    if (performance.now() > deadline) {
      await writeFile(file, thawed);
      throw new SwarmError(
        'deadline_exceeded',
        `the kernel failed to ${isFrozen ? 'freeze' : 'thaw'} the container`,
      );
    }
    if (host.version === 1 && isFrozen && poll % REFREEZE_POLLS === 0) {
      // A multithreaded process in execve waits for its other threads to exit, which frozen threads cannot do. On v1,
      // thaw briefly to break that deadlock.
      await writeFile(file, thawed);
    }
    await delay(FREEZE_POLL_MS);
  }
}

async function setAndRead(
  host: CgroupHost,
  group: {
    readonly directory: string;
    readonly file: string;
    readonly desired: string;
    readonly mayBeGone: boolean;
  },
): Promise<boolean> {
  try {
    await writeFile(group.file, group.desired);
    return await hasState(host, group.directory, group.desired);
  } catch (error: unknown) {
    // ENODEV: the cgroup was removed while the file was open.
    if (group.mayBeGone && (isErrno(error, 'ENOENT') || isErrno(error, 'ENODEV'))) {
      return true;
    }
    throw error;
  }
}

async function hasState(host: CgroupHost, directory: string, desired: string): Promise<boolean> {
  if (host.version === 1) {
    return (await readFile(join(directory, 'freezer.state'), 'utf8')).trim() === desired;
  }
  const events = await readFile(join(directory, 'cgroup.events'), 'utf8');
  return new RegExp(`^frozen ${desired}$`, 'm').test(events);
}

/**
 * Returns a process's start time in clock ticks since boot, or undefined if it has exited. The read is synchronous,
 * because procfs is faster than a round trip to the thread pool.
 */
export function processStartTicks(pid: number): number | undefined {
  const stat = readProcFile(pid, 'stat');
  if (stat === undefined) {
    return undefined;
  }
  const { hasEnded, startTicks } = parseProcStat(stat);
  return hasEnded ? undefined : Number(startTicks);
}

/** Reads `/proc/<pid>/<name>`. Returns undefined if the process is gone. */
export function readProcFile(pid: number, name: string): string | undefined {
  try {
    return readFileSync(`/proc/${String(pid)}/${name}`, 'utf8');
  } catch (error: unknown) {
    if (isErrno(error, 'ENOENT') || isErrno(error, 'ESRCH')) {
      return undefined;
    }
    throw error;
  }
}
