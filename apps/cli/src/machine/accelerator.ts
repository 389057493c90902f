import { readFileSync } from 'node:fs';

import { run, runSync } from '@skep/io/process';
import { SwarmError, errorMessage, lacksHardwareVirtualization } from '@skep/kernel';

import { acceleratorFor, probeArguments, qemuProgram } from './qemu-arguments.ts';
import type { Accelerator, ImageArchitecture } from './record.ts';

const PROBE_TIMEOUT_MS = 20_000;

export const ACCELERATOR_NAMES: Readonly<Record<Accelerator, string>> = {
  kvm: 'KVM',
  hvf: 'Hypervisor.framework',
  whpx: 'Windows Hypervisor Platform',
  tcg: 'software emulation',
};

/** The remedy for each accelerator that is unavailable. */
const REMEDIES: Readonly<Record<Accelerator, string>> = {
  kvm: 'enable virtualization in the firmware, and join the group that owns /dev/kvm (sudo usermod -aG kvm $USER)',
  hvf: 'run macOS directly on the hardware, not in a virtual machine',
  whpx: 'enable the Windows feature "Windows Hypervisor Platform"',
  tcg: 'use an image for the CPU architecture of this computer',
};

export interface AcceleratorChoice {
  readonly accelerator: Accelerator;
  /** How to enable a faster accelerator. */
  readonly remedy?: string;
}

/** Returns the command that installs QEMU on an operating system. */
export function qemuRemedy(os: NodeJS.Platform, architecture: ImageArchitecture): string {
  switch (os) {
    case 'darwin':
      return 'brew install qemu';
    case 'win32':
      return 'winget install SoftwareFreedomConservancy.QEMU, and add its directory to PATH';
    default:
      return architecture === 'amd64'
        ? 'sudo apt install qemu-system-x86, or qemu-system-x86-core with dnf'
        : 'sudo apt install qemu-system-arm, or qemu-system-aarch64-core with dnf';
  }
}

/**
 * Probes the platform's accelerator, since its device alone does not prove that it works. Falls back to software
 * emulation.
 * @throws SwarmError `failed_precondition` if QEMU is not installed.
 */
export async function chooseAccelerator(architecture: ImageArchitecture): Promise<AcceleratorChoice> {
  const preferred = acceleratorFor({ os: process.platform, arch: process.arch }, architecture);
  const isUnusable =
    preferred === 'kvm' && lacksHardwareVirtualization(readFileSync('/proc/cpuinfo', 'utf8'));
  // The probe always runs, because it also reports a missing qemu.
  if ((await probe(architecture, preferred)) && !isUnusable) {
    return preferred === 'tcg'
      ? { accelerator: preferred, remedy: REMEDIES.tcg }
      : { accelerator: preferred };
  }
  return { accelerator: 'tcg', remedy: REMEDIES[preferred] };
}

/** Returns the output of `qemu --version` for the one accelerator whose CPU model depends on it, and otherwise ''. */
export function qemuVersionFor(architecture: ImageArchitecture, accelerator: Accelerator): string {
  if (accelerator !== 'whpx') {
    return '';
  }
  const { error, stdout } = runSync(qemuProgram(architecture), ['--version'], {
    timeoutMs: PROBE_TIMEOUT_MS,
  });
  return error === undefined ? stdout : '';
}

async function probe(architecture: ImageArchitecture, accelerator: Accelerator): Promise<boolean> {
  const program = qemuProgram(architecture);
  const args = probeArguments(architecture, accelerator, qemuVersionFor(architecture, accelerator));
  const { exitCode } = await run(program, args, { input: 'quit\n', timeoutMs: PROBE_TIMEOUT_MS }).catch(
    (error: unknown) => {
      throw new SwarmError(
        'failed_precondition',
        `cannot run ${program} (${errorMessage(error)}); install QEMU: ${qemuRemedy(process.platform, architecture)}`,
      );
    },
  );
  return exitCode === 0;
}
