import { describe, expect, test } from 'vitest';

import {
  acceleratorFor,
  canShareDirectories,
  directoryLines,
  imageArchitectureOf,
  machineArguments,
  probeArguments,
  qemuProgram,
} from './qemu-arguments.ts';
import type { Accelerator, MachineRecord } from './record.ts';

const record: MachineRecord = {
  name: 'skep',
  version: '0.1.0',
  architecture: 'amd64',
  cpus: 2,
  memoryBytes: 2 * 1024 ** 3,
  diskBytes: 10 * 1024 ** 3,
  listen: '127.0.0.1',
  folders: [
    { path: '/home/ada', isReadOnly: false },
    { path: '/srv/a,b', isReadOnly: true },
  ],
};

function argumentsFor(changes: Partial<MachineRecord> = {}, accelerator: Accelerator = 'kvm'): string {
  return machineArguments({
    record: { ...record, ...changes },
    accelerator,
    files: { kernel: 'k', initrd: 'i', disk: '/m/disk.img', bootLog: '/m/log', config: { name: '/m/name' } },
    ports: { ssh: 40_001, gate: 40_002, console: 8377 },
  }).join(' ');
}

describe('the accelerator', () => {
  test.each([
    ['linux', 'x64', 'amd64', 'kvm'],
    ['linux', 'arm64', 'arm64', 'kvm'],
    ['darwin', 'arm64', 'arm64', 'hvf'],
    ['darwin', 'arm64', 'amd64', 'tcg'],
    ['win32', 'x64', 'amd64', 'whpx'],
    ['freebsd', 'x64', 'amd64', 'tcg'],
  ] as const)('of %s on %s for an image of %s is %s', (os, arch, architecture, accelerator) => {
    expect(acceleratorFor({ os, arch }, architecture)).toBe(accelerator);
  });

  test.each([
    ['9.2.0', 'qemu64'],
    ['11.1.0', 'qemu64'],
    ['11.1.1', 'host'],
    ['11.10.0', 'host'],
  ])('WHPX in QEMU %s uses the CPU model %s', (version, model) => {
    const cpu = probeArguments('amd64', 'whpx', `QEMU emulator version ${version} (v${version})`).at(-1);
    expect(cpu?.split(',')[0]).toBe(model);
  });

  test('an unknown CPU architecture has no native image', () => {
    expect(imageArchitectureOf({ os: 'linux', arch: 'riscv64' })).toBeUndefined();
  });
});

describe('the QEMU arguments', () => {
  test('bind all fixed ports to the loopback address', () => {
    const forwards = argumentsFor().match(/hostfwd=[^,\s]+/g);
    expect(forwards).toEqual([
      'hostfwd=tcp:127.0.0.1:40001-192.168.127.15:22',
      'hostfwd=tcp:127.0.0.1:40002-192.168.127.15:7377',
      'hostfwd=tcp:127.0.0.1:8377-192.168.127.15:8377',
    ]);
  });

  test('share directories under the mount tags that the guest reads', () => {
    expect(argumentsFor()).toContain('path=/home/ada,mount_tag=folder0,security_model=none,multidevs=remap ');
    expect(argumentsFor()).toContain('path=/srv/a,,b,mount_tag=folder1');
    expect(directoryLines(record.folders)).toBe('folder0 rw /home/ada\nfolder1 ro /srv/a,b\n');
  });

  test.each([
    ['amd64', 'kvm', '-machine q35 -accel kvm -cpu host'],
    ['amd64', 'tcg', '-machine q35 -accel tcg,thread=single -cpu max,pku=off'],
    [
      'amd64',
      'whpx',
      '-machine q35 -accel whpx,kernel-irqchip=off -cpu qemu64,+cx16,+lahf-lm,+popcnt,+sse4.1,+sse4.2,+ssse3',
    ],
    ['arm64', 'hvf', '-machine virt -accel hvf -cpu host'],
  ] as const)('for %s with %s are %s', (architecture, accelerator, expected) => {
    expect(argumentsFor({ architecture }, accelerator)).toContain(expected);
  });

  test('disable the timer check, which fails on a busy host', () => {
    expect(argumentsFor({ architecture: 'amd64' }, 'tcg')).toContain(' no_timer_check');
  });

  test('use the serial console of the architecture', () => {
    expect(argumentsFor({ architecture: 'arm64' })).toContain('console=ttyAMA0');
    expect(qemuProgram('arm64')).toBe('qemu-system-aarch64');
  });
});

test('QEMU shares directories on every system but Windows', () => {
  expect(canShareDirectories({ os: 'win32', arch: 'x64' })).toBe(false);
  expect(canShareDirectories({ os: 'darwin', arch: 'arm64' })).toBe(true);
});
