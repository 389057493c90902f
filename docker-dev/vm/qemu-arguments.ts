import { TARGET } from './image-recipe.ts';
import type { Accelerator } from './options.ts';

export interface MachineDisks {
  /** Debian root filesystem. Writes to it are discarded. */
  readonly root: string;
  /** A tar archive with the project, as a raw disk. */
  readonly project: string;
  /** Raw disk that the guest writes to. See report.ts. */
  readonly report: string;
  /** Receives the output of the kernel and systemd. */
  readonly bootLog: string;
  readonly kernel: string;
  readonly initrd: string;
}

export interface MachineSpec {
  readonly accelerator: Accelerator;
  readonly cpus: number | null;
  readonly memoryMib: number;
}

/** Kernel parameters of every test machine. */
export const EMULATION_PARAMETERS: readonly string[] = [
  // On a busy host, the kernel's timer check fails.
  'no_timer_check',
  'mitigations=off',
  // The emulator translates a library again for each address at which it is loaded.
  'norandmaps',
];

/** Selects cgroup v2 and logs to the serial port. After a panic the guest reboots and detects the interruption. */
const KERNEL_CMDLINE = [
  'root=/dev/vda',
  'rw',
  'console=ttyS0',
  'quiet',
  'panic=-1',
  ...EMULATION_PARAMETERS,
  'systemd.unified_cgroup_hierarchy=1',
  'systemd.show_status=error',
  `systemd.unit=${TARGET}`,
].join(' ');

/** An emulated CPU can keep running code that another has replaced, which crashes Node: see docs/internals/soak.md. */
const DEFAULT_CPUS: Readonly<Record<Accelerator, number>> = { kvm: 2, tcg: 1 };

/**
 * Returns the arguments of qemu-system-x86_64: no network, no display, test output on stdout. Writes to the root disk
 * survive a guest reboot.
 */
export function machineArguments(disks: MachineDisks, spec: MachineSpec): readonly string[] {
  return [
    ...baseArguments(spec.accelerator),
    ...['-smp', String(spec.cpus ?? DEFAULT_CPUS[spec.accelerator]), '-m', String(spec.memoryMib)],
    ...['-display', 'none', '-serial', `file:${disks.bootLog}`],
    ...['-chardev', 'stdio,id=console,signal=off', '-device', 'virtio-serial'],
    ...['-device', 'virtconsole,chardev=console'],
    ...['-kernel', disks.kernel, '-initrd', disks.initrd, '-append', KERNEL_CMDLINE],
    ...['-drive', drive(disks.root, 'snapshot=on,cache=unsafe')],
    ...['-drive', drive(disks.project, 'readonly=on')],
    ...['-drive', drive(disks.report, 'cache=writethrough')],
  ];
}

/** Returns arguments that start a paused VM, to test whether an accelerator works. */
export function probeArguments(accelerator: Accelerator): readonly string[] {
  return [...baseArguments(accelerator), '-m', '64', '-display', 'none', '-S', '-monitor', 'stdio'];
}

/**
 * Leaves out what is slow to emulate: protection keys, which flush the TLB whenever V8 writes code, bytewise string
 * instructions, and the fifth level of page tables.
 */
const CPU_MODEL = 'max,pku=off,erms=off,la57=off';

export function baseArguments(accelerator: Accelerator): string[] {
  const accel = accelerator === 'tcg' ? 'tcg,thread=multi' : accelerator;
  return ['-nodefaults', '-no-user-config', '-machine', 'q35', '-accel', accel, '-cpu', CPU_MODEL];
}

/** QEMU escapes a comma by doubling it. */
function drive(path: string, options: string): string {
  return `file=${path.replaceAll(',', ',,')},if=virtio,format=raw,${options}`;
}
