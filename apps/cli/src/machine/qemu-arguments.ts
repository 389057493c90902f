import { isVersionAtLeast } from '@skep/io/program-version';

import type {
  Accelerator,
  ImageArchitecture,
  MachinePorts,
  MachineRecord,
  SharedDirectory,
} from './record.ts';

/** The network between host and guest. The addresses must match packaging/machine/rootfs. */
export const MACHINE_ADDRESS = '192.168.127.15';
const NETWORK = '192.168.127.0/24';
/** The guest ports that are always forwarded. */
export const GUEST_PORTS: MachinePorts = { ssh: 22, gate: 7377, console: 8377 };
/** QEMU's netdev ID, for forwards that are added later. */
export const NETWORK_ID = 'laptop';

export interface HostPlatform {
  readonly os: NodeJS.Platform;
  /** As in `process.arch`: x64, arm64. */
  readonly arch: string;
}

const IMAGE_ARCHITECTURES: Readonly<Record<string, ImageArchitecture>> = { x64: 'amd64', arm64: 'arm64' };
const ACCELERATORS: Partial<Record<NodeJS.Platform, Accelerator>> = {
  linux: 'kvm',
  darwin: 'hvf',
  win32: 'whpx',
};

/** Returns the native image architecture, if there is one. */
export function imageArchitectureOf({ arch }: HostPlatform): ImageArchitecture | undefined {
  return IMAGE_ARCHITECTURES[arch];
}

export function qemuProgram(architecture: ImageArchitecture): string {
  return architecture === 'amd64' ? 'qemu-system-x86_64' : 'qemu-system-aarch64';
}

/** Returns the system's accelerator for a native image, and software emulation otherwise. */
export function acceleratorFor(host: HostPlatform, architecture: ImageArchitecture): Accelerator {
  const isNative = imageArchitectureOf(host) === architecture;
  return (isNative ? ACCELERATORS[host.os] : undefined) ?? 'tcg';
}

/** QEMU cannot share directories on Windows. */
export function canShareDirectories({ os }: HostPlatform): boolean {
  return os !== 'win32';
}

/** `qemu64` with the features of x86-64-v2, which RHEL 9 images need. */
const X86_64_V2 = 'qemu64,+cx16,+lahf-lm,+popcnt,+sse4.1,+sse4.2,+ssse3';

/** WHPX supports `host` from QEMU 11.1.1 on. In earlier versions `max` fails as well. */
function whpxModel(qemuVersion: string): string {
  const version = /version (\d+\.\d+\.\d+)/.exec(qemuVersion)?.[1];
  return isVersionAtLeast(version, '11.1.1') === true ? 'host' : X86_64_V2;
}

function cpuArguments(
  architecture: ImageArchitecture,
  accelerator: Accelerator,
  qemuVersion: string,
): string[] {
  const isArm = architecture === 'arm64';
  // V8 switches protection keys whenever it writes code, and the emulator flushes its TLB for each switch.
  const emulated = isArm ? 'max,pauth-impdef=on' : 'max,pku=off';
  const [accel, cpu] = {
    kvm: ['kvm', 'host'],
    hvf: ['hvf', 'host'],
    whpx: isArm ? ['whpx', 'max'] : ['whpx,kernel-irqchip=off', whpxModel(qemuVersion)],
    // In parallel, an emulated CPU can keep running code that another has replaced, which crashes JIT compilers.
    tcg: ['tcg,thread=single', emulated],
  }[accelerator] as [string, string];
  return ['-machine', isArm ? 'virt' : 'q35', '-accel', accel, '-cpu', cpu];
}

/** Returns the arguments for a paused VM that tests whether an accelerator works. */
export function probeArguments(
  architecture: ImageArchitecture,
  accelerator: Accelerator,
  qemuVersion = '',
): readonly string[] {
  return [
    ...['-nodefaults', '-no-user-config', '-display', 'none', '-m', '64', '-S', '-monitor', 'stdio'],
    ...cpuArguments(architecture, accelerator, qemuVersion),
  ];
}

