import { readFileSync } from 'node:fs';

import { isSwarmError, lacksHardwareVirtualization } from '@skep/kernel';
import { runLong } from '@skep/machine-image';

import { run } from '../lab/command.ts';
import type { Accelerator } from './options.ts';
import { machineArguments, probeArguments, type MachineDisks, type MachineSpec } from './qemu-arguments.ts';

const QEMU = 'qemu-system-x86_64';
const PROBE_TIMEOUT_MS = 20_000;

/** Chooses KVM if a probe VM starts with it, and software emulation otherwise. /dev/kvm can exist without working. */
export async function chooseAccelerator(): Promise<Accelerator> {
  if (lacksHardwareVirtualization(readFileSync('/proc/cpuinfo', 'utf8'))) {
    return 'tcg';
  }
  const probe = await run([QEMU, ...probeArguments('kvm')], { input: 'quit\n', timeoutMs: PROBE_TIMEOUT_MS });
  return probe.exitCode === 0 ? 'kvm' : 'tcg';
}

/**
 * Runs the VM until it powers off, and streams its console.
 * @returns 'off' after a power-off, or 'late' after a timeout
 * @throws SwarmError `cancelled`, or `internal` with QEMU's output
 */
export async function runMachine(machine: {
  readonly disks: MachineDisks;
  readonly shape: MachineSpec;
  readonly scratch: string;
  readonly timeoutMs: number;
  readonly signal: AbortSignal;
  readonly onConsole: (chunk: Buffer) => void;
}): Promise<'off' | 'late'> {
  try {
    await runLong({
      argv: [QEMU, ...machineArguments(machine.disks, machine.shape)],
      signal: machine.signal,
      timeoutMs: machine.timeoutMs,
      // QEMU stores the guest's disk writes in an unlinked file in TMPDIR.
      env: { ...process.env, TMPDIR: machine.scratch },
      onOutput: machine.onConsole,
    });
    return 'off';
  } catch (error: unknown) {
    if (isSwarmError(error) && error.code === 'deadline_exceeded') {
      return 'late';
    }
    throw error;
  }
}
