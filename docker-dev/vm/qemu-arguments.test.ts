import { expect, test } from 'vitest';

import { machineArguments, probeArguments } from './qemu-arguments.ts';

const disks = {
  root: '/cache/a,b/root.img',
  project: '/run/project.img',
  report: '/run/report.img',
  bootLog: '/run/boot.log',
  kernel: '/cache/vmlinuz',
  initrd: '/cache/initrd',
};

function after(argv: readonly string[], option: string): string[] {
  return argv.flatMap((argument, index) => (argument === option ? [argv[index + 1] ?? ''] : []));
}

test('attaches three disks in the order that the guest expects, and no network', () => {
  const argv = machineArguments(disks, { accelerator: 'tcg', cpus: 3, memoryMib: 1024 });
  expect(after(argv, '-drive')).toEqual([
    'file=/cache/a,,b/root.img,if=virtio,format=raw,snapshot=on,cache=unsafe',
    'file=/run/project.img,if=virtio,format=raw,readonly=on',
    'file=/run/report.img,if=virtio,format=raw,cache=writethrough',
  ]);
  expect(argv).toContain('-nodefaults');
  expect(argv.filter((argument) => /^-(nic|net|netdev)$/.test(argument))).toEqual([]);
  expect(after(argv, '-device')).toEqual(['virtio-serial', 'virtconsole,chardev=console']);
  expect(after(argv, '-serial')).toEqual(['file:/run/boot.log']);
  expect([after(argv, '-smp'), after(argv, '-m'), after(argv, '-accel')]).toEqual([
    ['3'],
    ['1024'],
    ['tcg,thread=multi'],
  ]);
});

test('the kernel command line selects cgroup v2 and the test target', () => {
  const [line] = after(machineArguments(disks, { accelerator: 'kvm', cpus: 1, memoryMib: 512 }), '-append');
  expect(line?.split(' ')).toEqual(
    expect.arrayContaining([
      'systemd.unified_cgroup_hierarchy=1',
      'systemd.unit=skep-guest.target',
      'console=ttyS0',
      'panic=-1',
      'no_timer_check',
    ]),
  );
});

test('disables CPU features whose emulation is slow', () => {
  for (const accelerator of ['tcg', 'kvm'] as const) {
    expect(after(probeArguments(accelerator), '-cpu')).toEqual(['max,pku=off,erms=off,la57=off']);
  }
});

test.each([
  ['kvm', '2'],
  ['tcg', '1'],
] as const)('the default number of CPUs with %s is %s', (accelerator, cpus) => {
  expect(after(machineArguments(disks, { accelerator, cpus: null, memoryMib: 512 }), '-smp')).toEqual([cpus]);
});

test('starts the probe VM with its CPUs stopped', () => {
  expect(probeArguments('kvm')).toContain('-S');
});
