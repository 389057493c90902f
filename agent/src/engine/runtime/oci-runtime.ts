import {
  closeSync,
  constants,
  openSync,
  readFileSync,
  rmSync,
  rmdirSync,
  unlinkSync,
  writeSync,
} from 'node:fs';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';

import { run } from '@skep/io/process';
import { SwarmError, parseProcStat } from '@skep/kernel';
import { isErrno } from '@skep/oci';

import { cgroupDirectory, type CgroupHost } from './cgroup-host.ts';
import { cleanRuntimeMessage, type OciRuntime } from './conmon.ts';

const COMMAND_TIMEOUT_MS = 30_000;
const ERROR_BYTES_MAX = 16 * 1024;
const FREEZE_DEADLINE_MS = 10_000;
const FREEZE_POLL_MS = 5;
const REFREEZE_POLLS = 10;

/** Runs one command of the OCI runtime to its end; the runtime's message is the error's. */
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
 * Lets a created container's process go. `crun start` would only write one byte to the fifo at which that process
 * waits; doing it here saves a program start for each container. Other runtimes are asked.
 */
export async function startContainer(runtime: OciRuntime, containerId: string): Promise<void> {
  if (runtime.name !== 'crun' || !openGate(startFifoPath(runtime.stateRoot, containerId))) {
    await runRuntime(runtime, ['start', containerId]);
  }
}

/** False when nobody waits at the fifo. Its removal is what tells crun that the container has been started. */
function openGate(fifo: string): boolean {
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
 * Removes the cgroup and the runtime's state of a container whose processes have all ended, without a program start.
 * False when something is still there: then the runtime has to do it.
 */
export function removeEndedContainer(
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
  rmSync(join(runtime.stateRoot, containerId), { recursive: true, force: true });
  return true;
}

/** Kills what is left of a container and removes the runtime's state and the cgroup. Nothing there is no error. */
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
 * Freezes or thaws a cgroup and waits until the kernel has done so. One that is gone is thawed: version 2 lets SIGKILL end
 * what is frozen, and whoever thaws it after that may find its cgroup removed already. What cannot be frozen in time goes on as it was: half
 * frozen it could not even be killed.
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
  const wanted = isFrozen ? frozen : thawed;
  const deadline = Date.now() + deadlineMs;
  for (let poll = 1; ; poll += 1) {
    if (await setAndRead(host, { directory, file, wanted, mayBeGone: !isFrozen })) {
      return;
    }
    if (Date.now() > deadline) {
      await writeFile(file, thawed);
      throw new SwarmError(
        'deadline_exceeded',
        `the kernel failed to ${isFrozen ? 'freeze' : 'thaw'} the container`,
      );
    }
    if (host.version === 1 && isFrozen && poll % REFREEZE_POLLS === 0) {
      // A program of several threads that is just being replaced by another (execve) waits for its threads to end, and
      // those that are frozen already cannot: version 1 needs to let them.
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
    readonly wanted: string;
    readonly mayBeGone: boolean;
  },
): Promise<boolean> {
  try {
    await writeFile(group.file, group.wanted);
    return await hasState(host, group.directory, group.wanted);
  } catch (error: unknown) {
    // ENODEV: it went while the file was open.
    if (group.mayBeGone && (isErrno(error, 'ENOENT') || isErrno(error, 'ENODEV'))) {
      return true;
    }
    throw error;
  }
}

async function hasState(host: CgroupHost, directory: string, wanted: string): Promise<boolean> {
  if (host.version === 1) {
    return (await readFile(join(directory, 'freezer.state'), 'utf8')).trim() === wanted;
  }
  const events = await readFile(join(directory, 'cgroup.events'), 'utf8');
  return new RegExp(`^frozen ${wanted}$`, 'm').test(events);
}

/**
 * Start time of a process in clock ticks since boot, or undefined when it has ended: nothing can be sent to it. The kernel
 * answers from its memory, in less time than it takes to hand the question to another thread.
 */
export function processStartTicks(pid: number): number | undefined {
  try {
    const { hasEnded, startTicks } = parseProcStat(readFileSync(`/proc/${String(pid)}/stat`, 'utf8'));
    return hasEnded ? undefined : Number(startTicks);
  } catch (error: unknown) {
    if (isErrno(error, 'ENOENT') || isErrno(error, 'ESRCH')) {
      return undefined;
    }
    throw error;
  }
}
