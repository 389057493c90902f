import { shellQuoteIfNeeded } from '@skep/kernel/shell-quote';

import type { Bootstrap } from './bootstrap.ts';

/** Debian's names of architectures, and the kernel's package of each: the cloud's small one cannot share folders. */
const KERNELS = { amd64: 'linux-image-amd64', arm64: 'linux-image-arm64' } as const;

export type MachineArchitecture = keyof typeof KERNELS;

/** Skep's package brings its own list; what it only recommends is there too, so that builds and `--init` work. */
const PACKAGES: readonly string[] = [
  ...['systemd-sysv', 'udev', 'kmod', 'e2fsprogs', 'openssh-server', 'ca-certificates', 'zstd'],
  ...['bzip2', 'xz-utils'],
  ...['crun', 'conmon', 'nftables', 'iproute2', 'procps', 'apparmor', 'git'],
];

/** Drivers that a machine of qemu can need; the others are half of the disk. */
const DRIVERS: readonly string[] = [
  ...['virtio/*', 'block/virtio_blk.ko', 'block/loop.ko', 'char/virtio_console.ko', 'char/hw_random/*'],
  ...['firmware/qemu_fw_cfg.ko', 'acpi/button.ko', 'ptp/*', 'rtc/*', 'md/*', 'crypto/virtio/*'],
  ...[
    'net/virtio_net.ko',
    'net/net_failover.ko',
    'net/veth.ko',
    'net/vxlan/*',
    'net/macvlan.ko',
    'net/tap.ko',
  ],
  ...['net/ipvlan/*', 'net/tun.ko', 'net/dummy.ko', 'net/ifb.ko', 'net/wireguard/*', 'net/vrf.ko'],
];
const MODULES = '/lib/modules/*/kernel';
/** What a machine that is emulated would load for nothing, at the cost of seconds. */
const NOT_LOADED: readonly string[] = [
  ...['sound', 'drivers', 'arch/x86/kvm', 'net/wireless', 'net/mac80211', 'net/bluetooth', 'net/rfkill'],
];

/** Debian's own addresses, as its apt brings them. */
const SOURCES_EXAMPLE = '/usr/share/doc/apt/examples/sources.list';

/** What the first stage of the boot needs to find the disk. */
const INITRD_MODULES: readonly string[] = [
  'virtio_pci',
  'virtio_mmio',
  'virtio_blk',
  'ext4',
  'crc32c_generic',
];

/**
 * What mmdebstrap makes of Debian's packages and Skep's own, `deb`. `scripts` are files that run on the tree:
 * `essential` before the kernel is installed, `customize` last.
 */
export function machineBootstrap(made: {
  readonly architecture: MachineArchitecture;
  readonly scripts: { readonly essential: string; readonly customize: string };
}): Bootstrap {
  return {
    architecture: made.architecture,
    packages: [...PACKAGES, KERNELS[made.architecture]],
    options: [
      ...NOT_LOADED.map((path) => `--dpkgopt=path-exclude=${MODULES}/${path}/*`),
      ...DRIVERS.map((path) => `--dpkgopt=path-include=${MODULES}/drivers/${path}`),
      // With the folders on the way to it: dpkg makes none for a file.
      `--dpkgopt=path-include=${SOURCES_EXAMPLE.replace('/examples/sources.list', '*')}`,
      `--essential-hook=${made.scripts.essential}`,
      `--customize-hook=${made.scripts.customize}`,
    ],
  };
}

/** Runs once Debian's base is there: `$1` is the tree. The boot's first stage gets what it needs and nothing else. */
export function essentialScript(): string {
  return `#!/bin/sh
set -e
mkdir -p "$1/etc/initramfs-tools/conf.d" "$1/usr/share/initramfs-tools/modules.d"
echo MODULES=list > "$1/etc/initramfs-tools/conf.d/skep"
printf '%s\\n' ${INITRD_MODULES.join(' ')} > "$1/usr/share/initramfs-tools/modules.d/skep"
`;
}

/** Runs last: Skep from its package, the machine's own files, and nothing that two machines must not share. */
export function customizeScript(made: { readonly deb: string; readonly files: string }): string {
  return `#!/bin/sh
set -e
cp ${shellQuoteIfNeeded(made.deb)} "$1/skep.deb"
DEBIAN_FRONTEND=noninteractive chroot "$1" apt-get install --yes --no-install-recommends /skep.deb
rm "$1/skep.deb"
cp -R ${shellQuoteIfNeeded(made.files)}/. "$1/"
chroot "$1" systemctl enable systemd-networkd.service skep-machine.service skep-gate.service
chroot "$1" systemctl mask apt-daily.timer apt-daily-upgrade.timer e2scrub_all.timer e2scrub_reap.service
# Nobody sits at its consoles.
chroot "$1" systemctl mask getty-static.service getty@tty1.service serial-getty@ttyS0.service serial-getty@ttyAMA0.service
rm -f "$1"/etc/ssh/ssh_host_*
# An installed machine gets its updates from Debian itself, whatever source this host used.
rm -f "$1"/etc/apt/sources.list.d/*
sed -n 's/^\\(deb .* main\\) .*/\\1/p' "$1${SOURCES_EXAMPLE}" > "$1/etc/apt/sources.list"
`;
}