export interface MachineFiles {
  readonly kernel: string;
  readonly initrd: string;
  readonly disk: string;
  readonly bootLog: string;
  /** The fw_cfg files for the guest, by name. */
  readonly config: Readonly<Record<string, string>>;
}

/** Returns the QEMU arguments for a headless machine with QMP on stdin and stdout. */
export function machineArguments(machine: {
  readonly record: MachineRecord;
  readonly accelerator: Accelerator;
  readonly qemuVersion?: string;
  readonly files: MachineFiles;
  readonly ports: MachinePorts;
}): readonly string[] {
  const { record, accelerator, qemuVersion = '', files, ports } = machine;
  const serial = record.architecture === 'amd64' ? 'ttyS0' : 'ttyAMA0';
  // On a busy host, emulated timer interrupts come late, and the kernel's check of them can end in a panic.
  const timer = record.architecture === 'amd64' ? ' no_timer_check' : '';
  return [
    ...['-name', `skep-${record.name}`, '-nodefaults', '-no-user-config', '-display', 'none'],
    ...cpuArguments(record.architecture, accelerator, qemuVersion),
    ...['-smp', String(record.cpus), '-m', String(Math.floor(record.memoryBytes / 1024 ** 2))],
    ...['-chardev', 'stdio,id=control,signal=off', '-mon', 'chardev=control,mode=control'],
    ...['-chardev', `file,id=boot,path=${escapeCommas(files.bootLog)}`, '-serial', 'chardev:boot'],
    ...['-kernel', files.kernel, '-initrd', files.initrd],
    ...['-append', `root=/dev/vda rw console=${serial} quiet systemd.show_status=no panic=10${timer}`],
    ...['-drive', `file=${escapeCommas(files.disk)},if=virtio,format=raw,discard=unmap`],
    ...['-netdev', netdevOption(ports), '-device', `virtio-net-pci,netdev=${NETWORK_ID},romfile=`],
    // Free page reporting returns unused guest memory to the host.
    ...['-device', 'virtio-rng-pci', '-device', 'virtio-balloon-pci,free-page-reporting=on'],
    ...Object.entries(files.config).flatMap(([name, path]) => [
      '-fw_cfg',
      `name=opt/skep/${name},file=${escapeCommas(path)}`,
    ]),
    ...record.folders.flatMap((directory, index) => ['-virtfs', virtfsOption(directory, index)]),
  ];
}

/** The fixed ports always bind to loopback, regardless of `--listen`. */
function netdevOption(ports: MachinePorts): string {
  const forwards = (['ssh', 'gate', 'console'] as const).map(
    (name) => `hostfwd=tcp:127.0.0.1:${String(ports[name])}-${MACHINE_ADDRESS}:${String(GUEST_PORTS[name])}`,
  );
  return ['user', `id=${NETWORK_ID}`, `net=${NETWORK}`, 'ipv6=off', ...forwards].join(',');
}

/** Shared files belong to the user who runs QEMU, whichever guest user writes them. */
function virtfsOption({ path, isReadOnly }: SharedDirectory, index: number): string {
  const options = `security_model=none,multidevs=remap${isReadOnly ? ',readonly=on' : ''}`;
  return `local,path=${escapeCommas(path)},mount_tag=${directoryTag(index)},${options}`;
}

/** Renders the mount list that the guest's setup reads, one line per directory. */
export function directoryLines(folders: readonly SharedDirectory[]): string {
  return folders
    .map(({ path, isReadOnly }, index) => `${directoryTag(index)} ${isReadOnly ? 'ro' : 'rw'} ${path}\n`)
    .join('');
}

const directoryTag = (index: number): string => `folder${String(index)}`;

/** QEMU escapes a comma by doubling it. */
const escapeCommas = (path: string): string => path.replaceAll(',', ',,');
