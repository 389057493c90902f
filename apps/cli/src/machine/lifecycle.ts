import { closeSync, existsSync, mkdirSync, openSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';

import { removeTreeSync } from '@skep/io/fs';
import { runSync, spawn } from '@skep/io/process';
import { pollUntil } from '@skep/io/timers';
import { SwarmError, formatDurationMs } from '@skep/kernel';

import type { ProgressLine } from '../terminal/progress-line.ts';
import { ACCELERATOR_NAMES, chooseAccelerator, type AcceleratorChoice } from './accelerator.ts';
import { readSecret } from './guest-config.ts';
import type { Accelerator, MachineStatus } from './record.ts';
import {
  isAlive,
  machineDirectory,
  readLastStatus,
  readStatus,
  removeStatus,
  requireRecord,
} from './store.ts';
import { dialTunnel } from './tunnel.ts';

const POLL_MS = 250;
const MINUTE_MS = 60_000;
/** Software emulation is about twenty times slower. */
const START_TIMEOUT_MS: Readonly<Record<Accelerator, number>> = {
  kvm: 2 * MINUTE_MS,
  hvf: 2 * MINUTE_MS,
  whpx: 3 * MINUTE_MS,
  tcg: 15 * MINUTE_MS,
};
const STOP_TIMEOUT_MS: Readonly<Record<Accelerator, number>> = {
  kvm: 30_000,
  hvf: 30_000,
  whpx: 30_000,
  tcg: 3 * MINUTE_MS,
};
const LOG_LINES = 15;
/** QEMU's error if another program has taken a port since the supervisor found it free. The next start chooses others. */
const PORT_TAKEN = 'Could not set up host forwarding rule';
const START_ATTEMPTS = 3;

type Progress = Pick<ProgressLine, 'show' | 'end'>;

const PHASES: Readonly<Record<MachineStatus['phase'], string>> = {
  booting: 'booting Linux',
  starting: 'starting Skep',
  running: 'running',
  failed: 'failed',
};

/** Starts a stopped machine and waits until it can run containers. */
export async function startMachine(
  name: string,
  { progress, signal }: { readonly progress: Progress; readonly signal: AbortSignal },
): Promise<{ readonly status: MachineStatus; readonly choice: AcceleratorChoice }> {
  const record = requireRecord(name);
  const choice = await chooseAccelerator(record.architecture);
  const { accelerator, remedy } = choice;
  if (accelerator === 'tcg') {
    progress.end(
      `Hardware acceleration is unavailable, and ${ACCELERATOR_NAMES.tcg} is many times slower. To fix this, ${remedy ?? ''}.`,
    );
  }
  const last = readStatus(name);
  // Another command may already be starting it.
  const isStarting = last !== undefined && last.phase !== 'failed';
  let supervisor = isStarting ? last.keeperPid : await startSupervisor(name, accelerator);
  let attempt = 1;
  const startedMs = performance.now();
  for (;;) {
    signal.throwIfAborted();
    const status = readStatus(name);
    const elapsedMs = performance.now() - startedMs;
    if (status?.phase === 'running') {
      return { status, choice };
    }
    if (status?.phase === 'failed' || !isAlive(supervisor)) {
      assertRetryable(name, attempt);
      attempt += 1;
      supervisor = await startSupervisor(name, accelerator);
    }
    if (elapsedMs > START_TIMEOUT_MS[accelerator]) {
      throw new SwarmError(
        'deadline_exceeded',
        `machine "${name}" is not ready after ${formatDurationMs(START_TIMEOUT_MS[accelerator])}. Boot log:\n${lastLines(join(machineDirectory(name), 'boot.log'))}`,
      );
    }
    const seconds = formatElapsed(elapsedMs);
    progress.show(
      `Starting ${name} with ${ACCELERATOR_NAMES[accelerator]}: ${PHASES[status?.phase ?? 'booting']} (${seconds})`,
    );
    await delay(POLL_MS);
  }
}

/** @throws SwarmError with the reason of a failed start, unless another attempt may succeed. */
function assertRetryable(name: string, attempt: number): void {
  const reason = readLastStatus(name)?.error ?? lastLines(join(machineDirectory(name), 'keeper.log'));
  if (!reason.includes(PORT_TAKEN) || attempt === START_ATTEMPTS) {
    throw new SwarmError('internal', `machine "${name}" did not start: ${reason}`);
  }
}

/** Starts the supervisor, detached from this command and its terminal, and returns its PID. */
async function startSupervisor(name: string, accelerator: Accelerator): Promise<number> {
  await stopOrphan(name);
  removeStatus(name);
  const log = openSync(join(machineDirectory(name), 'keeper.log'), 'w', 0o600);
  const [, program = ''] = process.argv;
  const supervisor = spawn(
    process.execPath,
    [...process.execArgv, program, 'machine', 'keep', name, accelerator],
    { cwd: machineDirectory(name), detached: true, stdio: ['ignore', log, log], windowsHide: true },
  );
  closeSync(log);
  supervisor.unref();
  return supervisor.pid ?? 0;
}

/** Shuts a machine down cleanly, or powers it off if `isForced`. Returns whether it was running. */
export async function stopMachine(
  name: string,
  { isForced, progress }: { readonly isForced: boolean; readonly progress: Progress },
): Promise<boolean> {
  const status = readStatus(name);
  if (status === undefined || status.phase === 'failed') {
    return stopOrphan(name);
  }
  const timeoutMs = STOP_TIMEOUT_MS[status.accelerator ?? 'tcg'];
  const startedMs = performance.now();
  const isRequested = !isForced && (await requestShutdown(name, status));
  while (isRequested && isAlive(status.keeperPid) && performance.now() - startedMs < timeoutMs) {
    progress.show(`Stopping ${name} (${formatElapsed(performance.now() - startedMs)})`);
    await delay(POLL_MS);
  }
  if (isAlive(status.keeperPid)) {
    if (!isForced) {
      progress.end(`${name} did not shut down; forcing power off.`);
    }
    // The supervisor exits when QEMU does.
    kill(status.qemuPid ?? status.keeperPid);
    await waitUntilExited(status.keeperPid);
  }
  removeStatus(name);
  return true;
}

/** Requests a clean shutdown, and returns whether the request was delivered. */
async function requestShutdown(name: string, { ports }: MachineStatus): Promise<boolean> {
  if (ports === undefined) {
    return false;
  }
  try {
    const tunnel = await dialTunnel({ port: ports.gate, secret: readSecret(name) }, 'off');
    tunnel.resume();
    tunnel.end();
    return true;
  } catch {
    return false;
  }
}

/** Stops the QEMU of a supervisor that was killed. Returns whether there was one. */
async function stopOrphan(name: string): Promise<boolean> {
  const last = readLastStatus(name);
  const pid = last?.qemuPid;
  if (last === undefined || pid === undefined || !isOurQemu(name, pid)) {
    return false;
  }
  if (await requestShutdown(name, last)) {
    await waitUntilExited(pid, STOP_TIMEOUT_MS[last.accelerator ?? 'tcg']);
  }
  if (isOurQemu(name, pid)) {
    kill(pid);
    await waitUntilExited(pid);
  }
  return true;
}

/** Guards against PID reuse. Windows reports only the program name, not which machine it runs. */
function isOurQemu(name: string, pid: number): boolean {
  const [program, args, marker] =
    process.platform === 'win32'
      ? ['tasklist', ['/FO', 'CSV', '/NH', '/FI', `PID eq ${String(pid)}`], 'qemu-system-']
      : ['ps', ['-ww', '-o', 'args=', '-p', String(pid)], `-name skep-${name} `];
  return runSync(program, args).stdout.includes(marker);
}

function formatElapsed(elapsedMs: number): string {
  return formatDurationMs(Math.max(1000, elapsedMs));
}

function kill(pid: number): void {
  try {
    process.kill(pid, 'SIGKILL');
  } catch {
    // It has already exited.
  }
}

async function waitUntilExited(pid: number, timeoutMs = 10_000): Promise<void> {
  await pollUntil(() => !isAlive(pid), { timeoutMs, intervalMs: POLL_MS });
}

/** Deletes all files of a machine, including its containers and volumes. */
export function deleteMachine(name: string): void {
  removeTreeSync(machineDirectory(name));
}

/** @throws SwarmError `already_exists` if the machine exists. */
export function createMachineDirectory(name: string): void {
  const directory = machineDirectory(name);
  if (existsSync(directory)) {
    throw new SwarmError(
      'already_exists',
      `machine "${name}" already exists; start it with "swarm machine start ${name}", or remove it with "swarm machine rm ${name}"`,
    );
  }
  mkdirSync(directory, { recursive: true, mode: 0o700 });
}

function lastLines(path: string): string {
  const log = existsSync(path) ? readFileSync(path, 'utf8') : '';
  return log.trim().split('\n').slice(-LOG_LINES).join('\n') || '(no output)';
}
